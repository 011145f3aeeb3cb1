// Finds out from the kernel when a gateway's clients have stopped reading.

import { readFile } from "node:fs/promises";
import { metric } from "./metrics.mjs";
import { until } from "./wait.mjs";

/** Counts the gateway's sockets whose clients have no room, which the kernel shows as a timer of type 4 (zero window probe). */
async function fullSockets(gateway) {
  const port = gateway.port.toString(16).toUpperCase().padStart(4, "0");
  const table = await readFile("/proc/net/tcp", "utf8");
  return [...table.matchAll(new RegExp(`: 0100007F:${port} \\S+ 01 \\S+ 04:`, "g"))].length;
}

/** Waits until `count` sockets are full, and the gateway delivers no more events. */
export function untilStalled(gateway, count) {
  let delivered = 0;
  return until(async () => {
    const before = delivered;
    delivered = await metric(gateway, "streamld_events_delivered_total");
    return delivered === before && (await fullSockets(gateway)) >= count;
  }, `${count} full sockets`);
}
