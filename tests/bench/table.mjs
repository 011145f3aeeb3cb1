// From the rounds' figures to tables of Markdown.

import { baseline, ours } from "./rounds.mjs";

function number(value) {
  if (Math.abs(value) >= 1000) return Math.round(value).toLocaleString("en-US");
  return String(Number(value.toPrecision(3)));
}

export const percent = (share) => `${Math.round(share * 100)} %`;

const ratio = (value) => (value < 0.1 ? value.toPrecision(1) : value.toFixed(2));

const range = (values, digits = number) => (values === null ? "" : `${digits(values.median)} (${digits(values.min)}..${digits(values.max)})`);

const head = [
  "| work | program | figure | ratio to the limit | server CPU each, us | by CPU | p50, us | p99, us |",
  "|---|---|---|---|---|---|---|---|",
];

function line(row, isFirst) {
  const middle = (values) => (values === null ? "" : number(values.median));
  const cells = [
    isFirst ? `**${row.title}**, ${row.unit}` : "",
    (row.isLimit ? `*${row.label}*` : row.label) + (row.note ? ` (${row.note})` : ""),
    range(row.figure),
    range(row.ratio, ratio),
    middle(row.cpu),
    range(row.cpuRatio, ratio),
    middle(row.p50),
    middle(row.p99),
  ];
  return `| ${cells.join(" | ")} |`;
}

/** `calm` is the share of stolen time up to which a figure needs no remark. */
export function toMarkdown(rows, failures, calm) {
  const lines = rows.map((row, at) => line(row, at === 0 || rows[at - 1].work !== row.work));
  const disturbed = rows.filter((row) => row.stolen?.median > calm);
  const saturated = rows.filter((row) => row.loadCores?.median > 0.9);
  const remarks = [
    ...failures.map((each) => `- not measured: ${each}`),
    ...disturbed.map(({ work, label, stolen }) => `- disturbed: ${work}, ${label}; the host took ${range(stolen, percent)} of the processors' time`),
    ...saturated.map(
      ({ work, label, loadCores }) => `- compare by CPU: ${work}, ${label}; the load generator used ${range(loadCores, percent)} of a core`,
    ),
  ];
  return [...head, ...lines, ...(remarks.length > 0 ? ["", ...remarks] : [])].join("\n");
}

/** `109,973 at 16.6 ms`: the median, and the time within which 99 of 100 events came or were answered. */
function inShort({ label, figure, p99, note }) {
  const name = label.replace(/^streamld(, )?/, ""); // Ours have a column of their own.
  const delay = p99 === null ? "" : ` at ${number(p99.median / 1000)} ms`;
  return `${name && `${name}: `}${figure === null ? "" : number(figure.median)}${delay}${note ? ` (${note})` : ""}`;
}

/** One line for each workload. */
export function toOverview(rows) {
  const lines = [...new Set(rows.map(({ work }) => work))].map((work) => {
    const { title, unit } = rows.find((row) => row.work === work);
    const programs = rows.filter((row) => row.work === work && row.program !== baseline);
    const own = programs.filter(({ program }) => program === ours);
    const limits = programs.filter(({ isLimit }) => isLimit);
    const others = programs.filter((row) => !own.includes(row) && !limits.includes(row));
    const list = (some) => some.map(inShort).join("; ");
    const byCpu = own[0]?.cpuRatio ? ratio(own[0].cpuRatio.median) : "";
    return `| ${title}, ${unit} | ${[list(own), list(limits), byCpu, list(others)].join(" | ")} |`;
  });
  return ["| work | streamld | limit | by CPU | others |", "|---|---|---|---|---|", ...lines].join("\n");
}

/** Empty without lines. */
const table = (titles, lines) =>
  lines.length === 0 ? "" : [titles, titles.map(() => "---"), ...lines].map((cells) => `| ${cells.join(" | ")} |`).join("\n");

export function toGoals(verdicts) {
  const words = { true: "met", false: "**not met**", null: "not measured" };
  return table(
    ["work", "goal", "measured", "verdict"],
    verdicts.map(({ work, goal, measured, isMet }) => [work, goal, range(measured), words[isMet]]),
  );
}

export function toBaseline(rows) {
  const byRound = (ratios) => (ratios ? `${ratio(ratios.median)} (${ratios.each.map(ratio).join(", ")})` : "");
  const compared = rows.filter((row) => row.program === ours && row.baselineRatio);
  return table(
    ["work", "program", "ratio to the baseline (each round)", "by CPU"],
    compared.map((row) => [row.work, row.label, byRound(row.baselineRatio), byRound(row.baselineCpuRatio)]),
  );
}
