// engines: sqlite postgres
// builds: broad asan
//
// Durable Streams under the gateway's settings: tokens, origins, limits, metrics, restarts, a second gateway.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { as, assertAsksForToken, assertWantsMoreRights, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { ask, durableArgs, json, make, producer } from "../../support/durable.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, subscriptionCount } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { openSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";

const start = (t, ...more) => startGateway(t, { args: [...durableArgs, ...more] });

test("it is off unless asked for, and takes no path of the gateway's", async (t) => {
  assertProblem(await ask(await startGateway(t), "PUT", "a"), 404, "unknown-path");
  for (const path of ["ds", "/", "/a?b", "/streams/ds"]) {
    const { code, stderr } = await runToEnd(["check", "--durable-streams", path]);
    assert.notEqual(code, 0);
    assert.match(stderr, /durable-streams.* must be a path/);
  }
});

test("tokens grant what they grant elsewhere, for as long as they hold", async (t) => {
  const others = { writer: { publish: ["team/*"] }, admin: { publish: ["team/*"], admin: true } };
  const file = operatorFile(tokenLines({ ...others, reader: { subscribe: ["team/*"] } }), t);
  const gateway = await start(t, "--tokens", file);
  await make(gateway, "team/a", "text", as("writer"));

  for (const [method, tooLittle, enough] of [
    ["GET", "writer", "reader"],
    ["PUT", "reader", "writer"],
    ["POST", "reader", "writer"],
    ["DELETE", "writer", "admin"],
  ]) {
    assertAsksForToken(await ask(gateway, method, "team/a"));
    assertWantsMoreRights(await ask(gateway, method, "team/a", undefined, as(tooLittle)));
    assertWantsMoreRights(await ask(gateway, method, "other/a", undefined, as(enough)));
  }
  const reader = await openSse(gateway, "/ds/team/a?offset=-1&live=sse", { headers: as("reader") });
  assert.equal((await reader.next()).data, "text");
  writeFileSync(file, tokenLines(others));
  gateway.signal("SIGHUP");
  await within(reader.ended, "the end of the reader without a token");
  assert.equal((await ask(gateway, "DELETE", "team/a", undefined, as("admin"))).status, 204);
});

test("listed origins may read the protocol's headers, and no stream runs as a page", async (t) => {
  const gateway = await start(t, "--allow-origin", "https://app.example");
  await make(gateway, "page", "<p>Hello", { "content-type": "text/html" });

  const { headers } = await ask(gateway, "GET", "page", undefined, { origin: "https://app.example" });

  assert.match(headers["access-control-expose-headers"], /ETag.*Stream-Next-Offset.*Producer-Epoch/);
  assert.match(headers["content-security-policy"], /^sandbox;/);
  assertProblem(await ask(gateway, "GET", "page", undefined, { origin: "https://other.example" }), 403, "forbidden");
});

test("the limits of a publish hold for each message, and what is stored is counted", async (t) => {
  const gateway = await start(t, "--max-payload", "1024", "--max-batch", "3");
  const text = (bytes) => JSON.stringify("x".repeat(bytes - 2));
  await make(gateway, "a", "1", json);

  assert.equal((await ask(gateway, "POST", "a", `[${text(1024)},${text(1024)},3]`, json)).status, 204);
  for (const body of [text(1025), "[1,2,3,4]"]) assertProblem(await ask(gateway, "POST", "a", body, json), 413, "payload-too-large");
  assertProblem(await ask(gateway, "PUT", "b", text(1025)), 413, "payload-too-large");

  assert.equal(await metric(gateway, "streamld_events_published_total"), 4);
});

test("a stop lets readers go, and after it offsets, type, TTL, producers and Stream-Seq hold", async (t) => {
  const gateway = await start(t, "--drain", "60s");
  const offset = await make(gateway, "a", "1", { "content-type": "text/plain; charset=utf-8", "stream-ttl": "3600" });
  await ask(gateway, "POST", "a", "2", { ...producer("p", 3, 0), "stream-seq": "m" });
  const poll = ask(gateway, "GET", "a?offset=now&live=long-poll");
  const reader = await openSse(gateway, "/ds/a?offset=now&live=sse");
  await until(async () => (await subscriptionCount(gateway, "a")) === 2, "both readers");

  await gateway.stop();
  assert.deepEqual([(await poll).status, await reader.ended], [204, "end"]);
  await gateway.start();

  for (const [headers, status] of [
    [producer("p", 3, 0), 204],
    [producer("p", 2, 0), 403],
    [{ "stream-seq": "m" }, 409],
    [producer("p", 3, 1), 200],
  ]) {
    assert.equal((await ask(gateway, "POST", "a", "3", headers)).status, status);
  }
  assert.equal((await ask(gateway, "GET", `a?offset=${offset}`)).text, "23");
  const { headers } = await ask(gateway, "HEAD", "a");
  assert.deepEqual([headers["content-type"], headers["stream-ttl"]], ["text/plain; charset=utf-8", "3600"]);
});

test("what is sent to two gateways at once is stored once", async (t) => {
  const one = await start(t);
  const other = await startGateway(t, { args: durableArgs, store: one.store });
  const toBoth = async (...request) => (await Promise.all([ask(one, ...request), ask(other, ...request)])).map((answer) => answer.status).sort();

  assert.deepEqual(await toBoth("PUT", "a", ">"), [200, 201]);
  for (let n = 0; n < 10; n += 1) assert.deepEqual(await toBoth("POST", "a", `${n}`, producer("p", 0, n)), [200, 204]);
  assert.deepEqual(await toBoth("POST", "a", "<", { "stream-seq": "1" }), [204, 409]);

  assert.equal((await ask(other, "GET", "a")).text, ">0123456789<");
  await other.stop();
});
