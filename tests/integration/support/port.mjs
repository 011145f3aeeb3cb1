// Ports for servers that tests start, and start again.

import { once } from "node:events";
import net from "node:net";

/** A server at that address, or null if it is taken. It keeps no process from ending. */
function occupy(...address) {
  const server = net.createServer().listen(...address);
  return once(server, "listening").then(
    () => server.unref(),
    () => null,
  );
}

/**
 * A free port that is this process's until it ends, also while no server is there. It lies below those that clients get, and
 * other tests find its name taken: that of an abstract socket, which the kernel forgets with the process.
 */
export async function freePort() {
  for (;;) {
    const port = 20_000 + Math.floor(Math.random() * 12_000);
    const probe = (await occupy(`\0streamld-test-port-${port}`)) && (await occupy(port, "127.0.0.1"));
    if (!probe) continue;
    probe.close();
    await once(probe, "close");
    return port;
  }
}
