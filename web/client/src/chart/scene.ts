// Turns a table into what the chart shows: the range of the time axis, and named lines for each field.

import { aggregates, flatten, lineOfTotals, totaledSteps } from "./aggregates.js";
import { Line } from "./line.js";
import { Palette } from "./palette.js";
import type { Scalar } from "./payload.js";
import {
  type Bucket,
  bucketsMax,
  type Group,
  type Period,
  type Range,
  type Table,
} from "./table.js";
import { dayMs, fieldName, formatStep } from "./text.js";

export interface NamedLine {
  /** All labels, as the attribute `hide` lists them. */
  readonly id: string;
  /** The labels that distinguish the line from the others. */
  readonly name: string;
  /** Selects the colour and the dashes. It is the same for all fields. */
  readonly style: number;
  readonly line: Line;
}

export const { compare } = new Intl.Collator("en", { numeric: true });
export const idOf = ({ labels }: { readonly labels: readonly (Scalar | undefined)[] }): string =>
  labels.map((label) => label ?? "").join("/") || "Value";
const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

interface SceneOptions {
  readonly aggregate?: string | undefined;
  readonly labels?: readonly string[];
  readonly palette?: Palette;
}

export function sceneOf(
  table: Table,
  period: Period,
  { aggregate, labels = [], palette = new Palette() }: SceneOptions = {},
) {
  const { fields } = table.query;
  const isCount = fields.length === 0;
  const measure = isCount ? ({ count }: Bucket) => count : aggregates[aggregate ?? ""];
  const isTotal = isCount || aggregate === "sum";
  const range = isTotal ? fitTotals(table, period) : rangeOf(table.extent, period);
  const { stepMs } = table;
  const totals = isTotal ? totaledSteps(table, period, range) : undefined;
  const lineOf = (series: ReadonlyMap<number, Bucket>): Line => {
    if (!measure) return new Line(series.values(), stepMs);
    if (totals) return lineOfTotals(series, totals, measure);
    return new Line(
      [...series.values()].map((one) => flatten(one, measure)),
      stepMs,
      { isAggregated: true },
    );
  };
  const groups = groupsOf(table, period);
  const styles = palette.assign(groups.map(({ labels }) => JSON.stringify(labels)));
  // The gateway's days start at midnight in UTC.
  const isUtc = measure !== undefined && stepMs >= dayMs;
  const { per, soFar, zone } = describeStep(stepMs, isUtc, totals?.isPartial);
  const suffix = measure ? (isCount ? "" : `, ${aggregate}`) + per + zone + soFar : "";
  const isEmpty = ({ size }: ReadonlyMap<number, Bucket>) => size === 0 && !isCount;
  const figures = (isCount ? ["Events"] : fields.map(fieldName)).map((name, field) => ({
    title:
      (titleOf(labels, field, fields.length, name) ?? [...commonLabels(groups), name].join(" ")) +
      suffix,
    lines: groups.flatMap((group, index): NamedLine[] => {
      const series = group.series[field];
      if (!series || isEmpty(series)) return [];
      // Without labels, the plots have no series in common.
      const id = group.labels.length > 0 ? idOf(group) : name + (isCount ? per + soFar : "");
      return [{ id, name: nameOf(group, groups), style: styles[index] ?? 0, line: lineOf(series) }];
    }),
  }));
  // An event with several fields is one sample.
  const samplesOf = ({ series }: Group) =>
    Math.max(...series.map((one) => sum([...one.values()].map(({ count }) => count))));
  return {
    range,
    isUtc,
    figures: groups.length > 0 ? figures : [],
    samples: sum(groups.map(samplesOf)),
  };
}

/** By time of storage, no events in a period mean a count of 0. */
function groupsOf({ groups, query, incomplete }: Table, { now, since }: Period): Group[] {
  const isZero =
    query.fields.length === 0 && query.time === "stored" && since < now && incomplete.size === 0;
  if (groups.size === 0 && isZero) return [{ labels: [], series: [new Map()] }];
  return [...groups.values()].sort((a, b) => compare(idOf(a), idOf(b)));
}

const describeStep = (stepMs: number, isUtc: boolean, isPartial = false) => ({
  per: ` per ${formatStep(stepMs)}`,
  zone: isUtc ? " (UTC)" : "",
  soFar: isPartial ? " so far" : "",
});

/** Each step of the range gets a total, so the steps must be few enough. By time of storage, they reach the present. */
function fitTotals(table: Table, period: Period): Range {
  const [first, last] = table.extent;
  const extent: Range = [table.covers(period) ? period.since : first, last];
  const [from, to] = rangeOf(extent, period, table.query.time === "stored");
  table.fit(from, to, Math.min(table.query.steps, bucketsMax / (table.groups.size || 1)));
  return [Math.floor(from / table.stepMs) * table.stepMs, to];
}

/**
 * Unless the period is fixed, the axis starts with the data, so that a new stream does not crowd into a corner. A
 * period without a start also ends with the data, unless it `reachesNow`.
 */
function rangeOf([first, last]: Range, { now, since, until }: Period, reachesNow = false): Range {
  if (Number.isFinite(until - since)) return [since, until];
  const endsWithData = since === -Infinity && first <= last && !reachesNow;
  const to = endsWithData ? last : Math.max(Math.min(now, until), last);
  return [Math.min(first, Math.max(since, to - 60_000)), to];
}

/** One label for several fields precedes each of their names. */
const titleOf = (labels: readonly string[], field: number, fields: number, name: string) =>
  labels.length === 1 && fields > 1 ? `${labels[0]} ${name}` : labels[field] || undefined;

/** The labels that the names of several lines omit. */
function commonLabels([first, ...others]: readonly Group[]): Set<unknown> {
  const isCommon = (label: unknown, index: number) =>
    others.every(({ labels }) => labels[index] === label);
  return new Set(others.length > 0 ? first?.labels.filter(isCommon).filter(Boolean) : []);
}

function nameOf({ labels }: Group, groups: readonly Group[]): string {
  const isAlone = groups.length === 1;
  const shown = labels.filter(
    (label, index) =>
      (label ?? "") !== "" && (isAlone || groups.some((other) => other.labels[index] !== label)),
  );
  // collectd often repeats a plugin's name as the type.
  const words = shown.filter(
    (label, index) => label !== shown[index - 1] || Number.isFinite(Number(label)),
  );
  return words.join(" ") || (isAlone ? "Value" : "Unnamed");
}
