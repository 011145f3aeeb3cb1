// engines: sqlite
// builds: broad asan
// tools: jq
//
// A command that writes, and worker.sh, succeed only with the gateway's confirmation.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { foreignResponses, startForeignServer, startRedirector } from "../../support/foreign_server.mjs";
import { program } from "../../support/gateway.mjs";
import { run } from "../../support/process.mjs";

const worker = fileURLToPath(new URL("../../examples/worker.sh", import.meta.url));
const commands = [
  "publish s 1",
  "publish s --ndjson",
  "close s",
  "delete s --yes",
  "trim s 2 --yes",
  "consumers s worker --delete",
  "consumers s* worker --match --delete",
  "consumers s* worker --match --reset 0",
  "retention s --count 1",
  "retention s --remove",
  "schema s --remove",
];

async function assertAllFail({ base }, message) {
  const results = await Promise.all([
    ...commands.map((command) => run(program, [...command.split(" "), "--url", base], { input: "1\n" })),
    run("env", [`STREAMLD_URL=${base}`, "bash", worker, "s", "worker"]),
  ]);
  for (const [index, { code, stdout, stderr }] of results.entries()) {
    const name = commands[index] ?? "worker.sh";
    assert.deepEqual([code, stdout], [1, ""], name);
    assert.match(stderr, message, name);
  }
}

for (const [name, response] of Object.entries(foreignResponses))
  test(`${name} does not confirm a write`, async (t) => {
    await assertAllFail(await startForeignServer(t, response), /not (from )?a (streamld )?gateway|HTTP 204/);
  });

test("a redirect does not confirm a write, and the error names its target", async (t) => {
  const target = await startForeignServer(t, foreignResponses["a login page"]);
  await assertAllFail(await startRedirector(t, target, 301), new RegExp(`redirect.* ${target.base}/`));
});
