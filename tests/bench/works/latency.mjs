// How long readers and publishers wait when events come at a pace that the server can keep.

import { join } from "node:path";
import { isPinned, runLoad } from "../machine.mjs";
import { bare, nchan, streamld } from "../servers.mjs";
import { about, inFolder, occasional, on, onPostgres, percentiles } from "./contender.mjs";

const loop = bare("uring");

function waited(report, name, figure = "p50") {
  const times = percentiles(report, name);
  return { figure: times[figure], ...times, report };
}

async function toReaders(started, given) {
  const report = await runLoad("paced", { ...about(started), ...given });
  return [{ ...waited(report, "latency"), cpu: report.server_us_per_delivery }];
}

const paced = {
  name: "paced-sse",
  title: "50 events a second to 1000 SSE readers",
  unit: "us (p50)",
  limit: loop.name,
  isBetterLow: true,
  goals: [
    { member: "p50", atMost: 4200 },
    { member: "p99", atMost: 5500 },
  ],
  contenders: (gateways) =>
    [...gateways.map(streamld), loop, nchan].map((server) =>
      on(server, (started, { seconds }) => toReaders(started, { protocol: "sse", readers: 1000, rate: 50, seconds })),
    ),
};

// The second rate is not a multiple of the first, so its publishes arrive in every phase of a fan-out. The run is
// three times as long as others, because a 99th percentile needs about a thousand samples.
const beforeCrowd = (server) =>
  on(server, async (started, { readers, seconds }) => {
    const report = await runLoad("paced", { ...about(started), readers, rate: 5, "other-rate": 199, seconds: 3 * seconds });
    const note = `${report.other_samples} samples; load generator's own p99 delay: ${Math.round(report.other_wakeup_delay_p99_us)} us`;
    return [
      { variant: "their stream", ...waited(report, "answer", "p99") },
      { variant: "another stream", ...waited(report, "other_answer", "p99"), note },
    ];
  });

const publisher = {
  name: "paced-publisher",
  title: "a publisher's wait while a crowd of WebSocket readers listens",
  unit: "us (p99)",
  isBetterLow: true,
  headline: { variant: "another stream", atMost: 5000 },
  contenders: (gateways) => [...gateways.map(streamld).map(beforeCrowd), ...[loop, nchan].map(beforeCrowd).map(occasional)],
};

const postgres = {
  name: "paced-postgres",
  title: "1000 SQL commits a second on Postgres, from the call to a WebSocket reader",
  unit: "us (p50)",
  isBetterLow: true,
  goals: [{ atMost: 10_000 }],
  contenders: (gateways) =>
    gateways.map((gateway) =>
      onPostgres(gateway, (started, { seconds }) => toReaders(started, { url: started.url, readers: 1, rate: 1000, seconds })),
    ),
};

const woken = (gateway) =>
  on(streamld(gateway), async (started, { commits }) => {
    const report = await runLoad("wake", { ...about(started), store: join(started.dir, "events.db"), count: commits, idle: 1 });
    return [{ ...waited(report, "since_return"), cpu: report.idle_cores * 1e6 }];
  });

const inotify = inFolder("inotify on the log", async (dir, { commits }) => {
  const report = await runLoad("inotify", { dir, count: commits, ...(isPinned() ? { "watcher-cpu": 0 } : {}) });
  return [waited(report, "since_return")];
});

const wake = {
  name: "wake",
  title: "another process's COMMIT returned, to a WebSocket reader",
  unit: "us (p50)",
  limit: inotify.label,
  isBetterLow: true,
  contenders: (gateways) => [...gateways.map(woken), occasional(inotify)],
};

export const latencyWorks = [paced, publisher, postgres, wake];
