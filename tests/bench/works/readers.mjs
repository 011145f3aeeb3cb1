// What a crowd of readers costs when it does nothing, and when it comes back all at once.

import { runLoad } from "../machine.mjs";
import { mosquitto, nats, nchan, node, streamld } from "../servers.mjs";
import { about, occasional, on } from "./contender.mjs";

export const idleOn = (protocol, options) => (server) =>
  on(server, async (started, { readers, seconds }) => {
    const report = await runLoad("idle", { ...about(started), protocol: server.protocol ?? protocol, readers, seconds: seconds / 3, ...options });
    return [{ figure: report.pss_bytes_per_reader, cpu: report.server_cores * 1e6, report }];
  });

const idle = (protocol, peers) => ({
  name: `idle-${protocol}`,
  title: `memory of an idle subscriber, ${protocol}`,
  unit: "bytes (PSS)",
  limit: node.name,
  isBetterLow: true,
  goals: [{ atMost: protocol === "websocket" ? 7000 : 2500 }],
  contenders: (gateways) => [...gateways.map(streamld), ...peers].map(idleOn(protocol)).map(occasional),
});

const stormOn = (protocol) => (gateway) =>
  on(streamld({ ...gateway, isFree: true }), async (started, { readers }) => {
    const report = await runLoad("storm", { ...about(started), protocol, readers }, { on: null });
    const reads = report.store_reads;
    return [{ figure: report.caught_up_seconds, reads, note: `${reads} reads of the store`, report }];
  });

const storm = (protocol) => ({
  name: `storm-${protocol}`,
  title: `all readers reconnect, 100 events behind, ${protocol}`,
  unit: "s until all have caught up",
  isBetterLow: true,
  goals: [{ atMost: 0.7 }, { member: "reads", atMost: 10 }],
  contenders: (gateways) => gateways.map(stormOn(protocol)),
});

export const readerWorks = [idle("websocket", [node, nchan, nats, mosquitto]), idle("sse", [node, nchan]), storm("websocket"), storm("sse")];
