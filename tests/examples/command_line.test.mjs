// engine: sqlite
// docs/guides/command-line.md.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "./support/manual_page.mjs";

test("the examples print what the guide shows, and its troubleshooting table quotes real messages", async (t) => {
  const manual = await openManualPage(t, "docs/guides/command-line.md");
  await manual.run();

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
