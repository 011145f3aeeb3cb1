// engines: sqlite
// builds: release
// tools: jq
//
// docs/guides/command-line.md.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { until } from "../support/wait.mjs";

test("the examples print what the guide shows, and the commands that it mentions work", async (t) => {
  const manual = await openManualPage(t, "docs/guides/command-line.md");
  await manual.run();

  assert.equal(await manual.shell("seq 2 | streamld publish build.8 --lines --close"), "1-2\n");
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

test("the CSV has the period's events, with formulas as text and numbers as numbers", async (t) => {
  const path = "docs/guides/command-line.md";
  const manual = await openManualPage(t, path);
  await manual.run({ until: "Publish events" });
  const cells = [
    ["=1+1", `"'=1+1"`],
    ["+1+1", `"'+1+1"`],
    ["-1+1", `"'-1+1"`],
    ["@SUM(1)", `"'@SUM(1)"`],
    ["\t=1+1", `"'\t=1+1"`],
    ["\r=1+1", `"'\r=1+1"`],
    [" =1+1", `"' =1+1"`],
    [-5, "-5"],
    [12.5, "12.5"],
    [0, "0"],
    [false, "false"],
    [null, ""],
    ['a, "b"\n=c', '"a, ""b""\n=c"'],
    ["Café 5 € 日本 🙂", '"Café 5 € 日本 🙂"'],
    [{ a: [1] }, '"{""a"":[1]}"'],
  ];
  /** Publishes events with these notes, in a millisecond of their own, and returns the time of the first. */
  async function publish(notes) {
    await writeFile(`${manual.dir}/input`, notes.map((note, id) => `${JSON.stringify({ id, note })}\n`).join(""));
    const events = await manual.shell(`
      sleep 0.01; streamld publish orders --ndjson < input > /dev/null
      streamld read orders --last ${notes.length} --json`);
    return new Date(JSON.parse(events.split("\n")[0]).createdAtMs).toISOString();
  }
  await publish(["too early"]);
  const since = await publish(cells.map(([note]) => note));
  const end = await publish(["too late"]);

  await manual.shell(namedBlock(path, "csv").replace(/--since \S+ --until \S+/, `--since ${since} --until ${end}`));

  const csv = await readFile(`${manual.dir}/orders.csv`, "utf8");
  const rows = cells.map(([, cell], id) => `TIME,${id},${cell}\n`);
  assert.equal(csv.replace(/^"\d{4}-\d\d-\d\dT[\d:]{8}Z"/gm, "TIME"), `\ufefftime,id,note\n${rows.join("")}`);
});
