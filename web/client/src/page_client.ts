import { createClient } from "./index.js";
import type { Client } from "./types.js";

// The gateway's collection.js has its own copy of this code, so the copies keep the client on `createClient`.
const pageClientKey = Symbol.for("streamld.pageClient");
const shared = createClient as { [pageClientKey]?: Client };

/**
 * Returns the default client, which stores, collections and hooks use if they have no `client` option. Close it when
 * the user logs in or out without a page load. The next call then returns a new client.
 */
export function pageClient(): Client {
  let client = shared[pageClientKey];
  if (!client || client.status.state === "closed") {
    client?.close(); // A rejected cookie may have closed only one of its connections.
    client = createClient();
    shared[pageClientKey] = client;
  }
  return client;
}
