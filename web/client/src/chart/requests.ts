// The chart's HTTP requests.

import { fetchToken } from "../auth/credentials.js";
import { subjectOf } from "../auth/token_change.js";
import { Addresses } from "../protocol/addresses.js";
import { Http, queryOf } from "../protocol/http.js";
import { withTimeout } from "../scheduling/timers.js";
import type { ClientOptions } from "../types.js";
import type { Settings } from "./settings.js";
import type { ChartClient } from "./types.js";

export interface Access {
  /** Ends with a slash. */
  readonly url: string;
  readonly token: ClientOptions["token"];
  readonly client: ChartClient | undefined;
}

/** The origins that forbid cookies, as a gateway with `--allow-origin '*'` does. */
const cookieless = new Set<string>();

/** Unless the request has a token, it sends cookies also to another origin, as a WebSocket does. */
export const fetchWithCookies: typeof fetch = async (url, init) => {
  const { origin } = new URL(`${url}`);
  if (origin === location.origin || new Headers(init?.headers).has("Authorization"))
    return fetch(url, init);
  try {
    if (!cookieless.has(origin)) return await fetch(url, { ...init, credentials: "include" });
  } catch {
    // A refusal of cookies looks like a network error. The next request tells them apart.
  }
  const response = await fetch(url, init);
  cookieless[response.status === 401 ? "delete" : "add"](origin);
  return response;
};

export class Requests {
  /** The token of the latest request. */
  token: string | undefined;
  /** The `sub` of the latest token that had one. */
  subject: string | undefined;
  readonly #access: Access;
  readonly #settings: Settings;
  /** How long a request can make no progress. It doubles with each timeout, so that even a long scan succeeds. */
  #timeoutMs = 60_000;

  constructor(access: Access, settings: Settings) {
    this.#access = access;
    this.#settings = settings;
  }

  async get<Body>(
    resource: "events" | "buckets",
    query: object,
    signal: AbortSignal,
  ): Promise<Body> {
    const { url, token } = this.#access;
    const { stream, match, filter } = this.#settings;
    const patternPath = resource === "events" ? "events" : "events/buckets";
    const path = match ? patternPath : `streams/${encodeURIComponent(stream)}/${resource}`;
    const settings = { addresses: new Addresses(url), fetch: fetchWithCookies, parse: JSON.parse };
    const http = new Http(settings, (await fetchToken(token)) || undefined);
    this.token = http.token;
    this.subject = subjectOf(http.token) ?? this.subject;
    const read = (over: AbortSignal, onProgress: () => void) =>
      http.ask<Body>(
        `${url}${path}?${queryOf({ match, ...filter, ...query })}`,
        over,
        { headers: { Accept: "application/json" } },
        onProgress,
      );
    const onTimeout = () => {
      this.#timeoutMs *= 2;
      return Promise.reject(new Error("the request timed out"));
    };
    return withTimeout(this.#timeoutMs, read, onTimeout, [signal]);
  }
}
