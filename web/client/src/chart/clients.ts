// Charts with the same URL, token and identity share a client. One token function can serve several users in turn.

import { fetchToken } from "../auth/credentials.js";
import { identityOf } from "../auth/token_change.js";
import { createClient } from "../index.js";
import type { Client } from "../types.js";
import { type Access, fetchWithCookies } from "./requests.js";
import type { ChartClient } from "./types.js";

interface Entry extends Access {
  readonly client: Client;
  identity: string | undefined;
  users: number;
}

/** An unused client remains this long, because its chart may be loading another period. */
const lingerMs = 10_000;
const pool = new Set<Entry>();

/** The caller can use the client until the signal aborts. */
export function borrowClient(
  { url, token }: Access,
  identity: string | undefined,
  signal: AbortSignal,
): ChartClient {
  const renew = async () => {
    const text = await fetchToken(token);
    entry.identity = identityOf(text);
    return text;
  };
  const options = {
    url,
    fetch: fetchWithCookies,
    retry: { maximum: 10_000 },
    ...(token && { token: typeof token === "function" ? renew : token }),
  };
  const found = [...pool].find(
    (one) =>
      one.url === url &&
      one.token === token &&
      one.identity === identity &&
      one.client.status.state !== "closed",
  );
  const entry: Entry = found ?? { url, token, identity, client: createClient(options), users: 0 };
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

/** Removes a client with outdated permissions from the pool, and renews its token for the charts that still use it. */
export function retireClient(client: ChartClient | undefined): void {
  for (const entry of pool)
    if (entry.client === client && pool.delete(entry)) entry.client.renewToken().catch(() => {});
}
