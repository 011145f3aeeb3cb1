// Finds the labels that identify the source of a sample, as opposed to those that describe it or identify a record.

import { type Column, distinct, type Sample, shareOf, wordsOf } from "./sample.js";

const sourceWords =
  "key|host|hostname|server|node|instance|service|plugin|sensor|device|" +
  "station|room|location|city|country|symbol|series|metric";
const sourceName = new RegExp(`\\b(${sourceWords})( id| name)?$|^(name|type)$`);
const labelsMax = 8;
/** Every combination of this many labels is tried. */
const trialsMax = 6;

export const namesSource = (name: string): boolean => sourceName.test(wordsOf(name));

/**
 * A label identifies a source if its name says so, if its values take turns, or if splitting by it reveals series with
 * steady intervals. `payloadTimes` is undefined if the chart uses the time of storage.
 */
export function findSources(
  sample: Sample,
  labels: readonly string[],
  payloadTimes: readonly number[] | undefined,
): string[] {
  const repeating = labels.filter((name) => {
    const values = sample.values(name);
    return distinct(values) > 1 && distinct(values) <= values.length / 2;
  });
  const evident = labels.filter(
    (name) =>
      name === "stream" ||
      (namesSource(name) && persists(sample.values(name))) ||
      (!payloadTimes && repeating.includes(name) && takesTurns(sample.values(name))),
  );
  const trials = [evident];
  for (const name of repeating.filter((one) => !evident.includes(one)).slice(0, trialsMax))
    trials.push(...trials.map((by) => [...by, name]));
  // Each further label must bring a clear gain, so that chance does not add one.
  const scores = trials.map(
    (by) => steadyShare(sample.groups(by), payloadTimes ?? sample.storedAt) - 0.2 * by.length,
  );
  return (trials[scores.indexOf(Math.max(...scores))] ?? []).slice(0, labelsMax);
}

/** Sources are few or keep publishing, whereas new records keep appearing. */
function persists(values: Column): boolean {
  const earlier = new Set(values.slice(0, values.length / 2));
  return (
    distinct(values) <= 24 ||
    shareOf(values.slice(values.length / 2), (value) => earlier.has(value)) > 0.5
  );
}

function takesTurns(values: Column): boolean {
  const round = distinct(values);
  return shareOf(values.slice(round), (value, index) => value === values[index]) > 0.9;
}

/** The share of samples that lie about midway between their neighbours in their series. */
function steadyShare(groups: readonly number[][], times: readonly number[]): number {
  const steady = groups.flatMap((rows) =>
    rows
      .map((row) => times[row] as number)
      .filter(Number.isFinite)
      .sort((a, b) => a - b)
      .filter((time, index, all) => {
        const [before, after] = [time - (all[index - 1] ?? NaN), (all[index + 1] ?? NaN) - time];
        return Math.abs(after - before) < before / 4;
      }),
  );
  return steady.length / (times.length || 1);
}
