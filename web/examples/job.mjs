// A job that tells its progress and its log in a stream of its own, which job.html shows.
//
//   node job.mjs http://127.0.0.1:8080
//
// It finds the client package in web/, once that is built. Elsewhere, install it as its README says.

import { randomUUID } from "node:crypto";
import { setTimeout as work } from "node:timers/promises";
import { createClient } from "@streamld/client";

const client = createClient({ url: process.argv[2] ?? "http://127.0.0.1:8080" });
const job = `jobs.${randomUUID()}`;
const steps = ["Fetching", "Converting", "Checking", "Uploading"];

// Once is enough, by an admin: each job is deleted a day after its last event.
await client.setRetention({ prefix: "jobs." }, { expireAfter: 24 * 3600 });

try {
  for (const [done, step] of steps.entries()) {
    await client.publish(job, step);
    await work(300);
    // With a key, so that from=latest gives the progress without the log so far.
    await client.publish(job, (done + 1) / steps.length, { key: "progress" });
  }
} finally {
  await client.closeStream(job);
  client.close();
}
