// engines: sqlite
// builds: broad asan
//
// An operator's files are read with any line ends. A comment must never swallow the lines after it.

import assert from "node:assert/strict";
import { createHmac, generateKeyPairSync } from "node:crypto";
import { test } from "node:test";
import { as, bearer, dateIn, jwt, operatorFile, tokenOf } from "../../support/credentials.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";

const claims = () => ({ exp: dateIn(3600), streamld: { subscribe: ["*"] } });

test("settings with CR line ends are read, and errors have their line number", async (t) => {
  const check = (text) => runToEnd(["check", "--config", operatorFile(text, t)]);

  assert.match((await check("# comment\rheartbeat = 7s\r")).stdout, /^heartbeat = 7000ms/m);
  assert.match((await check("# comment\r\n\rheartbet = 7s\n")).stderr, /:3: heartbet/);
});

test("a no-break space in the name of a setting is named", async (t) => {
  assert.match((await runToEnd(["check", "--config", operatorFile("heartbeat\u00a0= 7s\n", t)])).stderr, /:1: .*no-break space/);
});

test("tokens, PEM keys and webhook secrets with CR line ends are read", async (t) => {
  const pair = generateKeyPairSync("ed25519");
  const secret = "0123456789abcdef0123456789abcdef";
  const file = (text) => operatorFile(text.replaceAll("\n", "\r"), t);
  const tokens = file(`# comment\n${tokenOf("reader")} {"subscribe":["*"]}\n`);
  const keys = file(pair.publicKey.export({ type: "spki", format: "pem" }));
  const webhooks = file(`# comment\ngit github ${secret}\n`);
  const gateway = await startGateway(t, { args: ["--tokens", tokens, "--jwt-keys", keys, "--webhooks", webhooks] });

  for (const headers of [as("reader"), bearer(jwt("EdDSA", pair.privateKey, claims()))])
    assert.equal((await call(gateway, "GET", "/streams", { headers })).status, 200);
  const headers = { "x-hub-signature-256": `sha256=${createHmac("sha256", secret).update("{}").digest("hex")}`, "x-github-delivery": "1" };
  assert.equal((await call(gateway, "POST", at("git", "/events"), { headers, body: "{}" })).status, 201);
});

test("a CR in a binary secret is kept", async (t) => {
  const secret = Buffer.alloc(32, 0xf8).fill("\r", 7, 8);
  const gateway = await startGateway(t, { args: ["--jwt-keys", operatorFile(secret, t)] });

  assert.equal((await call(gateway, "GET", "/streams", { headers: bearer(jwt("HS256", secret, claims())) })).status, 200);
});
