// engines: sqlite postgres
// builds: release
// extended: postgres
// tools: python
//
// A read is complete, or it says that it is not (docs/reference/events.md#incomplete-reads). This property test compares
// every reader with a model. STREAMLD_SEED chooses the first seed, and STREAMLD_ROUNDS the number of seeds.

import assert from "node:assert/strict";
import { env } from "node:process";
import { after, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { ready, startMirror } from "../../support/mirrors.mjs";
import { generator, seed } from "../../support/random.mjs";
import { needsCommand, python } from "../../support/tools.mjs";
import { faultsOf, reasons } from "./completeness/checker.mjs";
import { commandReaders } from "./completeness/command_readers.mjs";
import { javaScriptReaders } from "./completeness/javascript_readers.mjs";
import { filters, starts } from "./completeness/model.mjs";
import { pythonReaders, stopPython } from "./completeness/python_readers.mjs";
import { bucketReader, protocolReaders } from "./completeness/readers.mjs";
import { runScenario } from "./completeness/runner.mjs";
import { scenarios } from "./completeness/scenarios.mjs";
import { World } from "./completeness/world.mjs";

const rounds = Number(env.STREAMLD_ROUNDS ?? 1);
const lacksPython = needsCommand(python, "-c", "import httpx");
const readers = [...protocolReaders, ...javaScriptReaders, ...commandReaders, ...(lacksPython ? [] : pythonReaders)];
// Compression would shrink the padding that holds a reader.
const args = ["--http-compression", "off", "--durable-streams", "/ds", "--poll-interval", "100ms"];
/** @type {import("./completeness/checker.mjs").Read[]} */
const correctReads = [];

function describeFaults(read) {
  const { reader, request, isMirror, seen } = read;
  return [
    `${reader.name} of ${request.match ?? request.streams}${isMirror ? " at the mirror" : ""} with ${JSON.stringify(request.options)}`,
    `events: ${seen.events.map(({ stream, sequence }) => stream.at(-1) + sequence)}`,
    `reasons: [${seen.reasons}], later [${seen.laterReasons}]; gaps: ${JSON.stringify(seen.gaps)}`,
    ...faultsOf(read).slice(0, 3),
  ].join("\n    ");
}

after(stopPython);

for (let round = seed; round < seed + rounds; round += 1) {
  test(`every reader has the model's events or was told, with STREAMLD_SEED=${round}`, async (t) => {
    const upstream = await startGateway(t, { args, unixSocket: true });
    const mirror = await startMirror(t, upstream, [...args, "--mirror-survey", "100ms"], { unixSocket: true });
    await ready(mirror);
    for (const [index, scenario] of scenarios.entries()) {
      await t.test(scenario.name, async () => {
        if (scenario.isLong) await mirror.stop();
        const gateways = scenario.isLong ? [upstream] : [upstream, mirror];
        // A stream must exceed the buffers between the store and a reader, or no loss could overtake the reader.
        const payloadBytes = scenario.during ? 16_000 : 0;
        const { streamCount } = scenario;
        const world = new World(gateways, { name: `s${index}`, random: generator(round * 1000 + index), payloadBytes, streamCount });
        const reads = await runScenario(world, scenario, readers);
        const faulty = reads.filter((read) => faultsOf(read).length > 0);
        correctReads.push(...reads.filter((read) => !faulty.includes(read)));
        assert.ok(faulty.length === 0, [world.history.join("; "), ...faulty.map(describeFaults)].join("\n"));
      });
    }
  });
}

test("buckets count the model's events or report the losses before the read", async (t) => {
  const gateway = await startGateway(t, { args, unixSocket: true });
  for (const [index, scenario] of scenarios.filter(({ during, accepts, streamCount }) => !during && (!accepts || streamCount)).entries()) {
    const { streamCount } = scenario;
    const world = new World([gateway], { name: `s${index}`, random: generator(seed * 1000 + index), payloadBytes: 0, streamCount });
    const reads = await runScenario(world, { ...scenario, readsPerReader: 12 }, [bucketReader]);
    const faulty = reads.filter((read) => faultsOf(read).length > 0);
    assert.ok(reads.length > 0 && faulty.length === 0, [world.history.join("; "), ...faulty.map(describeFaults)].join("\n"));
  }
});

// Another seed need not meet every combination.
const coverage = { skip: seed !== 1 && "only the default seed guarantees this coverage" };
const assertMet = (what, fits) => assert.ok(correctReads.some(fits), `no read: ${what}`);
const wasTold = ({ seen }) => seen.reasons.length + seen.laterReasons.length + seen.gaps.length > 0;

test("each reader has complete and incomplete reads, also at the mirror", { skip: coverage.skip || lacksPython }, () => {
  for (const reader of readers) {
    assertMet(`${reader.name}, complete`, (read) => read.reader === reader && !wasTold(read) && read.seen.events.length > 0);
    assertMet(`${reader.name}, incomplete`, (read) => read.reader === reader && wasTold(read));
    assertMet(`${reader.name}, at the mirror`, (read) => read.reader === reader && read.isMirror);
  }
});

test("streams and patterns are read with each start option and filter", coverage, () => {
  for (const option of [...starts, ...Object.keys(filters)]) {
    const uses = ({ start, filter }) => start === option || filter === option;
    assertMet(`a stream with ${option}`, ({ request }) => uses(request) && !request.match);
    if (option !== "snapshot") assertMet(`a pattern with ${option}`, ({ request }) => uses(request) && request.match);
  }
});

test("a trim overtakes readers of each transport, and a table that knows of lost rows still finishes", coverage, () => {
  const isOvertaken = ({ before, after, request, seen }) =>
    request.filter === "none" &&
    before
      .select(request, request.streams[0])
      .wanted.some(({ id, loss, deleted }) => !loss && !deleted && after.lossOf(id) === "trimmed" && !seen.events.some((event) => event.id === id));
  for (const name of ["pages by next links", "long-polls", "range", "SSE", "WebSocket"]) {
    const overtaken = correctReads.filter((read) => read.reader.name === name && isOvertaken(read));
    assertMet(`${name}, with a gap`, (read) => overtaken.includes(read) && read.seen.gaps.length > 0);
    assertMet(`${name}, finished`, (read) => overtaken.includes(read) && read.seen.gaps.length === 0);
  }
});

const failsWith = (read, changes) => faultsOf({ ...read, seen: { ...read.seen, ...changes } }).length > 0;

for (const reason of reasons) {
  test(`the check fails if the reason ${reason} is removed`, coverage, () => {
    const strip = (list) => list.filter((one) => one !== reason);
    assertMet(`depends on ${reason}`, (read) => failsWith(read, { reasons: strip(read.seen.reasons), laterReasons: strip(read.seen.laterReasons) }));
  });
}

test("the check fails if gaps are removed", coverage, () => {
  assertMet("depends on a gap", (read) => failsWith(read, { gaps: [], hasStopped: false }));
});

test("the check fails if any reader of untouched streams is told of a loss", () => {
  const untouched = correctReads.filter(({ scenario }) => scenario === "untouched streams");
  assert.ok(untouched.length > 0);
  for (const changes of [{ gaps: [{}] }, ...reasons.map((reason) => ({ reasons: [reason] }))]) {
    for (const read of untouched) assert.ok(failsWith(read, changes), JSON.stringify(changes));
  }
});
