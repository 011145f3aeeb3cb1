// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// The manual's site for nginx is docker/nginx.conf, and its optional parts work together: two gateways, a path and /metrics.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";
import { makeCertificate } from "../support/certificate.mjs";
import { beginDrain, holdDrain } from "../support/drain.mjs";
import { startGateway } from "../support/gateway.mjs";
import { assertDense, at, call, publish, readAll } from "../support/http.mjs";
import { configuration } from "../support/manual_site.mjs";
import { metric } from "../support/metrics.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { changed, docker, manualBlock, plainNginx, runPastedBlock, startServer } from "../support/proxies.mjs";
import { openSse } from "../support/sse.mjs";
import { pipeInto, reachesHead } from "../support/upload.mjs";
import { until, within } from "../support/wait.mjs";
import { Reader } from "./support/reader.mjs";

test("the manual's site equals docker/nginx.conf, apart from its addresses, files and comments", () => {
  const source = /^http \{\n([\s\S]*)^\}\n/m.exec(readFileSync(`${docker}/nginx.conf`, "utf8"))[1].replace(/^ {4}/gm, "");
  const directives = (text) => text.replace(/(?<=^server \{\n)[\s\S]*?(?=^ {4}ssl_protocols)/m, "").replace(/^ *# .*\n/gm, "");
  const expected = changed(source, [
    ["8081 max_fails=0;\n    server 127.0.0.1:8082", "8080"],
    ["/access.log", "/streamld.log"],
  ]);

  assert.equal(directives(manualBlock("nginx-host")), directives(expected));
});

/** Starts the site under /live, without TLS. */
function startNginx(t, gateways, edits = []) {
  const servers = gateways.map(({ port }) => `server 127.0.0.1:${port} max_fails=0;`).join("");
  const block = changed(configuration("nginx", "path"), [["server 127.0.0.1:8080 max_fails=0;", servers], [" ssl http2;", ";"], ...edits]);
  return startServer(t, {}, async (server) => runPastedBlock.nginx(server, block, await makeCertificate(server.folder)));
}

const events = (stream, query = "") => `/live${at(stream, `/events${query}`)}`;

test("SSE passes a second nginx that has default settings", async (t) => {
  const gateway = await startGateway(t);
  const outer = await plainNginx(t, await startNginx(t, [gateway]));
  const reader = await openSse(outer, events("s", "?after=0"));
  t.after(() => reader.close());

  await publish(gateway, "s", { state: "ready" });

  assert.match(JSON.stringify(await reader.message()), /ready/);
});

test("the status page's redirect keeps the method of a publish", async (t) => {
  const gateway = await startGateway(t);
  const [, status] = /return (\d+) https:/.exec(namedBlock("docs/guides/status-page.md", "site"));
  const nginx = await plainNginx(t, gateway, { location: `return ${status} ${gateway.base}$request_uri;` });

  await fetch(nginx.base + at("s", "/events"), { method: "POST", body: "1" });

  assert.equal((await readAll(gateway, "s")).length, 1);
});

test("a rolling restart under a path refuses no publish, and each reader gets each event once", async (t) => {
  const args = ["--drain", "40s"];
  const first = await startGateway(t, { args });
  const gateways = [first, await startGateway(t, { args, store: first.store })];
  const nginx = await startNginx(t, gateways);
  const readers = Array.from({ length: 10 }, () => new Reader(nginx.base + events("a/b", "?after=0")));
  t.after(() => readers.map(({ source }) => source.close()));
  const sent = [];
  const publishOnce = async (index) => {
    const payload = `${sent.length} ${"x".repeat(index === 0 ? 100_000 : 1)}`;
    sent.push(payload);
    const line = JSON.stringify({ streamId: "a/b", payload });
    const request = index === 1 ? { headers: { "content-type": "application/x-ndjson" }, body: line } : { body: JSON.stringify(payload) };
    const answer = await call(nginx, "POST", index === 1 ? "/live/events" : events("a/b"), { ...request, fresh: true });
    assert.equal(answer.status, 201, answer.text);
  };
  const publishSome = async () => {
    for (let round = 0; round < 10; round += 1) await Promise.all([0, 1, 2, 3, 4].map(publishOnce));
  };

  for (const gateway of gateways) {
    await publishSome();
    const release = await holdDrain(t, gateway);
    await beginDrain(gateway);
    await publishSome();
    release();
    await within(gateway.exited, "the end of the drain");
    await publishSome();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
  }
  await publishSome();

  assert.ok((await metric(gateways[1], "streamld_events_published_total")) > 0);
  assert.deepEqual((await readAll(first, "a/b")).map(({ payload }) => payload).sort(), sent.sort());
  await until(() => readers.every(({ numbers }) => numbers.length >= sent.length), "all events at all readers");
  for (const { numbers } of readers) assertDense(numbers, 1, sent.length);
});

test("a publish that a gateway has received is sent again only with a key, and never if that key would not protect it", async (t) => {
  // Each stand-in refuses the first attempt as a gateway does while it shuts down, and dies after it has received a retry.
  let retries = [];
  const standIn = async () => {
    const server = createServer((request, response) => {
      if (request.headers["streamld-passes-on"] && !request.url.includes("crash")) return response.writeHead(425).end();
      retries.push(request.headers["idempotency-key"]);
      request.socket.destroy();
    }).listen(0, "127.0.0.1");
    t.after(() => server.close().closeAllConnections());
    await once(server, "listening");
    return server.address();
  };
  const nginx = await startNginx(t, [await standIn(), await standIn()]);
  const keysOf = async (path, headers) => {
    retries = [];
    assert.equal((await call(nginx, "POST", path, { body: "1", headers })).status, 502);
    return retries;
  };

  assert.deepEqual(await keysOf(events("crash")), [undefined]);
  for (const path of ["/live/durable/s", "/live/events-durable/s"]) assert.deepEqual(await keysOf(path), [undefined]);
  for (const headers of [{ "ce-id": "1" }, { "content-type": "application/cloudevents+json" }])
    assert.deepEqual(await keysOf(events("s"), headers), [undefined]);
  assert.deepEqual([...new Set(await keysOf(events("s"), { "idempotency-key": "own" }))], ["own"]);
  const keys = await keysOf(events("s"));
  assert.ok(keys.length > 1 && keys.every((key) => key?.length === 32 && key === keys[0]), `${keys}`);
});

test("a streaming publish under a path is neither buffered nor limited, but other bodies are limited", async (t) => {
  const gateway = await startGateway(t);
  const nginx = await startNginx(t, [gateway], [["client_max_body_size 16m", "client_max_body_size 1k"]]);
  const writer = pipeInto(t, "curl", "-sS", "-T", "-", nginx.base + events("a/b", "?each=line"));

  for (const head of [1, 2]) {
    writer.stdin.write("text\n");
    await reachesHead(gateway, "a/b", head);
  }
  writer.stdin.end();

  assert.equal(JSON.parse(await writer.output()).count, 2);
  assert.equal((await call(nginx, "POST", events("s", "?each=line"), { body: "1".repeat(2000) })).status, 201);
  assert.equal((await call(nginx, "POST", events("s"), { body: "1".repeat(2000) })).status, 413);
});
