// Charts with the same URL and token share a client.

import { createClient } from "../index.js";
import type { Client } from "../types.js";
import { type Access, fetchWithCookies } from "./requests.js";
import type { ChartClient } from "./types.js";

/** An unused client remains this long, because its chart may be loading another period. */
const lingerMs = 10_000;
const pool = new Set<Access & { readonly client: Required<Client>; users: number }>();

/** The caller can use the client until the signal aborts. */
export function borrowClient({ url, token, client }: Access, signal: AbortSignal): ChartClient {
  if (client) return client;
  const options = {
    url,
    fetch: fetchWithCookies,
    retry: { maximum: 10_000 },
    ...(token && { token }),
  };
  const found = [...pool].find(
    (one) => one.url === url && one.token === token && one.client.status.state !== "closed",
  );
  const entry = found ?? { url, token, client: createClient(options), users: 0 };
  pool.add(entry);
  entry.users += 1;
  const release = () => {
    entry.users -= 1;
    if (entry.users > 0) return;
    pool.delete(entry);
    entry.client.close();
  };
  signal.addEventListener("abort", () => setTimeout(release, lingerMs));
  return entry.client;
}
