// engines: sqlite postgres
// builds: broad asan
//
// How commands treat a `*` in their arguments.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { fill } from "../../support/http.mjs";
import { exportOf } from "../../support/transfer.mjs";

describe("a mistake", () => {
  const gateway = sharedGateway();
  const stderrOf = async (line) => (await runToEnd([...line.split(" "), "--url", gateway.base])).stderr;

  test("in a command: a `*` that is taken literally gets a warning", async () => {
    const literal = [
      "streams s.*",
      "publish s.* 1",
      "read s.*",
      "tail s.* --last 1 --limit 1",
      "consumers s.*",
      "consumers s c*",
      "trim s.* 1",
      "close s.*",
      "delete s.*",
      "read s --key k*",
      "read s --key-prefix k*",
    ];
    for (const line of literal) assert.match(await stderrOf(line), /warning: the \* in '.+' is taken literally/, line);
    for (const line of ["read s.* --match", "retention s.*", 'publish s "*"']) assert.doesNotMatch(await stderrOf(line), /literally/, line);
  });

  test("in an export: a final `*` is understood, and an empty result gets a warning", async () => {
    for (const stream of ["tenant.a.orders", "tenant.a.invoices", "tenant.b.orders"]) await fill(gateway, stream, 1);

    assert.equal(JSON.parse((await exportOf(gateway.store, "--stream", "tenant.a.*")).split("\n")[0]).streams, 2);
    assert.match((await runToEnd(["export", gateway.store, "--stream", "tenant.*.orders"])).stderr, /warning: the export has no streams/);
  });
});
