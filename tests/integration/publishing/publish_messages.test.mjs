// engines: sqlite postgres
// builds: broad asan
//
// POST /events/messages, which takes the Publish messages of a client without a WebSocket.

import assert from "node:assert/strict";
import { it } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, call, readAll } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { manyRequest } from "../../support/publish_many.mjs";

const message = (stream, payload, rest) => ({ "@type": "Publish", stream, payload, ...rest });
const send = (gateway, lines, headers) => call(gateway, "POST", "/events/messages", manyRequest(lines, headers));
const outcomesOf = ({ json }) => json.results.map(({ sequence, type }) => sequence ?? type);

it("each line gets an answer, and an invalid one does not affect the others", async (t) => {
  const gateway = await startGateway(t);

  const answer = await send(gateway, [
    `\uFEFF${JSON.stringify(message("a", 1, { ref: "first" }))}`,
    "{",
    "\r",
    { "@type": "SubscriptionRequest", stream: "a", ref: 2 },
    message("a", 2, { key: "k", untilDisconnect: true }),
    message("a", 3, { typo: true }),
    `${JSON.stringify(message("a", 4, { close: true }))}\r`,
    message("a", 5),
  ]);

  assert.deepEqual([answer.status, answer.json.type], [400, "/problems/invalid-request"]);
  assert.equal(await metric(gateway, "streamld_publishes_rejected_total"), 5);
  assert.deepEqual(outcomesOf(answer), [1, "invalid-request", "invalid-request", "invalid-request", "invalid-parameter", 2, "stream-closed"]);
  assert.match(answer.json.results[1].detail, /such as \{"@type":"Publish"/);
  assert.deepEqual([answer.json.results[0].ref, answer.json.results[2].ref], ["first", 2]);
});

it("each message counts for the rate limit, and none overtakes one that has exceeded it", async (t) => {
  const gateway = await startGateway(t, { args: ["--publish-rate", "10"] });
  const lines = Array.from({ length: 256 }, (_, n) => message("a", n));

  const outcomes = outcomesOf(await send(gateway, lines));

  const stored = (await readAll(gateway, "a")).length;
  assert.ok(stored >= 10 && stored < 256, `${stored} were stored`);
  assert.deepEqual(
    outcomes,
    lines.map((_, n) => (n < stored ? n + 1 : "too-many-requests")),
  );
});

it("the status is that of a failure that can be retried, and 200 only if all messages were stored", async (t) => {
  const gateway = await startGateway(t, { args: ["--publish-rate", "10"] });
  assert.equal((await send(gateway, [message("a", 1), message("b", 1)])).status, 200);

  const answer = await send(gateway, ["{", ...Array(255).fill(message("a", 2))]);

  assert.deepEqual([answer.status, answer.json.results.length], [429, 256]);
  assert.ok(answer.headers["retry-after"]);
});

it("a request with too many messages or with the wrong headers stores nothing", async (t) => {
  const gateway = await startGateway(t);
  const one = message("a", 1);

  assertProblem(await send(gateway, Array(257).fill(one)), 413, "payload-too-large");
  assertProblem(await send(gateway, [one], { "idempotency-key": "k" }), 400, "invalid-parameter");
  assertProblem(await send(gateway, [one], { "content-type": "text/plain" }), 415, "unsupported-media-type");

  assert.deepEqual(outcomesOf(await send(gateway, [one])), [1]);
});
