// A stream from its beginning: a long one to one reader, and a short one to many at once.

import { join } from "node:path";
import { runLimit, runLoad } from "../machine.mjs";
import { jetstream, redis, sendfile, streamld, withServer } from "../servers.mjs";
import { about, occasional, on } from "./contender.mjs";

const stream = "bench";
const fill = ({ port }, events, protocol = "websocket") => runLoad("fill", { port, stream, events, protocol }, { seconds: 600 });

async function variants(protocols, measure) {
  const entries = [];
  for (const variant of protocols) entries.push({ variant, ...(await measure(variant)) });
  return entries;
}

// ---------------------------------------------------------------- one reader

const entry = (report) => ({ figure: report.events_per_second, cpu: report.server_us_per_event, report });
const read = async (started, events, protocol) => entry(await runLoad("replay", { ...about(started), stream, events, protocol }, { seconds: 400 }));

const ours = (gateway) =>
  on(streamld(gateway), async (started, { events }) => {
    await fill(started, events);
    return variants(["ndjson", "sse", "websocket"], (protocol) => read(started, events, protocol));
  });

const scan = on(streamld({ name: "SQLite scan" }), async (started, { events }) => {
  await fill(started, events);
  return [entry(await runLimit("sqlite-scan", { store: join(started.dir, "events.db"), stream }))];
});

const peer = (server, protocol) =>
  on(server, async (started, { events }) => {
    await fill(started, events, protocol);
    return [await read(started, events, protocol)];
  });

const alone = {
  name: "replay",
  title: "replay of a stream to one reader",
  unit: "events/s",
  limit: scan.label,
  contenders: (gateways) => [...gateways.map(ours), scan, ...[peer(redis, "redis-stream"), peer(jetstream, "jetstream")].map(occasional)],
};

// ---------------------------------------------------------------- many readers

const crowdEvents = 3000;
const crowdProtocols = ["sse", "ndjson"];

async function readAtOnce(started, given) {
  const report = await runLoad("replay-crowd", { ...about(started), stream, events: crowdEvents, readers: 1000, ...given });
  return { ...entry(report), figure: report.bytes_per_second / 1e6 };
}

const oursToCrowd = (gateway) =>
  on(streamld(gateway), async (started, { seconds }) => {
    await fill(started, crowdEvents);
    return variants(crowdProtocols, (protocol) => readAtOnce(started, { protocol, seconds: seconds / 2 }));
  });

/** Its files are what a gateway has answered. */
const filesToCrowd = on(sendfile, async (started, { seconds }) => {
  await withServer(streamld(), async (source) => {
    await fill(source, crowdEvents);
    for (const protocol of crowdProtocols) await readAtOnce(source, { protocol, seconds: 0, save: join(started.dir, `${protocol}.answer`) });
  });
  return variants(crowdProtocols, (protocol) => readAtOnce(started, { protocol, stream: protocol, seconds: seconds / 2 }));
});

const crowd = {
  name: "replay-1000",
  title: `replay of ${crowdEvents} events to 1000 readers at once`,
  unit: "MB/s",
  limit: sendfile.name,
  goals: [{ atLeast: 0.5, of: sendfile.name }],
  contenders: (gateways) => [...gateways.map(oursToCrowd), filesToCrowd],
};

export const replayWorks = [alone, crowd];
