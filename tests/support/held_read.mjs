// Holds a read in the middle of its scan. A client cannot do that to a read of buckets, which sends nothing until it is
// complete, so a relay withholds a result of Postgres instead.

import { once } from "node:events";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { startGateway } from "./gateway.mjs";
import { withParts } from "./postgres.mjs";
import { until } from "./wait.mjs";

/**
 * Starts a gateway on the database at `url`. Reads of an event that contains `marker` wait until `release` is called. `prepare` can
 * use the gateway before that applies.
 */
export async function startHoldingGateway(t, url, marker, { prepare, ...options } = {}) {
  let isArmed = !prepare;
  let release;
  const released = new Promise((resolve) => (release = resolve));
  let isHeld = false;
  async function* withhold(chunks) {
    let text = "";
    for await (const chunk of chunks) {
      text = text.slice(-marker.length) + chunk.toString("latin1");
      if (isArmed && text.includes(marker)) {
        isHeld = true;
        await released;
      }
      yield chunk;
    }
  }
  const database = { host: "127.0.0.1", port: Number(new URL(url).port), noDelay: true };
  const relay = createServer({ noDelay: true }, (client) => pipeline(client, connect(database), withhold, client, () => {}));
  await once(relay.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    release();
    relay.close();
  });
  const gateway = await startGateway(t, { ...options, store: withParts(url, { port: relay.address().port }) });
  await prepare?.(gateway);
  isArmed = true;
  return { gateway, release, untilHeld: () => until(() => isHeld, "the read has reached the marked event") };
}
