// From the options of a client, and from what its surroundings have, to the settings of its connections.

import { Credentials, type CredentialsHost } from "../auth/credentials.js";
import { Addresses } from "../protocol/addresses.js";
import type { Settings, Transport } from "../transports/transports.js";
import type { SocketClass } from "../transports/websocket_link.js";
import type { ClientOptions } from "../types.js";

/** For the shared worker and the dashboard. `parse` does not apply to SSE or to a shared connection. */
export type InternalOptions = ClientOptions &
  Partial<Pick<Settings, "onRefused" | "transports" | "parse">>;

export function backoffOf({ retry = {} }: ClientOptions): Settings["retry"] {
  const { minimum = 500, maximum = 30_000 } = retry;
  return { minimum, maximum };
}

export function settingsOf(options: InternalOptions, host: CredentialsHost): Settings {
  const base = lacksOrigin(options) ? "" : baseOf(options.url);
  const { retry = {}, ticket, transport, token, authorize, onRefused } = options;
  // The gateway accepts only one credential in a request.
  const credentials = new Credentials(ticket ? {} : ({ token, authorize } as ClientOptions), host);
  return {
    addresses: new Addresses(base),
    transports: options.transports ?? (base ? transportsOf(options, base) : []),
    parse: options.parse ?? JSON.parse,
    // `version` grows with the messages: an older tab's worker would not pass new ones on.
    workerName: JSON.stringify({ transport, retry, hasToken: credentials.exist, version: 6 }),
    Socket: socketOf(options),
    fetch: options.fetch ?? globalThis.fetch?.bind(globalThis),
    credentials,
    onRefused,
    ticket,
    openFeeds: new Set(),
    retry: backoffOf(options),
  };
}

/** True during server rendering, which evaluates a page's modules. Such a client can be created, but not used. */
const lacksOrigin = ({ url = "/" }: ClientOptions) =>
  `${url}`.startsWith("/") && !globalThis.location;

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

function transportsOf(options: ClientOptions, base: string): Transport[] {
  const { transport = "auto", shared, ticket } = options;
  if (!["auto", "websocket", "sse"].includes(transport))
    throw new TypeError('transport must be "auto", "websocket" or "sse"');
  const isOurs = new URL(base).origin === globalThis.location?.origin; // A browser runs no worker of another origin.
  // These functions can add a credential, and the worker cannot call them.
  const needsPage = ticket || options.fetch || options.WebSocket;
  const canShare =
    shared && !needsPage && isOurs && "SharedWorker" in globalThis && navigator.locks;
  const transports: Transport[] = canShare ? ["shared"] : [];
  if (transport !== "sse" && socketOf(options)) transports.push("websocket");
  if (transport !== "websocket") transports.push("sse");
  // A ticket authorizes no poll.
  if (transport === "auto" && !ticket) transports.push("polling");
  if (transports.length === 0)
    throw new TypeError("WebSocket is not available; set the WebSocket option");
  return transports;
}
