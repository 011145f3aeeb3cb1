// engines: sqlite
// builds: broad asan
// load: idle
//
// `streamld health`, which containers ask by.

import assert from "node:assert/strict";
import net from "node:net";
import { test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";

test("health tells a gateway that answers from one that does not", async (t) => {
  const gateway = await startGateway(t);
  const health = () => runToEnd(["health", "--listen", `127.0.0.1:${gateway.port}`]);

  assert.deepEqual(await health(), { code: 0, signal: null, stdout: "", stderr: "" });
  await gateway.stop();
  const end = await health();

  assert.equal(end.code, 1);
  assert.match(end.stderr, /not healthy: .*refused/i);
});

test("health does not wait for ever", async (t) => {
  const silent = net.createServer(() => {}).listen(0, "127.0.0.1");
  await new Promise((resolve) => silent.once("listening", resolve));
  t.after(() => silent.close());
  silent.unref();

  const end = await runToEnd(["health", "--listen", `127.0.0.1:${silent.address().port}`]);

  assert.equal(end.code, 1);
  assert.match(end.stderr, /not healthy/);
});
