// Reads the buckets of a chart, with a step that suits what it draws.

import type { Requests } from "./requests.js";
import { quantile, type Sample } from "./sample.js";
import { offsetsOf, usualInterval } from "./sample_time.js";
import type { Settings } from "./settings.js";
import { type BucketsResponse, groupsMax, Table } from "./table.js";
import type { ChartChoices } from "./types.js";

/** This many buckets compress to less than 200 KB, even if all values have full precision. */
const bucketsWanted = 3400;
/** The most steps of an aggregate or a count. */
const aggregateSteps = 150;

export async function loadTable(
  requests: Requests,
  { aggregate, step, until }: Settings,
  sample: Sample,
  choices: ChartChoices,
  width: number,
  signal: AbortSignal,
) {
  const { fields, by, time, since } = choices;
  const affordable = Math.floor(bucketsWanted / (fields.length * sample.groups(by).length || 1));
  const isDetailed = fields.length > 0 && !aggregate;
  const steps = isDetailed ? Math.max(300, Math.min(width, affordable)) : aggregateSteps;
  const query = {
    field: fields,
    by,
    time: time === "stored" ? undefined : time,
    since: since === "all" ? undefined : since,
    ...(step ? { step } : { steps }),
    limit: groupsMax,
  };
  const read = async (end: string | undefined) => {
    const response = await requests.get<BucketsResponse>(
      "buckets",
      { ...query, until: end },
      signal,
    );
    return {
      response,
      table: new Table({ fields, by, time, steps: step ? Infinity : steps }, response),
    };
  };
  const leadMs = leadOf(sample, choices, until);
  let { response, table } = await read(until);
  // A date far in the future has made the buckets too wide, so they cannot just be dropped.
  if (table.extent[1] >= response.nowMs + leadMs) {
    ({ response, table } = await read(new Date(response.nowMs + leadMs).toISOString()));
    table.incomplete.add("future");
  }
  table.beganAt = Math.min(table.beganAt, ...sample.storedAt);
  if (aggregate && !step) widenForTrend(table, sample);
  return { response, table, leadMs };
}

/** A period without an end extends as far as most recent events are ahead, as in a forecast. */
function leadOf(sample: Sample, { time, since }: ChartChoices, until: string | undefined): number {
  if (time === "stored" || since === "all" || until) return Infinity;
  return 2 * Math.max(quantile(offsetsOf(sample, time), 0.9), 0) + 300_000;
}

/** An aggregate of a single sample shows no trend, so a bucket should have several, unless few buckets would remain. */
function widenForTrend(table: Table, sample: Sample): void {
  const times = sample.times(table.query.time);
  const intervals = sample
    .groups(table.query.by)
    .map((rows) => usualInterval(rows.map((row) => times[row] as number)));
  const [first, last] = table.extent;
  const stepMs = 4 * (quantile(intervals, 0.5) || 250);
  while (table.stepMs < Math.min(stepMs, Math.max((last - first) / 40, 1000))) table.widen();
}
