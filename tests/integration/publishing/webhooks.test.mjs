// engines: sqlite postgres
// builds: quick asan
//
// Webhooks as GitHub and Standard Webhooks send them: the signature stands for a token, the headers name the event.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { as, assertAsksForToken, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { until } from "../../support/wait.mjs";

const secret = "It's a Secret to Everybody";
const standardSecret = Buffer.from("a secret of its 24 bytes");
const rules = `# Who signs for which streams.
git.* github ${secret}
bills standard whsec_${standardSecret.toString("base64")}
both github ${secret}
both standard 'whsec_${standardSecret.toString("base64")}'
trusted github+close+snapshot+tombstone "${secret}" # A comment.
trusted github untrusted
`;

const hmac = (key, text) => createHmac("sha256", key).update(text);

function byGithub(body, { key = secret, event = "push", delivery = "d-1", ...more } = {}) {
  const signature = `sha256=${hmac(key, body).digest("hex")}`;
  const headers = { "x-hub-signature-256": signature, "x-github-event": event, "x-github-delivery": delivery };
  return { body, headers: { "content-type": "application/json", ...headers, ...more } };
}

function byStandard(body, { id = "msg_1", at = Math.floor(Date.now() / 1000) } = {}) {
  const signature = `v1,${hmac(standardSecret, `${id}.${at}.${body}`).digest("base64")}`;
  return { body, headers: { "webhook-id": id, "webhook-timestamp": `${at}`, "webhook-signature": signature } };
}

describe("webhooks", () => {
  const file = operatorFile(rules);
  const tokens = operatorFile(tokenLines({ all: { publish: ["*"], subscribe: ["*"] } }));
  const gateway = sharedGateway({ args: ["--webhooks", file, "--tokens", tokens] });
  const send = (stream, request, query = "") => call(gateway, "POST", at(stream, `/events${query}`), request);
  const read = async (stream) => (await call(gateway, "GET", at(stream, "/events"), { headers: as("all") })).json.events;

  test("GitHub's signature publishes, its event is the key, and a delivery that comes again is stored once", async () => {
    const body = '{"action":"opened"}';
    const first = await send("git.shop", byGithub(body, { event: "issues" }));
    const again = await send("git.shop", byGithub(body, { event: "issues" }));
    const form = byGithub(`payload=${encodeURIComponent('{"ref":"a b"}')}`, {
      delivery: "d-2",
      "content-type": "application/x-www-form-urlencoded",
    });
    assert.equal((await send("git.shop", form)).status, 201);

    assert.equal(first.status, 201, first.text);
    assert.equal(again.headers["idempotency-replayed"], "true", again.text);
    const seen = (await read("git.shop")).map(({ key, payload }) => ({ key, payload }));
    assert.deepEqual(seen, [
      { key: "issues", payload: { action: "opened" } },
      { key: "push", payload: { ref: "a b" } },
    ]);
  });

  test("Standard Webhooks publish within five minutes of their timestamp", async () => {
    const now = Math.floor(Date.now() / 1000);
    assert.equal((await send("bills", byStandard('{"type":"bill.paid"}'))).status, 201);
    assert.equal((await send("bills", byStandard('{"type":"bill.paid"}'))).headers["idempotency-replayed"], "true");
    for (const at of [now - 400, now + 400]) {
      assertProblem(await send("bills", byStandard("{}", { id: "msg_2", at })), 401, "unauthorized");
    }
    assert.equal((await read("bills")).length, 1);
  });

  test("no other signature, body or stream will do, and the signature is for publishing alone", async () => {
    const good = byGithub("{}", { delivery: "d-3" });
    assertProblem(await send("git.none", { ...good, body: "{ }" }), 401, "unauthorized");
    assertProblem(await send("git.none", byGithub("{}", { key: "another" })), 401, "unauthorized");
    assertProblem(await send("bills", good), 401, "unauthorized", "another sender's stream");
    assertAsksForToken(await send("other", good));
    assertAsksForToken(await send("git.none", { body: "{}" }));
    for (const [method, rest] of [
      ["GET", "/events"],
      ["PUT", ""],
      ["DELETE", "/events?through=1"],
    ]) {
      assertAsksForToken(await call(gateway, method, at("git.none", rest), { headers: good.headers }), method);
    }
    assert.equal((await call(gateway, "GET", at("git.none"), { headers: as("all") })).status, 404);
  });

  test("a token publishes as ever, and names its event itself", async () => {
    assert.equal((await send("git.own", { body: "1", headers: as("all") })).status, 201);
    const named = byGithub("2", { "streamld-key": "k", "idempotency-key": "i" });
    assert.equal((await send("git.own", named)).status, 201);
    assert.deepEqual(
      (await read("git.own")).map(({ key }) => key),
      [undefined, "k"],
    );
  });

  const beyondAppending = (options) => [
    ["snapshot", byGithub("{}", { ...options, delivery: "1" }), "?snapshot=true"],
    [
      "snapshot",
      byGithub('{"payload":1,"isSnapshot":true}', { ...options, delivery: "2", "content-type": "application/x-ndjson; profile=envelope" }),
    ],
    ["tombstone", byGithub("", { ...options, delivery: "3" }), "?tombstone=true"],
    ["tombstone", byGithub("{}", { ...options, delivery: "4", "content-type": "application/vnd.streamld.tombstone+json" })],
    ["close", byGithub("{}", { ...options, delivery: "5" }), "?close=true"],
  ];

  test("a signed request may close, snapshot or delete only if the line of its secret allows it", async () => {
    for (const [permission, request, query] of beyondAppending({ key: "untrusted" })) {
      assert.ok(assertProblem(await send("trusted", request, query), 403, "forbidden", permission).detail.includes(`+${permission}`));
    }
    assert.equal(await read("trusted"), undefined);
    for (const [permission, request, query] of beyondAppending()) assert.equal((await send("trusted", request, query)).status, 201, permission);
  });

  test("a signed request that also has a token has the token's rights", async () => {
    assert.equal((await send("git.token", byGithub("{}", as("all")), "?close=true")).json.closed, true);
  });

  test("neither an Idempotency-Key nor another sender's headers replace the delivery id", async () => {
    const { body, headers } = byStandard("{}");
    assert.equal((await send("both", { body, headers })).status, 201);
    for (const added of [{ "idempotency-key": "new" }, byGithub(body, { key: "wrong", delivery: "new" }).headers]) {
      const replay = await send("both", { body, headers: { ...headers, ...added } });
      assert.equal(replay.headers["idempotency-replayed"], "true", replay.text);
    }
    assert.equal((await read("both")).length, 1);
  });

  test("SIGHUP reads the secrets anew", async () => {
    writeFileSync(file, `${rules}late github newer\n`);
    const request = () => byGithub("{}", { key: "newer", delivery: "d-9" });
    assert.equal((await send("late", request())).status, 401);
    gateway.signal("SIGHUP");
    await until(async () => (await send("late", request())).status === 201, "the new secret counts");
  });
});

describe("webhooks with --insecure-open", () => {
  test("a signature that is there must be right", async (t) => {
    const gateway = await startGateway(t, { args: ["--webhooks", operatorFile(rules, t), "--insecure-open"] });
    const send = (request) => call(gateway, "POST", at("git.a", "/events"), request);

    await publish(gateway, "git.a", {});
    assert.equal((await send(byGithub("{}"))).status, 201);
    assertProblem(await send(byGithub("{}", { key: "another" })), 401, "unauthorized");
  });
});
