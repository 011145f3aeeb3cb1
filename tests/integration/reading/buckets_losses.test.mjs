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
    for (const [loss, path] of Object.entries({ trim: "/events?through=599", deletion: "" })) {
      test(`a ${loss} during the read of a ${kind} is reported`, async (t) => {
        const name = `${loss}-${kind}`;
        // The events fill several slices. The marker is not in the first, so that the read is held only after it has opened the stream.
        const events = Array.from({ length: 600 }, (_, n) => ({ [n === 100 ? "marker" : "text"]: "x".repeat(40_000) }));
        for (const first of [0, 200, 400]) await publishBatch(writer, name, events.slice(first, first + 200));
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

  test("a trim during the scan between two cached summaries is reported", async (t) => {
    const path = "/events/buckets?match=fleet.*&time=/t";
    const add = (stream, count, fields) => publishBatch(writer, `fleet.${stream}`, Array(count).fill({ t: 1, pad: "x".repeat(3300), ...fields }));
    // A segment has about 300 of these events. The deletion of `gone` invalidates the segments in the middle.
    for (let round = 0; round < 10; round += 1) await add("x", 100);
    await add("held", 1, { marker: 1 });
    for (let round = 0; round < 30; round += 1) {
      await add("gone", 1);
      await add(round < 25 ? "other" : "x", 100);
    }
    for (let round = 0; round < 30; round += 1) await add("x", 100);
    async function prepare(gateway) {
      await call(gateway, "GET", path);
      await call(writer, "DELETE", at("fleet.gone"));
    }
    const { gateway, untilHeld, release } = await startHoldingGateway(t, writer.store, '"marker"', { prepare });
    const reading = call(gateway, "GET", path);
    await untilHeld();

    // The scan omits the events of `x` in the middle. The journal reports that only among the events that have summaries.
    await call(writer, "DELETE", at("fleet.x", "/events?through=3000"));
    release();

    assert.deepEqual((await reading).json.incomplete, ["trimmed"]);
  });
});
