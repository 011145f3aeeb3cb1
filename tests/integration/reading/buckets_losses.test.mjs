// engines: postgres
// builds: asan
//
// Events that are removed while a read of buckets is scanning them.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { startHoldingGateway } from "../../support/held_read.mjs";
import { at, call, publishBatch } from "../../support/http.mjs";

describe("buckets", () => {
  const writer = sharedGateway();

  for (const kind of ["stream", "pattern"]) {
    for (const [loss, path] of Object.entries({ trim: "/events?through=199", deletion: "" })) {
      test(`a ${loss} during the read of a ${kind} is reported`, async (t) => {
        const name = `${loss}-${kind}`;
        // The events fill several pages. The marker is in the middle, so that the read is held only after it has opened the stream.
        const events = Array.from({ length: 200 }, (_, n) => ({ [n === 100 ? "marker" : "text"]: "x".repeat(40_000) }));
        await publishBatch(writer, name, events);
        const { gateway, untilHeld, release } = await startHoldingGateway(t, writer.store, '"marker"');
        const reading = call(gateway, "GET", kind === "stream" ? at(name, "/buckets") : `/events/buckets?match=${name}*`);
        await untilHeld();

        assert.ok((await call(writer, "DELETE", at(name, path))).status < 300);
        release();

        const { status, json } = await reading;
        if (kind === "stream") assert.deepEqual([status, json["@type"]], [409, "GapSignal"]);
        else assert.deepEqual([status, json.incomplete], [200, ["trimmed"]]);
      });
    }
  }
});
