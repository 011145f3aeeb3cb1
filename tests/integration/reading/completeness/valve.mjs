// A relay that passes only a given number of bytes to one reader. It holds a paging reader before its next request, and
// any other reader by backpressure. It connects to the gateway's Unix socket, which buffers far less than TCP does.

import { once } from "node:events";
import net from "node:net";

export class Valve {
  // The shared HTTP/2 client would outlive this relay.
  httpVersion = 1;
  #bytesLeft = 0;
  #held = [];
  #sockets = [];
  #server;

  /** @param {{socketPath: string}} gateway @param {number} bytes */
  static async open(gateway, bytes) {
    const valve = new Valve();
    valve.allow(bytes);
    valve.#server = net.createServer({ noDelay: true }, (client) => valve.#relay(client, net.connect(gateway.socketPath)));
    await once(valve.#server.listen(0, "127.0.0.1"), "listening");
    const { port } = valve.#server.address();
    return Object.assign(valve, { port, base: `http://127.0.0.1:${port}`, ws: `ws://127.0.0.1:${port}` });
  }

  async #relay(client, upstream) {
    this.#sockets.push(client, upstream);
    const drop = () => upstream.destroy();
    client.on("error", drop).on("close", drop).pipe(upstream);
    try {
      for await (const bytes of upstream) {
        this.#bytesLeft -= bytes.length;
        while (this.#bytesLeft < 0) await new Promise((resolve) => this.#held.push(resolve));
        client.write(bytes);
      }
    } catch {
      // The reader sees a broken connection as a response that ends early.
    }
    client.end();
  }

  get isHolding() {
    return this.#held.length > 0;
  }

  /** @param {number} bytes */
  allow(bytes) {
    this.#bytesLeft += bytes;
    for (const resume of this.#held.splice(0)) resume();
  }

  close() {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }
}
