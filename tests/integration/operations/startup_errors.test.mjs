// engines: sqlite postgres
// builds: broad asan
//
// What the gateway prints when it cannot start.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";

test("a port that is taken is told in one plain line", async (t) => {
  const gateway = await startGateway(t);

  const end = await runToEnd(["serve", "--listen", `127.0.0.1:${gateway.port}`, "--store", gateway.store]);

  const told = end.stderr.split("\n").filter((line) => !/^\S+ info /.test(line));

  assert.equal(end.code, 1);
  assert.deepEqual(told, [
    `streamld: cannot listen on 127.0.0.1:${gateway.port}: Address already in use; choose another address or port with --listen`,
    "",
  ]);
});
