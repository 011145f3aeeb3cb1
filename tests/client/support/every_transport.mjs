// Clients on each transport, including the shared worker.

import { allTransports, connect } from "../../support/client.mjs";
import { sharedOptions } from "./shared_worker.mjs";

export const everyTransport = [...allTransports, "shared"];

/** `network` replaces `fetch` or `WebSocket`, for a shared client in its worker. */
export function connectOver(t, site, transport, network = {}) {
  return connect(t, site, transport === "shared" ? sharedOptions(t, site, network) : { transport, ...network });
}
