// engine: sqlite
// docs/reference/errors.md describes every error of the gateway, and its examples work.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { until } from "../integration/support/wait.mjs";
import { WsClient } from "../integration/support/websocket.mjs";
import { openManualPage } from "./support/manual_page.mjs";

const path = "docs/reference/errors.md";
const read = (file) => readFile(new URL(`../../${file}`, import.meta.url), "utf8");
const markdown = await read(path);

test("the summary and the sections cover exactly the gateway's errors", async () => {
  const source = await read("gateway/api/http/problem_kinds.cpp");
  const kinds = [...source.matchAll(/\{kind::\w+,\s+"([a-z-]+)",\s+(\d+),/g)];
  const rows = [...markdown.matchAll(/^\| \[`([a-z-]+)`\]\(#\1\) \| (\d+)/gm)];
  const sections = [...markdown.matchAll(/^### ([a-z-]+)$(?:(?!^#)[\s\S])*"type": "\/problems\/\1"/gm)];
  const withStatus = (matches) => matches.map(([, slug, status]) => `${slug} ${status}`).sort();
  const slugs = (matches) => matches.map(([, slug]) => slug);

  assert.ok(kinds.length > 20, "the kinds were found");
  assert.deepEqual(withStatus(rows), withStatus(kinds));
  assert.deepEqual(slugs(sections), slugs(rows), "each error has a section with an example");
});

test("the examples print the documented errors", async (t) => {
  const page = await openManualPage(t, path);
  await page.run();

  await t.test("a request id connects the response with the log", async () => {
    const response = await fetch(`${page.url()}/streams/invoices`, { headers: { "X-Request-Id": "checkout/42" } });
    assert.equal(response.headers.get("Content-Type"), "application/problem+json");
    assert.equal(response.headers.get("X-Request-Id"), "checkout/42");
    await until(() => /request refused .*request_id="?checkout\/42/.test(page.output("gateway")), "the log line");
  });

  await t.test("the WebSocket example is the gateway's message", async () => {
    const socket = await WsClient.open({ ws: page.url().replace("http", "ws") });
    t.after(() => socket.socket.terminate());
    socket.send({ "@type": "Publish", stream: "orders", ref: 7 });
    assert.ok(markdown.includes(JSON.stringify(await socket.next())));
  });
});
