// Runs one scenario: chooses a request for each reader, holds the readers while the streams change, and records the reads.

import { until, within } from "../../../support/wait.mjs";
import { filters, starts } from "./model.mjs";
import { Observation } from "./observation.mjs";
import { Valve } from "./valve.mjs";

/** True if the API offers this request to the reader, and the model defines its result. */
function isValid(reader, request, model) {
  const { match, start, filter, streams } = request;
  if (start === (reader.follows ? "oldest" : "live") && !reader.lacksTombstones) return false;
  if (match && start === "snapshot") return false;
  if (reader.readsSeveral && (match || ["resume", "consumer"].includes(start))) return false;
  if (filters[filter].keepsTable && ["last", "snapshot"].includes(start)) return false;
  // A cursor without an epoch cannot detect an earlier restore.
  if (model.restores > 0 && (start === "consumer" || (start === "resume" && reader.lacksEpoch))) return false;
  const isDelivered = (event) => !event.loss && !event.deleted && filters[filter].passes(event);
  if (reader.startsSilently && !model.select(request, streams[0]).wanted.some(isDelivered)) return false;
  return reader.accepts?.(request) ?? true;
}

function chooseRequest(world, scenario, reader) {
  const { between, chance } = world.random;
  // Tables and unfiltered reads are chosen more often, because a loss is more likely to overtake them.
  const candidates = [undefined, world.match].flatMap((match) =>
    [...starts, "latest", "latest"].flatMap((start) =>
      [...Object.keys(filters), "none", "none", "none"].map((filter) => ({
        match,
        streams: match ? world.streams : world.streams.slice(0, reader.readsSeveral ? 2 : 1),
        start,
        filter,
        count: between(1, chance(0.5) ? 8 : 70),
        continuesSearch: reader.continuesSearch ?? chance(0.5),
      })),
    ),
  );
  const valid = candidates.filter((request) => (scenario.accepts?.(request) ?? true) && isValid(reader, request, world.model));
  return valid[between(0, valid.length - 1)];
}

const isHeld = ({ hasEnded, valve }) => hasEnded || valve.isHolding;
const hasStarted = (read) => isHeld(read) || (read.reader.follows && read.seen.hasStarted);

async function perform(read) {
  const { reader, request, valve } = read;
  try {
    do {
      const options = read.seen ? { ...request.options, search: read.seen.search } : request.options;
      read.seen = new Observation(request);
      await within(reader.read(valve, { ...request, options }, read.seen), "the end of the read");
    } while (read.seen.search);
  } catch (error) {
    read.seen.error = error;
  }
  read.hasEnded = true;
}

/**
 * @param {import("./world.mjs").World} world
 * @param {import("./scenarios.mjs").Scenario} scenario
 * @param {import("./readers.mjs").Reader[]} readers
 * @returns {Promise<import("./checker.mjs").Read[]>}
 */
export async function runScenario(world, scenario, readers) {
  const { during = [], readsPerReader = 3 } = scenario;
  const { between } = world.random;
  for (const step of scenario.before) await step(world);
  const before = world.model.copy();
  const reads = [];
  try {
    for (const reader of readers.flatMap((one) => Array(readsPerReader).fill(one))) {
      if (scenario.readers?.includes(reader.name) === false) continue;
      const chosen = chooseRequest(world, scenario, reader);
      if (!chosen) continue;
      const gateway = world.random.chance(0.3) ? world.gateways.at(-1) : world.upstream;
      const request = await world.prepare(gateway, chosen);
      const valve = await Valve.open(gateway, during.length > 0 ? between(8000, 100_000) : Infinity);
      reads.push({ scenario: scenario.name, reader, request, valve, before, after: world.model, isMirror: gateway !== world.upstream });
    }
    const running = [];
    for (const read of reads) {
      running.push(perform(read));
      if (scenario.isLong) await until(() => hasStarted(read), `${read.reader.name} has started`);
    }
    await until(() => reads.every(hasStarted), "all readers have started", 90);
    for (const [index, steps] of during.entries()) {
      if (index > 0) {
        for (const { valve } of reads) valve.allow(150_000);
        await until(() => reads.every(isHeld), "all readers are held again");
      }
      world.history.push("readers are held");
      for (const step of steps) await step(world);
    }
    // The final event passes every filter.
    for (const stream of world.streams) await world.publish(stream, [{ key: "a1", color: "red", isFinal: true }]);
    for (const { valve } of reads) valve.allow(Infinity);
    await Promise.all(running);
  } finally {
    for (const { valve } of reads) valve.close();
  }
  return reads.map(({ valve, ...read }) => read);
}
