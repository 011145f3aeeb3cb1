// The streams that the reads find, and the changes that follow while subscriptions are open.

import assert from "node:assert/strict";
import { at, call, publish, publishBatch } from "../support/http.mjs";
import { capturedTable } from "../support/staleness.mjs";

/** Fills the store, and returns the changes. A subscriber of all streams receives something for each of them. */
export async function createHistory(writer, random) {
  const request = async (method, path) => {
    const response = await call(writer, method, path);
    assert.ok(response.status < 300, response.text);
  };
  const value = () => ({ n: random.between(0, 2) });
  const update = (stream) => publish(writer, stream, value(), { query: `?key=k${random.between(0, 4)}` });
  const close = (stream) => request("POST", at(stream, "/events?close=true"));
  const trim = (stream, query) => request("DELETE", at(stream, `/events?${query}`));

  await publishBatch(writer, "a.large", Array.from({ length: 700 }, value));
  for (let round = 1; round <= 30; round += 1)
    for (const stream of ["a.plain", "a.large", "a.trimmed", "a.compacted", "a.closed", "a.deleted", "b.other"]) {
      if (round === 8) await publish(writer, stream, value(), { query: "?snapshot=true" });
      else if (round % 10 === 0) await publish(writer, stream, "null", { query: "?key=k2" });
      else await update(stream);
    }
  await trim("a.trimmed", "through=10");
  await trim("a.compacted", "through=26&keep-latest=true");
  await close("a.closed");
  await request("DELETE", at("a.deleted"));
  const table = await capturedTable(writer, "captured");

  return [
    () => update("a.plain"),
    () => table.drop(),
    () => update("a.compacted"),
    () => publishBatch(writer, "a.large", Array.from({ length: 20 }, value)),
    () => table.repair(2),
    () => trim("b.other", "through=20").then(() => update("b.other")),
    () => update("a.missing"),
    () => update("a.deleted"),
    () => close("a.plain"),
    () => request("DELETE", at("a.trimmed")),
  ];
}
