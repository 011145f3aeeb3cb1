// Many streams with one WebSocket subscriber each, from publish to delivery, as with per-user notifications.

import { noWorse } from "../goals.mjs";
import { runLoad } from "../machine.mjs";
import { bun, bunWith, bunWithRedis, streamld } from "../servers.mjs";
import { writeTokens } from "../tokens.mjs";
import { about, on, percentiles, stagingWarmup } from "./contender.mjs";

const shape = { stream: "user.", streams: 1000, connections: 64 };

const contender = (server, { hasTls, hasTokens }, warmup) =>
  on(server, async (started, { seconds }) => {
    const options = { ...about(started), ...shape, ...warmup, seconds };
    if (hasTls) options.tls = true;
    if (hasTokens) options.tokens = await writeTokens(started.dir, shape.stream, shape.streams);
    const report = await runLoad("streams", options);
    return [{ figure: report.deliveries_per_second, cpu: report.server_us_per_delivery, ...percentiles(report, "latency"), report }];
  });

const streams = (name, description, security, peers = []) => ({
  name,
  title: `${shape.streams} streams with one WebSocket subscriber each, publish to delivery, ${description}`,
  unit: "deliveries/s",
  limit: bun.name,
  goals: [noWorse],
  contenders: (gateways) => [
    ...gateways.map((gateway) => contender(streamld({ ...gateway, ...security }), security, stagingWarmup)),
    ...[bunWith(security), ...peers].map((server) => contender(server, security, { warmup: 1 })), // The warm-up is for Bun's JIT compiler.
  ],
});

export const streamsWorks = [
  { ...streams("streams-plain", "without TLS or tokens", {}, [bunWithRedis]), headline: { atLeast: 1.6, of: bunWithRedis.name } },
  streams("streams-tls", "over TLS", { hasTls: true }),
  streams("streams-tokens", "with tokens", { hasTokens: true }),
];
