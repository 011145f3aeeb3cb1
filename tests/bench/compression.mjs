// Measures the speed of compressed reads, the delay that they cause for a live subscriber on the same shard, and the memory of a
// stalled range.
//
//   STREAMLD_BIN=build/release/streamld node tests/bench/compression.mjs [SECONDS_PER_ROW]

import { randomUUID } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import { Gateway } from "../support/gateway.mjs";
import { call, publish, publishBatch } from "../support/http.mjs";
import { withSse } from "../support/sse.mjs";

const seconds = Number(process.argv[2] ?? 3);
const events = 20_000;
const stalledReaders = 50;
const forms = {
  page: { path: "/streams/orders/events?limit=1000", accept: "application/json", count: 1000 },
  range: { path: "/streams/orders/events", accept: "application/x-ndjson", count: events },
};
const order = (_, i) => ({ id: randomUUID(), customer: `customer-${i % 97}`, status: i % 3 ? "paid" : "shipped", cents: (i * 7919) % 50_000 });

async function liveDelays(gateway, live, deadline) {
  const delays = [];
  while (performance.now() < deadline) {
    const began = performance.now();
    await Promise.all([publish(gateway, "live", 1), live.message()]);
    delays.push(performance.now() - began);
  }
  return delays.sort((a, b) => a - b);
}

async function measureReads(gateway, live, { path, accept, count }, coding, readers) {
  const began = performance.now();
  const deadline = began + seconds * 1000;
  const sizes = [];
  const read = async () => {
    while (performance.now() < deadline)
      sizes.push((await call(gateway, "GET", path, { headers: { accept, "accept-encoding": coding } })).bytes.length);
  };
  const [delays] = await Promise.all([liveDelays(gateway, live, deadline), ...Array.from({ length: readers }, read)]);
  const percentile = (share) => Number(delays[Math.floor(delays.length * share)].toFixed(1));
  return {
    "events/s": Math.round((sizes.length * count * 1000) / (performance.now() - began)),
    "bytes/event": Math.round(sizes[0] / count),
    "live p50 ms": percentile(0.5),
    "live p99 ms": percentile(0.99),
  };
}

async function stalledKilobytes(gateway, coding) {
  const { path, accept } = forms.range;
  const headers = { accept, "accept-encoding": coding };
  await call(gateway, "GET", path, { headers });
  const before = await gateway.rss();
  // Different cursors keep the readers from sharing their events.
  const requests = Array.from({ length: stalledReaders }, (_, i) =>
    http.get({ socketPath: gateway.socketPath, path: `${path}?after=${i}`, headers }),
  );
  await Promise.all(requests.map((request) => once(request, "response")));
  await call(gateway, "GET", path, { headers }); // Meanwhile, the others fill their buffers.
  const growth = (await gateway.rss()) - before;
  for (const request of requests) request.destroy();
  return Math.round(growth / stalledReaders / 1000);
}

const gateway = await new Gateway({ args: ["--shards", "1"], unixSocket: true }).start();
try {
  for (let head = 0; head < events; head += 5000) await publishBatch(gateway, "orders", Array.from({ length: 5000 }, order));
  const rows = [];
  for (const coding of ["identity", "gzip"]) {
    await gateway.stop();
    await gateway.start();
    console.log(`${coding}: ${await stalledKilobytes(gateway, coding)} KB per stalled range`);
    await withSse(gateway, "/streams/live/events", { keepText: false }, async (live) => {
      for (const [name, form] of Object.entries(forms)) {
        for (const readers of [1, 16]) rows.push({ name, coding, readers, ...(await measureReads(gateway, live, form, coding, readers)) });
      }
    });
  }
  console.table(rows);
} finally {
  await gateway.discard();
}
