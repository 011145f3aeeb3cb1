// How the cost of one delivery and the server's memory grow: with readers, with streams, with the length of the log and
// with the size of a payload. The plots and growth.json go to build/bench/.

import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { outputs, runLoad } from "./machine.mjs";
import { streamld, withServer } from "./servers.mjs";

const run = promisify(execFile);
const say = (text) => process.stderr.write(`${text}\n`);

const decades = (first, last) => {
  const values = [];
  for (let value = first; value <= last; value *= 10) values.push(value);
  return values;
};

const fanout = ({ port, pidsNow }, more) => runLoad("fanout", { port, pid: pidsNow(), seconds: 3, warmup: 0.5, readers: 1, ...more });

const point = (x, report) => ({
  x,
  p50: report.latency_p50_us,
  p99: report.latency_p99_us,
  cpu: report.server_us_per_delivery,
  memory: report.server_pss_bytes / 2 ** 20,
});

/** Each size on a server of its own. */
async function fresh(sizes, optionsFor) {
  const points = [];
  for (const size of sizes) {
    say(`  ${size}`);
    points.push(point(size, await withServer(streamld(), (server) => fanout(server, optionsFor(size)))));
  }
  return points;
}

/** One server whose store grows: `grow(server, from, to)` brings it from one size to the next. */
const growing = (sizes, grow, optionsFor) =>
  withServer(streamld(), async (server) => {
    const points = [];
    let size = 0;
    for (const next of sizes) {
      say(`  ${next}`);
      await grow(server, size, next);
      size = next;
      points.push(point(size, await fanout(server, await optionsFor(server, size))));
    }
    return points;
  });

const sow = ({ dir }, from, to) => runLoad("sow", { store: join(dir, "events.db"), first: from + 1, count: to - from }, { on: null, seconds: 900 });

const fill = ({ port }, from, to) => runLoad("fill", { port, protocol: "websocket", stream: "long", events: to - from }, { seconds: 900 });

async function headOf({ port }) {
  const answer = await fetch(`http://127.0.0.1:${port}/streams/long`);
  return (await answer.json()).head;
}

const curves = (isQuick) => [
  {
    name: "readers",
    title: "one event to N WebSocket readers",
    axis: "readers",
    measure: () => fresh([10, 30, 100, 300, 1000, 3000, ...(isQuick ? [] : [10_000])], (readers) => ({ readers })),
  },
  {
    name: "payload",
    title: "one event of N bytes to 100 WebSocket readers",
    axis: "bytes of one payload",
    measure: () => {
      const sizes = [64, 256, 1024, 4096, 16_384, 65_536, 262_144];
      return fresh(sizes, (bytes) => ({ bytes, readers: 100 }));
    },
  },
  {
    name: "streams",
    title: "one event to one reader, beside N other streams",
    axis: "streams in the store",
    measure: () => growing(decades(1, isQuick ? 10_000 : 1_000_000), sow, (_, size) => ({ stream: `live${size}` })),
  },
  {
    name: "log",
    title: "one event to one reader, at the end of a log of N events",
    axis: "events in the stream",
    measure: () =>
      growing(decades(10_000, isQuick ? 100_000 : 10_000_000), fill, async (server) => ({
        stream: "long",
        after: await headOf(server),
      })),
  },
];

const plotScript = ({ title, axis }, file, picture) => `
set terminal svg size 720,400 font "sans,13" background "white"
set output "${picture}"
set title "${title}"
set xlabel "${axis}"
set ylabel "microseconds"
set y2label "memory of the server, MiB (PSS)"
set logscale xyy2
set ytics nomirror
set y2tics
set key outside bottom center horizontal
set grid xtics ytics
plot "${file}" using 1:2 with linespoints title "latency, median", \\
     "${file}" using 1:3 with linespoints title "latency, p99", \\
     "${file}" using 1:4 with linespoints title "server CPU a delivery", \\
     "${file}" using 1:5 axes x1y2 with linespoints dashtype 2 title "memory"
`;

async function plot(curve, points) {
  const file = join(outputs, `growth-${curve.name}.tsv`);
  const lines = points.map(({ x, p50, p99, cpu, memory }) => [x, p50, p99, cpu, memory].join("\t"));
  await writeFile(file, `${lines.join("\n")}\n`);
  const script = join(outputs, `growth-${curve.name}.gp`);
  await writeFile(script, plotScript(curve, file, join(outputs, `${curve.name}.svg`)));
  await run("gnuplot", [script]);
}

function toTable(curve, points) {
  const head = `**${curve.title}**\n\n| ${curve.axis} | p50, us | p99, us | server CPU a delivery, us | memory, MiB |\n|---|---|---|---|---|`;
  const number = (value) => (value >= 100 ? Math.round(value).toLocaleString("en-US") : value.toPrecision(2));
  const line = ({ x, p50, p99, cpu, memory }) => `| ${x.toLocaleString("en-US")} | ${[p50, p99, cpu, memory].map(number).join(" | ")} |`;
  return [head, ...points.map(line)].join("\n");
}

export async function measureGrowth(names, isQuick) {
  const tables = [];
  const all = {};
  for (const curve of curves(isQuick)) {
    if (names.length > 0 && !names.includes(curve.name)) continue;
    say(`growth: ${curve.name}`);
    const points = await curve.measure();
    all[curve.name] = points;
    await plot(curve, points);
    tables.push(toTable(curve, points));
    await writeFile(join(outputs, "growth.json"), JSON.stringify(all, null, 2));
    await writeFile(join(outputs, "growth.md"), `${tables.join("\n\n")}\n`);
  }
  return tables.join("\n\n");
}
