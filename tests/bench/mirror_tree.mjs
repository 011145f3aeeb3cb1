// One origin, four mirrors and readers at each. The same load runs three times, so that each cost is a difference:
//   STREAMLD_BIN=... node tests/bench/mirror_tree.mjs [READERS_AN_EDGE [EVENTS_A_SECOND [SECONDS]]]

import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import WebSocket from "ws";
import { Gateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { level } from "../support/mirrors.mjs";
import { until } from "../support/wait.mjs";

const [readers = 200, rate = 50, seconds = 7] = process.argv.slice(2).map(Number);
const events = rate * seconds;
const origin = await new Gateway().start();
const edges = [];
const sockets = [];
let delays = [];
let deliveries = 0;

const meanOfEdges = async (figure) => (await Promise.all(edges.map(figure))).reduce((sum, one) => sum + one / edges.length, 0);
const cpu = () => Promise.all([origin.cpuSeconds(), meanOfEdges((edge) => edge.cpuSeconds())]);
const memory = () => meanOfEdges((edge) => edge.rss());

async function addReader(edge, isTimed) {
  const socket = new WebSocket(`${edge.ws}/replication?stream=news`);
  sockets.push(socket);
  socket.on("message", (text) => {
    deliveries += 1;
    if (isTimed) delays.push(performance.now() - JSON.parse(text).event.payload.at);
  });
  await once(socket, "open");
}

/** Prints and returns the microseconds of CPU for each event. */
async function measure(title) {
  [delays, deliveries] = [[], 0];
  const before = await cpu();
  const start = performance.now();
  const publishes = [];
  for (let n = 0; n < events; n += 1) {
    const early = start + (n * 1000) / rate - performance.now();
    if (early > 0) await pause(early);
    publishes.push(publish(origin, "news", { at: performance.now(), text: "x".repeat(70) }));
  }
  await Promise.all(publishes);
  await until(() => deliveries === events * sockets.length, "each reader has each event");
  const [atOrigin, atEdge] = (await cpu()).map((now, i) => Math.round(((now - before[i]) * 1e6) / events));
  delays.sort((a, b) => a - b);
  const delay = (part) => delays[Math.floor(delays.length * part)].toFixed(1);
  const ofEdges = edges.length > 0 ? `, ${atEdge} at an edge; from publish to reader p50 ${delay(0.5)} ms, p99 ${delay(0.99)} ms` : "";
  console.log(`${title}: ${atOrigin} us of CPU an event at the origin${ofEdges}`);
  return { atOrigin, atEdge };
}

try {
  const alone = await measure(`${rate} events a second, no mirror`);
  while (edges.length < 4) edges.push(await new Gateway({ args: ["--mirror", origin.base] }).start());
  for (const edge of edges) await level(edge, origin);
  await Promise.all(edges.map((edge) => addReader(edge, true)));
  const copying = await measure("four mirrors, one reader each");
  const bytes = await memory();
  for (let n = 1; n <= readers; n += 1) await Promise.all(edges.map((edge) => addReader(edge, n % 20 === 0)));
  const bytesEach = ((await memory()) - bytes) / readers;
  const serving = await measure(`${readers} more readers each`);
  console.log(`a mirror costs its origin ${(copying.atOrigin - alone.atOrigin) / edges.length} us an event`);
  console.log(`a delivery costs an edge ${((serving.atEdge - copying.atEdge) / readers).toFixed(1)} us`);
  console.log(`an edge has ${(bytes / 1e6).toFixed(0)} MB, and ${bytesEach.toFixed(0)} bytes for each reader`);
} finally {
  for (const socket of sockets) socket.terminate();
  await Promise.all([...edges, origin].map((gateway) => gateway.discard()));
}
