// engines: sqlite
// builds: release
//
// docs/guides/command-line.md.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";

test("the examples print what the guide shows, and the commands that it mentions work", async (t) => {
  const manual = await openManualPage(t, "docs/guides/command-line.md");
  await manual.run();

  const importOnce = "seq 3 | streamld publish imports --ndjson --idempotency-key import-1";
  assert.equal(await manual.shell(`${importOnce}; ${importOnce}`), "1-3\n1-3\n");
  assert.equal(await manual.shell("seq 5000 | streamld publish numbers --ndjson"), "1-5000\n");
  await manual.start("tail", "streamld tail orders --after 2 --format payload");
  assert.equal(await manual.shell(`echo '{"id":3}' | streamld publish orders --key us`), "3\n");
  await until(() => manual.output("tail") === '{"id":3}\n', "the new event");
  assert.equal(await manual.shell("streamld read archive --store streamld.db --key eu --last 1 --format payload"), '{"id":2}\n');
  assert.match(await manual.shell("streamld streams build"), /^STREAM +OLDEST +HEAD +LAST EVENT\nbuild.7 +1 +2 .*, closed$/m);
  assert.match(await manual.shell("streamld consumers orders billing --reset 1"), /^CONSUMER +OFFSET +LAG +LOST\nbilling +1 +2 +0$/m);

  assert.equal((await manual.shell("streamld read orders --key eu --format payload")).trim(), '{"id":1}\n{"id":2}');
  await manual.shell("streamld read orders --consumer billing");
  assert.equal(JSON.parse(await manual.shell("streamld consumers orders billing --json")).offset, 1);

  assert.match(await manual.shell("streamld close archive && streamld streams archive"), /, closed$/m);

  await manual.shell("streamld trim numbers 6 --yes");
  const fail = (command) => manual.shell(command, { fails: true });
  assert.match(await fail("streamld read numbers --after 1 --limit 1"), /events 2 to 5 were deleted before they could be read/);
  assert.match(await fail('streamld publish orders {"id":7}'), /the payload is not valid JSON: /);
  await manual.stop("gateway");
  assert.match(await fail("streamld streams"), /cannot connect to /);
});
