// engines: sqlite postgres
// builds: broad asan
//
// With format=messages, the pages of a pattern contain what a WebSocket delivers.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as } from "../../support/credentials.mjs";
import { Description } from "../../support/description.mjs";
import { assertProblem, at, call, fill, publish } from "../../support/http.mjs";
import { brief } from "../../support/pattern_readers.mjs";
import { deleteStream } from "../../support/retention.mjs";
import { withWs } from "../../support/websocket.mjs";

const openApiFile = new URL("../../../gateway/api/site/documents/openapi.json", import.meta.url);
const pagePath = (options) => `/events?match=*&format=messages&${new URLSearchParams(options)}`;

/** Follows the links until it has caught up. */
async function readPages(gateway, options) {
  const pages = [];
  for (let path = pagePath({ limit: 100, ...options }); path;) {
    const answer = await call(gateway, "GET", path);
    assert.equal(answer.status, 200, answer.text);
    pages.push(answer.json);
    path = answer.link("next");
  }
  const [{ after, access, incomplete }] = pages;
  return { after, access, incomplete, messages: pages.flatMap((page) => page.messages) };
}

function readWebSocket(gateway, options) {
  const read = async (client) => {
    const { position, access, incomplete } = await client.ask({ "@type": "SubscriptionRequest", match: "*", ...options });
    await client.typed("CaughtUp");
    return { after: position, access, incomplete, messages: client.inbox.peek().filter((message) => message["@type"] !== "Position") };
  };
  return withWs(gateway, "", read, { headers: gateway.headers });
}

test("pages of messages", async (t) => {
  const gateway = await startClosedGateway(t, { tenant: { subscribe: ["a"] } });
  const tenant = { ...gateway, headers: as("tenant") };
  await publish(gateway, "deleted", 1);
  const start = (await readPages(gateway, { after: "0" })).messages[0].position;
  await publish(gateway, "a", 1, { query: "?key=small" });
  await publish(gateway, "a", ["é".repeat(35_000)], { query: "?key=large" });
  await fill(gateway, "trimmed", 3, 2);
  await deleteStream(gateway, "deleted");
  await publish(gateway, "b", 1, { query: "?key=k&close=true" });

  await t.test("equal a WebSocket's events, gaps and ends, in frames of every header size", async () => {
    const expected = await readWebSocket(gateway, { after: start });
    assert.deepEqual(expected.messages.map(brief).sort(), ["a:1", "a:2", "b:1", "b:end", "deleted:deleted", "trimmed:3", "trimmed:trimmed"]);
    const sizes = expected.messages.map((message) => Buffer.byteLength(JSON.stringify(message)));
    assert.equal(new Set(sizes.map((size) => (size > 125) + (size > 65_535))).size, 3);
    for (const limit of [1, 100]) assert.deepEqual(await readPages(gateway, { after: start, limit }), expected);
  });

  for (const [name, options] of Object.entries({ log: { after: start }, table: { from: "latest" }, tail: { last: 2 } })) {
    await t.test(`resume a ${name} from each position`, async () => {
      const whole = await readPages(gateway, options);
      assert.deepEqual(whole, await readWebSocket(gateway, options));
      assert.ok(whole.messages.length >= 2);
      for (const [index, after] of [whole.after, ...whole.messages.map(({ position }) => position)].entries()) {
        const rest = await readPages(gateway, { after, ...(options.from && { removals: true }) });
        assert.deepEqual(rest.messages, whole.messages.slice(index), after);
      }
    });
  }

  await t.test("have only the token's streams, and its `access` value", async () => {
    const read = await readPages(tenant, { after: "0" });
    assert.ok(read.access);
    assert.deepEqual(read.messages.map(brief), ["a:1", "a:2"]);
    assert.deepEqual(read, await readWebSocket(tenant, { after: "0" }));
  });

  await t.test("match openapi.json", async () => {
    const description = new Description(JSON.parse(await readFile(openApiFile, "utf8")));
    description.assertDescribes("GET", "/events", await call(tenant, "GET", pagePath({ limit: 1 })));
  });

  await t.test("are refused for one stream, SSE and NDJSON", async () => {
    assertProblem(await call(gateway, "GET", at("a", "/events?format=messages")), 400, "invalid-parameter");
    for (const accept of ["text/event-stream", "application/x-ndjson"])
      assertProblem(await call(gateway, "GET", pagePath({ after: "0" }), { headers: { accept } }), 400, "invalid-parameter");
  });

  await t.test("deliver a new event to a long-poll", async () => {
    const after = (await call(gateway, "GET", pagePath({ wait: 0 }))).json.next;
    const poll = call(gateway, "GET", pagePath({ after, wait: 60 }));
    await publish(gateway, "new", 1);
    const { messages } = (await poll).json;
    assert.deepEqual(messages.map(brief), ["new:1"]);
    assert.deepEqual(messages, (await readWebSocket(gateway, { after })).messages);
  });
});
