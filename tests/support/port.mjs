// Ports for servers that tests start, and start again.

import dgram from "node:dgram";
import { once } from "node:events";
import net from "node:net";

/** The socket once it has its address, or null if that is taken. It keeps no process from ending. */
function occupy(server) {
  return once(server, "listening").then(
    () => server.unref(),
    () => null,
  );
}

/**
 * A free port that is this process's until it ends, also while no server is there. It lies below those that clients get, and
 * other tests find its mark taken: a UDP port, of another number since Caddy wants this one.
 */
export async function freePort() {
  for (;;) {
    const port = 20_000 + Math.floor(Math.random() * 12_000);
    if (!(await occupy(dgram.createSocket("udp4").bind(port - 12_000, "127.0.0.1")))) continue;
    const probe = await occupy(net.createServer().listen(port, "127.0.0.1"));
    if (!probe) continue;
    probe.close();
    await once(probe, "close");
    return port;
  }
}
