// A job that publishes its progress and log to its own stream. job.html displays them.
//
//   node job.mjs http://127.0.0.1:8080
//
// Requires the package @streamld/client. In the streamld source tree, it is available after a build.
// To install it in another project, see docs/reference/client.md.

import { randomUUID } from "node:crypto";
import { setTimeout as work } from "node:timers/promises";
import { createClient } from "@streamld/client";

const client = createClient({ url: process.argv[2] ?? "http://127.0.0.1:8080" });
const job = `jobs.${randomUUID()}`;
const steps = ["Fetching", "Converting", "Checking", "Uploading"];

// Delete each job's stream a day after its last event. In production, an administrator sets this rule once.
await client.setRetention({ prefix: "jobs." }, { expireAfter: 24 * 3600 });

try {
  for (const [done, step] of steps.entries()) {
    await client.publish(job, step);
    await work(300);
    // The key lets a subscriber get the current progress with from=latest, without reading the earlier log lines.
    await client.publish(job, (done + 1) / steps.length, { key: "progress" });
  }
} finally {
  await client.closeStream(job);
  client.close();
}
