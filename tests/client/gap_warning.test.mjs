// engines: sqlite
// builds: broad release
//
// The client logs a gap that the program does not handle.

import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "../support/client.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, fill } from "../support/http.mjs";
import { until } from "../support/wait.mjs";

test("a gap is logged unless the subscription has onGap or a gap policy", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "orders", 5, 3);
  const client = connect(t, gateway);
  const warn = t.mock.method(console, "warn", () => {});
  const logged = () => warn.mock.calls.map(({ arguments: [, gap] }) => `${gap.stream} ${gap.reason}`);
  const firstSequence = async (options) => {
    for await (const { sequence } of client.subscribe("orders", { after: 1, ...options })) return sequence;
  };

  assert.equal(await firstSequence({ onGap() {} }), 4);
  assert.equal(await firstSequence({ gap: "oldest" }), 4);
  assert.deepEqual(logged(), []);
  assert.equal(await firstSequence({}), 4);
  assert.deepEqual(logged(), ["orders trimmed"]);

  const pattern = client.subscribeMatching("ord*", { onEvent() {} });
  await until(() => pattern.state === "live", "the pattern is live");
  await call(gateway, "DELETE", at("orders"));
  await until(() => logged().length === 2, "the second warning");
  assert.equal(logged()[1], "orders epoch");
});
