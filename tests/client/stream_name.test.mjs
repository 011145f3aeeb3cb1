// engines: sqlite
// builds: broad release
//
// streamName() against the gateway's own encoding.

import assert from "node:assert/strict";
import { test } from "node:test";
import { streamName } from "../../web/client/dist/index.js";
import { jwt, operatorFile } from "../support/credentials.mjs";
import { program } from "../support/gateway.mjs";
import { run } from "../support/process.mjs";

test("streamName encodes a value as the gateway does", async (t) => {
  const secret = "a secret of 32 bytes and no less";
  const ascii = String.fromCharCode(...Array.from({ length: 95 }, (_, index) => index + 32));
  const claims = { sub: `${ascii}é😀$&`, "https://app.example/org": 42 };
  const templates = ["user.{sub}.*", "{sub}", "a/{sub}-{https://app.example/org}", "b:{sub} c", "d|{sub}\\", "e^{sub}]"];
  const settings = ["--jwt-keys", operatorFile(secret, t), "--jwt-grant", JSON.stringify({ subscribe: templates })];

  const { stdout, stderr } = await run(program, ["token", "explain", "--json", ...settings], { input: jwt("HS256", secret, claims) });

  assert.equal(stderr, "");
  assert.deepEqual(
    templates.map((template) => streamName(template, claims)),
    JSON.parse(stdout).grant.subscribe,
  );
});

test("streamName refuses to make a name without a value", () => {
  for (const values of [{}, { sub: "" }, { sub: null }]) assert.throws(() => streamName("user.{sub}.inbox", values), /\{sub\} has no value/);
});
