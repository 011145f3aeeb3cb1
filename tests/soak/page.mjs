// What a soak prints: a line while it runs, and a page at its end.

import { readFileSync } from "node:fs";
import { cpus, loadavg } from "node:os";
import { ways } from "./publisher.mjs";
import { peak, walMiBMax } from "./resources.mjs";
import { warmUpMinutes } from "./slope.mjs";

const whole = (number) => Math.round(number).toLocaleString("en-US");
const tallied = (soak, column) => [...soak.tallies.values()].reduce((sum, tally) => sum + tally[column], 0);

/** The first column is set left, the others right. */
function table(rows) {
  const texts = rows.map((row) => row.map((cell) => (typeof cell === "number" ? whole(cell) : cell)));
  const widths = texts[0].map((_, column) => Math.max(...texts.map((row) => row[column].length)));
  return texts
    .map((row) => row.map((text, column) => (column === 0 ? text.padEnd(widths[0]) : text.padStart(widths[column]))).join("   "))
    .join("\n");
}

export function progressLine(soak) {
  const engines = soak.runs.map(({ engine, samples }) => {
    if (samples.length === 0) return `${engine} starts`;
    const { memory, tails, connections, descriptors, store, wal } = samples.at(-1);
    return `${engine} ${memory.toFixed(1)} MiB (tails ${whole(tails)}), fds ${connections}+${descriptors}, store ${whole(store)}, WAL ${whole(wal)}`;
  });
  return [`${soak.minute.toFixed(1).padStart(4)} min: ${whole(tallied(soak, "events"))} events, ${soak.findings.total} findings`, ...engines].join(
    " | ",
  );
}

/** Servers count once they have ended. */
function cost() {
  const stat = readFileSync("/proc/self/stat", "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const cores = (at) => ((Number(fields[at]) + Number(fields[at + 1])) / 100 / process.uptime()).toFixed(2);
  return `clients took ${cores(11)} and servers ${cores(13)} of ${cpus().length} cores; load average ${loadavg()[2].toFixed(1)}`;
}

function readerTable(soak) {
  const columns = ["readers", "requests", "events", "gaps"];
  const rows = [...soak.tallies].map(([{ name }, tally]) => [name, ...columns.map((column) => tally[column])]);
  return table([["", ...columns], ...rows, ["all", ...columns.map((column) => tallied(soak, column))]]);
}

function engineTable({ runs }) {
  const row = (name, cellOf) => [name, ...runs.map(cellOf)];
  return table([
    row("", (run) => run.engine),
    ...ways.map((way) => row(`events published by ${way}`, (run) => run.published[way])),
    row("of all these, over HTTP/2", (run) => run.published.http2),
    row("trims", (run) => run.published.trims),
    row("publishes and trims sent again", (run) => run.published.repeats),
    ...Object.keys(runs[0].disturbed).map((name) => row(name, (run) => run.disturbed[name])),
    row("payloads, MiB", (run) => run.publishedMiB),
    row("largest store, MiB", (run) => peak(run.samples, "store")),
    row(`largest WAL, MiB (limit ${walMiBMax})`, (run) => peak(run.samples, "wal")),
    row("most memory, MiB", (run) => peak(run.samples, "memory")),
    row("most HTTP/2 streams", (run) => peak(run.samples, "http2Streams")),
    row("readers at the head in the end", (run) => run.readersAtHead),
    row("deleted streams", (run) => run.deletionCost?.streams ?? "-"),
    row("bytes per deleted stream", (run) => run.deletionCost?.bytes ?? "-"),
    row("limit per deleted stream", (run) => run.deletionCost?.limit ?? "-"),
  ]);
}

function slopeTable({ runs }) {
  const rows = runs.flatMap(({ engine, slopes }) =>
    slopes
      .filter(({ slope }) => slope)
      .map(({ figure, threshold, slope }) => [
        `${engine} ${figure}${figure === "descriptors" ? "" : ", MiB"}`,
        ...[slope.level, slope.perHour, slope.noise, threshold].map((number) => number.toFixed(1)),
        slope.verdict,
      ]),
  );
  if (rows.length === 0) return "no verdict on slopes: the run was too short";
  return table([[`from minute ${warmUpMinutes} on`, "mean", "slope/h", "noise/h", "threshold/h", "verdict"], ...rows]);
}

function verdict({ findings }) {
  const counts = Object.entries({ lost: 0, repeated: 0, wrong: 0, "unexplained gap": 0, ...findings.counts });
  const summary = counts.map(([kind, count]) => `${kind} ${whole(count)}`).join(", ");
  return [...findings.texts, `${findings.total === 0 ? "PASSED" : "FAILED"}: ${summary}`].join("\n");
}

export function page(soak) {
  const { seed, readers, rate } = soak.plan;
  const title = `\nsoak of ${soak.minute.toFixed(1)} minutes: --seed ${seed} --readers ${readers} --rate ${rate}\n${cost()}`;
  return [title, readerTable(soak), engineTable(soak), slopeTable(soak), verdict(soak)].join("\n\n");
}
