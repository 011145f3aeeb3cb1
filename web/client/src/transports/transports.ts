// Opens a link on any transport, and tests in the background whether a transport delivers.

import type { Credentials } from "../auth/credentials.js";
import type { Backoff } from "../connection/backoff.js";
import { openingMs, type TransferAllowance } from "../connection/timeouts.js";
import { Http, type HttpSettings } from "../protocol/http.js";
import type { Subject } from "../protocol/wire.js";
import { withTimeout } from "../scheduling/timers.js";
import { HttpLink, type HttpLinkHost } from "./http_link.js";
import type { Link } from "./link.js";
import { openSharedLink } from "./shared_link.js";
import { openWebSocket, type SocketClass } from "./websocket_link.js";

/** `shared` is a worker that has the connection of several tabs. */
export type Transport = "shared" | "websocket" | "sse" | "polling";

export const usesHttp = (transport?: Transport): transport is "sse" | "polling" =>
  transport === "sse" || transport === "polling";

export interface Settings extends HttpSettings, Pick<HttpLinkHost, "ticket" | "openFeeds"> {
  /** In the order of preference. */
  readonly transports: readonly Transport[];
  /** The transport that last worked for any connection of the client. */
  lastTransport?: Transport;
  readonly Socket: SocketClass | undefined;
  /** Tabs with the same name share a worker. */
  readonly workerName: string;
  readonly credentials: Credentials;
  /** Tells the shared worker that the gateway has rejected the credential, before any subscription fails. */
  readonly onRefused?: ((reason: string) => void) | undefined;
  readonly retry: Backoff;
}

/** Obtains the credentials of a link. The caller sends `token` when the link is ready. */
export async function prepareLink(transport: Transport, settings: Settings) {
  const { addresses, credentials, ticket, openFeeds, Socket } = settings;
  const token = await credentials.current();
  const query =
    transport === "websocket" && ticket ? `?ticket=${encodeURIComponent(await ticket())}` : "";
  const open = (host: Omit<HttpLinkHost, "ticket" | "openFeeds">): Link => {
    if (transport === "shared")
      return openSharedLink(`${addresses.base}streamld/worker.js`, settings.workerName, host);
    if (usesHttp(transport) || !Socket)
      return new HttpLink(new Http(settings), transport === "polling", {
        ...host,
        ticket,
        openFeeds,
      });
    const url = addresses.find("websocket-replication").replace(/^http/, "ws");
    return openWebSocket(url + query, Socket, settings.parse, host);
  };
  return { token, open };
}

/**
 * Opens a separate link, and resolves to true if the gateway serves it. Rejects if the link ends or stays silent. SSE can
 * be tested only with a `subject`.
 */
export async function delivers(
  transport: Transport,
  settings: Settings,
  subject: Subject | undefined,
  allowance: TransferAllowance,
  signal: AbortSignal,
): Promise<boolean> {
  const {
    token: { text: token },
    open,
  } = await prepareLink(transport, settings);
  const awaitMessage = (over: AbortSignal) =>
    new Promise<boolean>((resolve, reject) => {
      const link = open({
        allowance,
        canFallBack: true,
        onReady() {
          if (token !== undefined) link.send({ "@type": "Authenticate", token, ref: 0 });
          if (link.probe) link.probe();
          else if (subject) link.send({ "@type": "SubscriptionRequest", ...subject, ref: 0 });
        },
        onAlive() {},
        onMessage: (message) => resolve(message["@type"] !== "Error"),
        onEnd: reject,
      });
      over.addEventListener("abort", () => link.close());
    });
  return withTimeout(openingMs, awaitMessage, undefined, [signal]);
}
