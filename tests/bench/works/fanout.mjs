// One stream to many readers, as fast as it goes.

import { noWorse } from "../goals.mjs";
import { runLoad } from "../machine.mjs";
import { bare, bun, mosquitto, nats, nchan, node, ntfy, ntfyBatched, protocolOf, redis, streamld } from "../servers.mjs";
import { about, occasional, on, percentiles } from "./contender.mjs";

const loop = bare("uring");

export const fanoutOn = (protocol, options) => (server) =>
  on(server, async (started, { seconds }) => {
    const report = await runLoad("fanout", { ...about(started), protocol: protocolOf(server, protocol), seconds, warmup: 0.4, ...options });
    return [{ figure: report.deliveries_per_second, cpu: report.server_us_per_delivery, ...percentiles(report, "latency"), report }];
  });

function fanout({ protocol, readers, inFlight, rival, others = [], headline, goals }) {
  const contender = fanoutOn(protocol, { readers, "in-flight": inFlight });
  return {
    name: `fanout-${protocol}-${readers}${inFlight > 1 ? `-${inFlight}` : ""}`,
    title: `fan-out, ${protocol}, ${readers} readers, ${inFlight > 1 ? `${inFlight} events` : "one event"} in flight`,
    unit: "deliveries/s",
    limit: loop.name,
    headline,
    goals,
    contenders: (gateways) => [
      ...[...gateways.map(streamld), loop, rival].map(contender),
      ...[bare(inFlight > 1 ? "together" : "each"), ...others].map(contender).map(occasional),
    ],
  };
}

const websocket = { protocol: "websocket", readers: 1000, inFlight: 1, rival: bun, others: [nchan, node, nats, mosquitto, ntfy, ntfyBatched] };
const sse = { protocol: "sse", readers: 1000, inFlight: 1, rival: nchan };
const byCpu = (atLeast, server) => ({ member: "cpu", atLeast, of: server.name });
const kept = [noWorse, { ...noWorse, member: "cpu" }];

export const fanoutWorks = [
  fanout({ ...websocket, headline: byCpu(0.95, loop), goals: [{ atLeast: 1, of: bun.name }, ...kept] }),
  fanout({ ...websocket, readers: 10_000 }),
  fanout({ ...websocket, inFlight: 16, others: [nchan, redis], goals: [byCpu(1.5, bun), byCpu(1.2, loop), ...kept] }),
  fanout({ ...sse, others: [node, ntfy, ntfyBatched], goals: [byCpu(2.3, nchan), ...kept] }),
  fanout({ ...sse, inFlight: 16, goals: [byCpu(4.7, nchan), ...kept] }),
];
