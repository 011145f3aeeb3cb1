// From the options of a client, and from what its surroundings have, to the settings of its connections.

import { Addresses } from "./addresses.js";
import type { Settings, Way } from "./connection.js";
import { Credentials } from "./credentials.js";
import type { ClientOptions } from "./types.js";
import type { SocketClass } from "./websocket_link.js";

/** The shared worker must learn that the gateway has refused a token, because the tabs supply the next one. */
export type InternalOptions = ClientOptions & { readonly onRefused?: () => void };

export function settingsOf(options: InternalOptions): Settings {
  const base = baseOf(options.url);
  const { retry = {}, ticket } = options;
  const { minimum = 500, maximum = 30_000 } = retry;
  const { transport, token } = options;
  return {
    addresses: new Addresses(base),
    ways: waysOf(options, base),
    // `version` grows with the messages: an older tab's worker would not pass new ones on.
    workerName: JSON.stringify({ transport, retry, hasToken: token !== undefined, version: 5 }),
    Socket: socketOf(options),
    fetch: options.fetch ?? globalThis.fetch?.bind(globalThis),
    // One credential a request: the gateway takes no more.
    credentials: new Credentials(ticket ? undefined : token, options.onRefused),
    ticket,
    retry: { minimum, maximum },
  };
}

/** In a page, a path is enough. */
function baseOf(url: string | URL = "/"): string {
  const base = `${url}`.startsWith("/") ? `${globalThis.location?.origin}${url}` : `${url}`;
  if (!/^https?:/.test(base))
    throw new TypeError(
      `the url option must be the gateway's http:// or https:// URL, not "${url}"`,
    );
  return base.replace(/\/?$/, "/");
}

const socketOf = (options: ClientOptions) =>
  (options.WebSocket ?? globalThis.WebSocket) as SocketClass | undefined;

function waysOf(options: ClientOptions, base: string): Way[] {
  const { transport = "auto", shared, ticket } = options;
  const isOurs = new URL(base).origin === globalThis.location?.origin; // A browser runs no worker of another origin.
  const canShare = shared && !ticket && isOurs && "SharedWorker" in globalThis && navigator.locks;
  const ways: Way[] = canShare ? ["shared"] : [];
  if (transport !== "sse" && socketOf(options)) ways.push("websocket");
  if (transport !== "websocket") ways.push("sse");
  if (ways.length === 0)
    throw new TypeError(
      "WebSocket is not available; set the WebSocket option to the class from the ws package",
    );
  return ways;
}
