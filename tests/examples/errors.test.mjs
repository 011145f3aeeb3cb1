// engines: sqlite
// builds: release
//
// docs/reference/errors.md describes every error of the gateway, and its examples work.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";
import { WsClient } from "../support/websocket.mjs";
import { responseChecker } from "./support/responses.mjs";

const path = "docs/reference/errors.md";
const read = (file) => readFile(new URL(`../../${file}`, import.meta.url), "utf8");
const markdown = await read(path);

test("the sections cover exactly the gateway's errors, with their statuses", async () => {
  const source = await read("gateway/api/http/problem_kinds.cpp");
  const kinds = [...source.matchAll(/\{kind::\w+,\s+"([a-z-]+)",\s+(\d+),/g)];
  const sections = [...markdown.matchAll(/^### ([a-z-]+)\n\n(?:Status (\d+))?/gm)];
  const withStatus = (matches) => matches.map(([, slug, status]) => `${slug} ${status}`).sort();

  assert.ok(kinds.length > 20, "the kinds were found");
  assert.deepEqual(withStatus(sections), withStatus(kinds));
});

test("the examples print the documented errors", async (t) => {
  const page = await openManualPage(t, path, { replace: { "streamld serve": "streamld serve --max-payload 1024" } });
  await page.run();

  await t.test("a request id connects the response with the log", async () => {
    const response = await fetch(`${page.url()}/streams/invoices`, { headers: { "X-Request-Id": "checkout/42" } });
    assert.equal(response.headers.get("Content-Type"), "application/problem+json");
    assert.equal(response.headers.get("X-Request-Id"), "checkout/42");
    await until(() => /request refused .*request_id="?checkout\/42/.test(page.output("gateway")), "the log line");
  });

  await t.test("a WebSocket error has the slug and repeats the ref", async () => {
    const socket = await WsClient.open({ ws: page.url().replace("http", "ws") });
    t.after(() => socket.socket.terminate());
    socket.send({ "@type": "Publish", stream: "orders", ref: 7 });
    assert.deepEqual(await socket.next(), { "@type": "Error", type: "invalid-parameter", detail: "payload is missing", ref: 7 });
  });

  await t.test("the documented causes produce their errors", async () => {
    const check = responseChecker(page);
    const publish = "POST /streams/orders/events";
    await check(publish, 201, { json: 1, headers: { "Idempotency-Key": "first" } });
    await check(publish, 201, { json: 2 });
    await check("PUT /streams/orders/consumers/mailer", 200, { json: { offset: 1 } });
    await check("DELETE /streams/orders/events?through=1", 200);
    await check("POST /streams/job/events?close=true", 201, { json: 1 });
    await check("PUT /streams/prices/schema", 200, { json: { minimum: 0 } });

    for (const [slug, status, request, options] of [
      ["invalid-name", 400, `${publish}?key=`, { json: 1 }],
      ["invalid-cursor", 422, "PUT /streams/orders/consumers/mailer", { json: { offset: 99 } }],
      ["invalid-parameter", 400, "GET /streams/orders/events?after=0&last=10"],
      ["invalid-payload", 400, publish],
      ["invalid-request", 417, "GET /streams", { headers: { Expect: "something" } }],
      ["unknown-path", 404, "GET /streams/chat/7/events"],
      ["unknown-event", 404, "GET /streams/orders/events/99"],
      ["method-not-allowed", 405, "POST /streams/orders", { json: 1 }],
      ["not-acceptable", 406, "GET /events?stream=orders", { headers: { Accept: "text/csv" } }],
      ["consumers-behind", 409, "DELETE /streams/orders/events?through=2&guard=consumers"],
      ["stream-closed", 409, "POST /streams/job/events", { json: 1, fields: { head: 1 } }],
      ["event-gone", 410, "GET /streams/orders/events/1"],
      ["precondition-failed", 412, publish, { json: 1, headers: { "If-Match": '"1"' }, fields: { head: 2 } }],
      ["payload-too-large", 413, publish, { json: "x".repeat(2000) }],
      ["unsupported-media-type", 415, publish, { json: 1, headers: { "Content-Encoding": "gzip" } }],
      ["idempotency-conflict", 422, publish, { json: 9, headers: { "Idempotency-Key": "first" } }],
      ["schema-violation", 422, "POST /streams/prices/events", { json: -5 }],
      ["upgrade-required", 426, "GET /replication"],
    ]) {
      assert.equal((await check(request, status, options)).json.type, `/problems/${slug}`);
    }
  });

  await t.test("a wrong token, a missing permission and the publish rate produce their errors", async () => {
    await page.shell(`umask 077; echo 'example-writer-token {"publish":["orders"]}' >tokens.txt`);
    await page.start("gateway", "streamld serve --tokens tokens.txt --publish-rate 1");
    const publish = (token, target) => page.shell(`curl --oauth2-bearer ${token} --json 1 '${page.url()}/streams/${target}'`);

    assert.match(await publish("wrong", "orders/events"), /problems\/unauthorized.*"status":401/);
    assert.match(await publish("example-writer-token", "prices/events"), /problems\/forbidden.*"status":403/);
    assert.match(await publish("example-writer-token", "orders/events?key=[1-20]"), /problems\/too-many-requests.*"status":429/);
  });
});
