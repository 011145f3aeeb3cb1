// The cost of one and of two views of a table of 100,000 rows in Node, for each build of the client side by side:
//   STREAMLD_BIN=... node tests/bench/table_views.mjs web/client/dist [OTHER/web/client/dist]

import { execFileSync } from "node:child_process";
import { resolve } from "node:path";
import { argv, env, execPath, memoryUsage } from "node:process";
import WebSocket from "ws";

const [rows, rounds, changes] = [100_000, 7, 40];
const rowOf = (id) => ({ id, name: `Customer ${id}`, status: "paid", total: id / 100, address: { city: "Oslo" }, tags: ["new", "eu"] });
const median = (values) => values.sort((a, b) => a - b)[values.length >> 1];

function heapMegabytes() {
  globalThis.gc();
  return memoryUsage().heapUsed / 1e6;
}

/** Runs in a process of its own. Each listener reads the rows, as a rendering would. */
async function measure({ build, url, views }) {
  const [{ createClient }, { createStreamCollection }] = await Promise.all(["index", "collection"].map((name) => import(`${build}/${name}.js`)));
  const client = createClient({ url, WebSocket });
  const tables = Array.from({ length: views }, () => createStreamCollection("rows", { client }));
  const allShow = (condition) =>
    Promise.all(tables.map((table) => new Promise((shown) => table.subscribe((view) => condition(view.rows) && shown()))));
  const heap = heapMegabytes();
  const begunAt = performance.now();
  await allShow(({ size }) => size === rows);
  const load = performance.now() - begunAt;
  const memory = heapMegabytes() - heap;
  const costs = [];
  for (let count = 0; count < changes; count += 1) {
    const [total, before] = [Math.random(), performance.eventLoopUtilization()];
    await Promise.all([client.publish("rows", { ...rowOf(1), total }, { key: "1" }), allShow((table) => table.get("1").total === total)]);
    costs.push(performance.eventLoopUtilization(before).active);
  }
  client.close();
  return { "load (ms)": load, "heap (MB)": memory, "a later change (ms of the event loop)": median(costs) };
}

async function compare(builds) {
  const [{ Gateway }, { publishRows }] = await Promise.all([import("../support/gateway.mjs"), import("../support/dashboard.mjs")]);
  const gateway = await new Gateway().start();
  const figures = {};
  const run = (build, views) => {
    const RUN = JSON.stringify({ build: resolve(build), url: gateway.base, views });
    for (const [name, value] of Object.entries(JSON.parse(execFileSync(execPath, ["--expose-gc", argv[1]], { env: { ...env, RUN } }))))
      figures[`${views} ${name}, ${build}`] = [...(figures[`${views} ${name}, ${build}`] ?? []), value];
  };
  try {
    const all = Array.from({ length: rows }, (_, id) => [id, rowOf(id)]);
    for (let id = 0; id < rows; id += 2000) await publishRows(gateway, "rows", all.slice(id, id + 2000));
    for (let round = 0; round < rounds; round += 1) for (const views of [1, 2]) for (const build of builds) run(build, views);
  } finally {
    await gateway.discard();
  }
  for (const [name, values] of Object.entries(figures).sort())
    console.log(`views: ${name}: median ${median(values).toFixed(1)}, ${values[0].toFixed(1)} to ${values.at(-1).toFixed(1)}`);
}

if (env.RUN) console.log(JSON.stringify(await measure(JSON.parse(env.RUN))));
else await compare(argv.slice(2));
