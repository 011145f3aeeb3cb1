// Forwards a gateway's connections to Postgres, and counts the round trips and the bytes of the responses.

import { once } from "node:events";
import net from "node:net";
import { withParts } from "./postgres.mjs";

/** Returns a function that takes a client's bytes, and says whether a query or the execution of a statement ends in them. */
function statementDetector() {
  let unread = Buffer.alloc(0);
  let hasStarted = false;
  return (bytes) => {
    let hasStatement = false;
    unread = Buffer.concat([unread, bytes]);
    // Only the startup message has no byte for its type.
    for (let at = hasStarted ? 1 : 0; unread.length >= at + 4 && unread.length >= at + unread.readInt32BE(at); at = 1) {
      hasStatement ||= hasStarted && "QE".includes(String.fromCharCode(unread[0]));
      unread = unread.subarray(at + unread.readInt32BE(at));
      hasStarted = true;
    }
    return hasStatement;
  };
}

/**
 * A round trip is a statement that follows a response. Preparing a statement is none, because a connection does that only once. Each
 * response takes `delayMs` longer, as if the database were distant.
 */
export async function openRelay(t, url, { delayMs = 0 } = {}) {
  const counts = { trips: 0, bytes: 0, lastAt: 0 };
  const server = net.createServer({ noDelay: true }, (client) => {
    const database = net.connect({ port: new URL(url).port, host: "127.0.0.1", noDelay: true });
    const hasStatement = statementDetector();
    let isAwaiting = false;
    client.on("data", (bytes) => {
      if (!hasStatement(bytes) || isAwaiting) return;
      isAwaiting = true;
      counts.trips += 1;
      counts.lastAt = performance.now();
    });
    database.on("data", (bytes) => {
      isAwaiting = false;
      counts.bytes += bytes.length;
    });
    client.on("error", () => database.destroy()).pipe(database);
    database.on("error", () => client.destroy());
    if (delayMs === 0) database.pipe(client);
    else database.on("data", (bytes) => setTimeout(() => client.write(bytes), delayMs)).on("end", () => setTimeout(() => client.end(), delayMs));
  });
  t.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const relayed = new URL(withParts(url, { port: server.address().port }));
  relayed.search = "sslmode=disable&gssencmode=disable";
  return { url: relayed.href, counts };
}
