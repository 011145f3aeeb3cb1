// Turns a table into what the chart shows: the range of the time axis, and named lines for each field.

import { Line } from "./line.js";
import { type Bucket, bucketOf, type Group, type Table } from "./table.js";
import { fieldName, formatStep } from "./text.js";

export type Range = readonly [from: number, to: number];
type Period = Readonly<Record<"now" | "since" | "until", number>>;

export interface NamedLine {
  /** All labels, as the attribute `hide` lists them. */
  readonly id: string;
  /** The labels that distinguish the line from the others. */
  readonly name: string;
  /** Selects the colour and the dashes. It is the same for all fields. */
  readonly style: number;
  readonly line: Line;
}

const { compare } = new Intl.Collator("en", { numeric: true });
const idOf = ({ labels }: Group) => labels.map((label) => label ?? "").join("/") || "Value";
const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

export function sceneOf(table: Table, period: Period) {
  const { fields } = table.query;
  const isCount = fields.length === 0;
  let range = rangeOf(table.extent, period);
  if (isCount) {
    table.fit(...range);
    range = [Math.floor(range[0] / table.stepMs) * table.stepMs, range[1]];
  }
  const { stepMs } = table;
  const groups = [...table.groups.values()].sort((a, b) => compare(idOf(a), idOf(b)));
  const titles = isCount ? [`Events per ${formatStep(stepMs)}`] : fields.map(fieldName);
  const countedUntil = Math.min(range[1], period.until - 1, Math.max(period.now, table.extent[1]));
  const figures = titles.map((title, field) => ({
    title: [...commonLabels(groups), title].join(" "),
    lines: groups.flatMap((group, style): NamedLine[] => {
      const series = group.series[field];
      if (!series?.size) return [];
      const line = new Line(
        isCount ? countsOf(series, stepMs, countedUntil) : series.values(),
        stepMs,
      );
      // Without labels, the plots have no series in common.
      const id = group.labels.length > 0 ? idOf(group) : title;
      return [{ id, name: nameOf(group, groups), style, line }];
    }),
  }));
  // An event with several fields is one sample.
  const samplesOf = ({ series }: Group) =>
    Math.max(...series.map((one) => sum([...one.values()].map(({ count }) => count))));
  return { range, figures: groups.length > 0 ? figures : [], samples: sum(groups.map(samplesOf)) };
}

/** Unless the period is fixed, the axis starts with the data, so that a new stream does not crowd into a corner. */
function rangeOf([first, last]: Range, { now, since, until }: Period): Range {
  if (Number.isFinite(until - since)) return [since, until];
  const to = since === -Infinity && first <= last ? last : Math.max(now, last);
  return [Math.min(first, Math.max(since, to - 60_000)), to];
}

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

/** After the first event, a step without events has the count 0. */
function* countsOf(series: ReadonlyMap<number, Bucket>, stepMs: number, end: number) {
  for (let start = Math.min(...series.keys()); start <= end; start += stepMs)
    yield bucketOf(start, series.get(start)?.count ?? 0);
}
