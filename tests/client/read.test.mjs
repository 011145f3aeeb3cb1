// engines: sqlite
// builds: broad release
//
// client.read returns the newest events, also if they need several pages.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertSequences, fill, publish } from "../support/http.mjs";

describe("read without `before`", () => {
  const gateway = sharedGateway();

  it("continues after a page of 1,000 events", async (t) => {
    await fill(gateway, "many", 3000);

    assertSequences(await connect(t, gateway).read("many", { limit: 2500 }), 501, 3000);
  });

  it("continues after a page that reached the size limit", async (t) => {
    for (let i = 0; i < 12; i += 1) await publish(gateway, "large", { text: "x".repeat(1_000_000) });

    assertSequences(await connect(t, gateway).read("large", { limit: 11 }), 2, 12);
  });

  it("returns fewer events than the limit if the key has no more", async (t) => {
    await publish(gateway, "keyed", {}, { query: "?key=a" });
    await fill(gateway, "keyed", 3);

    const events = await connect(t, gateway).read("keyed", { key: "a" });

    assert.deepEqual(
      events.map(({ sequence }) => sequence),
      [1],
    );
  });
});
