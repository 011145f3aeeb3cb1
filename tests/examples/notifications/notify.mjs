// The backend of docs/guides/notifications.md: node notify.mjs ID TEXT USER...
//
// STREAMLD_TOKEN is the backend's token. client.mjs is a copy of the gateway's /streamld/client.js.

import { createClient, streamName } from "./client.mjs";

const client = createClient({ url: "http://127.0.0.1:8080", token: process.env.STREAMLD_TOKEN });

async function notify(id, text, users) {
  const events = [...new Set(users)].map((sub) => ({
    stream: streamName("user.{sub}.inbox", { sub }),
    key: id,
    payload: { text },
  }));
  // 10,000 notifications of 1.5 KB fit the default limits of one request.
  while (events.length > 0) {
    await client.publishMany(events.splice(0, 10_000), { idempotencyKey: id }).catch((error) => {
      if (!error.results) throw error;
      // An inbox that fails, for example because it is closed, must not hold up the others.
      for (const { stream, type } of error.results) if (type) console.error(stream, type);
      process.exitCode = 1;
    });
  }
}

const [id, text, ...users] = process.argv.slice(2);
await notify(id, text, users);
