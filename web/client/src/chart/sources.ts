// Finds the labels that identify the source of a sample, as opposed to those that describe it or identify a record.

import { numberOf } from "./payload.js";
import { type Column, distinct, type Sample, shareOf, wordsOf } from "./sample.js";

const sourceWords =
  "key|host|hostname|server|node|instance|service|plugin|sensor|device|entity|topic|" +
  "station|room|location|city|country|symbol|series|metric";
const sourceName = new RegExp(`\\b(${sourceWords})( id| name)?$|^(name|type)$`);
const stateName = /\b(state|status|mode|phase|action|result)$/;
const stateValue = /^(on|off|true|false|open|closed|up|down)$/i;
const labelsMax = 8;
/** Every combination of this many labels is tried. */
const trialsMax = 6;

export const namesSource = (name: string): boolean => sourceName.test(wordsOf(name));

/**
 * A label identifies a source if its name says so, or if each of its values reports steadily throughout the same period.
 * `times` has NaN where the time of a sample is unknown.
 */
export function findSources(
  sample: Sample,
  labels: readonly string[],
  times: readonly number[],
): string[] {
  const named = labels.filter(
    (name) => name === "stream" || (namesSource(name) && persists(sample.values(name))),
  );
  const candidates = labels.filter((name) => !named.includes(name) && couldSplit(sample, name));
  const trials = [named];
  for (const name of candidates.slice(0, trialsMax))
    trials.push(...trials.map((by) => [...by, name]));
  const sources = steadinessOf(sample.groups(named), times).lasting;
  const scores = trials.map((by) => {
    const { share, continuous } = steadinessOf(sample.groups(by), times);
    // The states of a source divide its time, so at most one of them reports for most of the period.
    if (by !== named && continuous <= sources) return -Infinity;
    // Sources that take turns are steady together too, so a steady split wins a tie.
    if (by !== named && share > 0.8) return 1 + share;
    return by === named ? share : share - 0.3;
  });
  const best = Math.max(...scores);
  // A further label must bring a clear gain, so that chance does not add one.
  const [shortest = []] = trials
    .filter((_, index) => (scores[index] as number) > best - 0.1)
    .sort((a, b) => a.length - b.length);
  return shortest.slice(0, labelsMax);
}

/** Returns a label that may identify a source: its name suggests so, or the field jumps less within its values. */
export function findPossibleSource(
  sample: Sample,
  labels: readonly string[],
  by: readonly string[],
  field: string,
): string | undefined {
  const groups = sample.groups(by);
  const jump = meanJump(groups, sample.column(field));
  return labels.find((name) => {
    if (name === field || !couldSplit(sample, name)) return false;
    const parts = sample.groups([...by, name]);
    if (parts.length === groups.length) return false;
    return namesSource(name) || meanJump(parts, sample.column(field)) < 0.6 * jump;
  });
}

/** The values must repeat, and must not be the states of one source. */
function couldSplit(sample: Sample, name: string): boolean {
  const values = sample.values(name);
  const isState =
    stateName.test(wordsOf(name)) || values.every((value) => stateValue.test(`${value}`));
  return !isState && distinct(values) > 1 && distinct(values) <= values.length / 2;
}

/** Sources are few or keep publishing, whereas new records keep appearing. */
function persists(values: Column): boolean {
  const earlier = new Set(values.slice(0, values.length / 2));
  return (
    distinct(values) <= 24 ||
    shareOf(values.slice(values.length / 2), (value) => earlier.has(value)) > 0.5
  );
}

/**
 * A series is `lasting` if it spans most of the period. A sample of such a series is steady if it lies about midway
 * between its neighbors, and `share` is that of the steady samples. If they cover most of the period, the series is
 * `continuous`. Both `lasting` and `continuous` count series.
 */
function steadinessOf(groups: readonly number[][], times: readonly number[]) {
  const sorted = (values: readonly number[]) =>
    values.filter(Number.isFinite).sort((a, b) => a - b);
  const spanOf = (values: readonly number[]) => (values.at(-1) ?? 0) - (values[0] ?? 0);
  const period = spanOf(sorted(times));
  let [lasting, continuous] = [0, 0];
  const verdicts = groups.flatMap((rows) => {
    const own = sorted(rows.map((row) => times[row] as number));
    const isLasting = spanOf(own) > period / 2;
    if (isLasting) lasting += 1;
    // The first and the last sample have only one neighbor. A shorter series counts as unsteady.
    if (own.length < 4 || !isLasting) return rows.map(() => false);
    const intervals = own.slice(1).map((time, index) => time - (own[index] as number));
    const areSteady = intervals.slice(1).map((after, index) => {
      const before = intervals[index] as number;
      return Math.abs(after - before) < before / 4;
    });
    const steady = intervals.filter((_, index) => areSteady[index - 1] || areSteady[index]);
    if (steady.reduce((sum, interval) => sum + interval, 0) > period / 2) continuous += 1;
    return areSteady;
  });
  return { share: shareOf(verdicts, Boolean), lasting, continuous };
}

/** The mean difference between consecutive values of a series. */
function meanJump(groups: readonly number[][], column: Column): number {
  const jumps = groups.flatMap((rows) => {
    const values = rows.flatMap((row) => numberOf(column[row]) ?? []);
    return values.slice(1).map((value, index) => Math.abs(value - (values[index] as number)));
  });
  return jumps.reduce((sum, jump) => sum + jump, 0) / jumps.length;
}
