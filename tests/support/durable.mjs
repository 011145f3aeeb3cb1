// Requests in the language of Durable Streams, to a gateway that speaks it below /ds.

import assert from "node:assert/strict";
import { call } from "./http.mjs";

export const durableArgs = ["--durable-streams", "/ds", "--heartbeat", "300s", "--shards", "3"];
export const json = { "content-type": "application/json" };
export const producer = (id, epoch, seq) => ({ "producer-id": id, "producer-epoch": epoch, "producer-seq": seq });
export const offsetOf = (answer) => answer.headers["stream-next-offset"];

/** As text/plain, unless the headers say otherwise. */
export const ask = (gateway, method, target, body, headers = {}) =>
  call(gateway, method, `/ds/${target}`, { body, headers: { "content-type": "text/plain", ...headers } });

/** Makes a stream; returns the offset behind its first content. */
export async function make(gateway, name, body, headers) {
  const answer = await ask(gateway, "PUT", name, body, headers);
  assert.equal(answer.status, 201, answer.text);
  return offsetOf(answer);
}
