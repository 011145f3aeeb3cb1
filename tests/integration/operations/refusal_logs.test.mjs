// engines: sqlite
// builds: broad asan
// http2: yes
//
// The log names the cause of every refusal. Each request has a marker wherever the log could repeat private text.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { bearer, operatorFile, secretPart } from "../../support/credentials.mjs";
import { call } from "../../support/http.mjs";
import { exchangeRaw } from "../../support/raw.mjs";
import { setSchema } from "../../support/schemas.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const marker = secretPart; // Every token contains it too.
const events = "/streams/s/events";
const textOf = (value) => (typeof value === "string" || Buffer.isBuffer(value) ? value : JSON.stringify(value));

const request = (method, path, body, headers) => (gateway) =>
  call(gateway, method, path, { body: textOf(body), headers: { "content-type": "application/json", cookie: `c=${marker}`, ...headers } });
const post = (...args) => request("POST", ...args);
const raw = (head) => (gateway) => exchangeRaw(gateway, `${head}\r\nHost: localhost\r\n\r\n`);
const anonymous = (send) => (gateway) => send({ ...gateway, headers: {} });

const message = (value, options) => (gateway) => {
  const send = (client) => {
    client.socket.send(textOf(value), options);
    return client.next().catch(() => client.closeCode());
  };
  return withWs(gateway, "", send, { headers: gateway.headers, perMessageDeflate: options?.compress });
};

const publishing = { "@type": "Publish", stream: "s", payload: marker, key: marker, ref: marker };
const oversized = { ...publishing, payload: marker.repeat(10_000) };
const invalid = { users: { [marker]: marker } };
const ndjson = { "content-type": "application/x-ndjson" };
const cloudEvent = { specversion: "1.0", id: marker, source: marker, type: marker, data: marker };
const structured = { "content-type": "application/cloudevents+json" };

const refusals = [
  ["invalid JSON", post(`${events}?key=${marker}`, `{"${marker}":${marker}}`), /not valid JSON/],
  ["a number from bc", post(events, `{"${marker}":.5}`), /0\.5 instead of \.5/],
  ["a decimal comma", post(events, `{"${marker}":0,5}`), /decimal comma/],
  ["an empty variable", post(events, `{"${marker}":}`), /variable is empty/],
  ["a large payload", post(events, [marker.repeat(100)]), /1000 bytes/],
  ["an unknown parameter", post(`${events}?${marker}=${marker}`, 1), /unknown query parameter \.\.\./],
  ["an invalid parameter", post(`${events}?ttl=${marker}`, 1), /`ttl` must be/],
  ["an invalid filter", request("GET", `${events}?where=${marker}`), /`where`/],
  ["an unknown token", post(events, 1, bearer(marker)), /token rejected/],
  ["an unknown token in the URL", anonymous(request("GET", `${events}?access_token=${marker}`)), /token rejected/],
  ["a query after & instead of ?", post(`${events}&access_token=${marker}`, 1), /path/],
  ["an unparsable header", raw(`POST ${events} HTTP/1.1\r\n${marker} ${marker}`), /header/],
  ["a space in the URL", raw(`POST ${events}?key=${marker} ${marker} HTTP/1.1`), /%20/],
  ["a line of a batch", post(events, `1\n${marker}\n`, ndjson), /line 2: unexpected text/],
  ["a line of a streaming publish", post(`${events}?each=line`, `1\n${marker}\n`, ndjson), /line 2: unexpected text/],
  ["a streaming publish that is not SSE", post(`${events}?each=line`, `${marker}\n`, { "content-type": "text/event-stream" }), /starts with: \.\.\./],
  ["Durable Streams", request("PUT", "/ds/d", `{"${marker}"}`), /not valid JSON/],
  ["POST /events", post("/events", { streamId: "s", payload: marker, [marker]: 1 }, ndjson), /line 1: unknown field \.\.\./],
  ["a schema violation", post("/streams/typed/events", invalid), /`\/users\/\*` .*integer/],
  ["a field that the schema forbids", post("/streams/typed/events", { [marker]: 1 }), /schema validation failed/],
  ["a schema violation in POST /events", post("/events", { streamId: "typed", payload: invalid }, ndjson), /line 1: .*`\/users\/\*`/],
  ["a CloudEvent", post(`${events}?cloudevents=true`, { ...cloudEvent, time: marker }, structured), /`time` must be/],
  ["a webhook", anonymous(post("/streams/hook/events", [marker], { "x-hub-signature-256": `sha256=${marker}` })), /signature/],
  ["WebSocket: invalid JSON", message(`{"${marker}"}`), /not valid JSON/],
  ["WebSocket: an unknown type", message({ "@type": marker }), /unknown @type \.\.\./],
  ["WebSocket: an unknown field", message({ ...publishing, [marker]: 1 }), /does not accept the field \.\.\./],
  ["WebSocket: a schema violation", message({ ...publishing, stream: "typed", payload: invalid }), /`\/users\/\*`/],
  ["WebSocket: a large message", message(oversized), /--max-payload/],
  ["WebSocket: a large compressed message", message(oversized, { compress: true }), /--max-payload/],
  ["WebSocket: a binary message", message(publishing, { binary: true }), /only text/],
  ["WebSocket: invalid UTF-8", message(Buffer.from(`${marker}\xff`, "latin1"), { binary: false }), /UTF-8/],
  ["WebSocket: no token", anonymous(message(publishing)), /token is required/],
  ["WebSocket: an unknown token", message({ "@type": "Authenticate", token: marker }), /token rejected/],
];

test("the log names the cause of a refusal, and no payload, query value or secret", async (t) => {
  const webhooks = operatorFile(`hook github ${marker}\n`, t);
  const gateway = await startClosedGateway(t, {}, [
    "--webhooks",
    webhooks,
    "--max-payload",
    "1000",
    "--durable-streams",
    "/ds",
    "--log-level",
    "debug",
  ]);
  await setSchema(gateway, "typed", { properties: { users: { additionalProperties: { type: "integer" } } }, additionalProperties: false });
  const lines = () => gateway.stderr.match(/request refused .*\n/g) ?? [];

  for (const [name, send, cause] of refusals) {
    await t.test(name, async () => {
      const before = lines().length;
      await send(gateway);
      const line = await until(() => lines()[before], "the log line");
      assert.match(line.split(" reason=")[1] ?? "", cause, line);
    });
  }

  await gateway.stop();
  assert.equal(lines().length, refusals.length);
  assert.ok(!gateway.stderr.includes(marker), gateway.stderr);
});
