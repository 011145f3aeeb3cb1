// engines: sqlite postgres
// builds: quick asan tsan
//
// JSON Schemas: each way to set one, and each way of publishing that it guards.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { operatorFile } from "../../support/credentials.mjs";
import { Description } from "../../support/description.mjs";
import { ask, durableArgs, json, make, producer } from "../../support/durable.mjs";
import { program, runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, streamInfo } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { run } from "../../support/process.mjs";
import { bySql } from "../../support/retention.mjs";
import { pointersOf, post, setSchema } from "../../support/schemas.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const withId = { required: ["id"] };
const noId = { pointer: "/id", detail: "is required" };
const comesToAnswer = (gateway, stream, status) =>
  until(async () => (await post(gateway, stream, "{}")).status === status, `${stream} answers ${status}`);

describe("a schema", () => {
  const gateway = sharedGateway({ args: [...durableArgs, "--insecure-open", "--webhooks", operatorFile("hook github a-secret-of-some-length\n")] });

  test("refuses a batch whole, and names its lines", async () => {
    await setSchema(gateway, "batch", withId);
    const answer = await post(gateway, "batch", '{}\r\n\r\n{"id":1}\r\n{}', { "content-type": "application/x-ndjson", "idempotency-key": "k" });
    assert.deepEqual(
      answer.json.errors,
      [1, 4].map((line) => ({ line, ...noId })),
    );
    assert.equal((await call(gateway, "GET", at("batch"))).status, 404);
  });

  test("guards WebSockets, webhooks and CloudEvents", async () => {
    for (const stream of ["door", "hook"]) await setSchema(gateway, stream, withId);
    await withWs(gateway, "", async (socket) => {
      assert.deepEqual((await socket.ask({ "@type": "Publish", stream: "door", payload: {} })).errors, [noId]);
      assert.equal((await socket.ask({ "@type": "Publish", stream: "door", payload: { id: 1 } })).sequence, 1);
    });
    const signature = `sha256=${createHmac("sha256", "a-secret-of-some-length").update("{}").digest("hex")}`;
    assert.deepEqual(pointersOf(await post(gateway, "hook", "{}", { "x-hub-signature-256": signature, "x-github-delivery": "d" })), ["/id"]);
    assert.deepEqual(pointersOf(await post(gateway, "door", "{}", { "ce-specversion": "1.0", "ce-id": "1", "ce-source": "/s", "ce-type": "t" })), [
      "/id",
    ]);
  });

  test("guards Durable Streams, but for a producer's repeat", async () => {
    const numbered = (seq) => ({ ...json, ...producer("P", 0, seq) });
    await make(gateway, "d.old", "[]", json);
    await ask(gateway, "POST", "d.old", "{}", numbered(0));
    await setSchema(gateway, "d.*", withId);
    assert.equal((await ask(gateway, "POST", "d.old", "{}", numbered(0))).status, 204);
    assert.deepEqual(pointersOf(await ask(gateway, "POST", "d.old", "{}", numbered(1))), ["/id"]);
    assert.equal((await ask(gateway, "POST", "d.old", '{"id":1}', numbered(1))).status, 200);
    assert.deepEqual((await ask(gateway, "PUT", "d.new", '[{"id":1},{}]', json)).json.errors, [{ line: 2, ...noId }]);
  });

  test("lets repeats, tombstones and the end pass, and no other type", async () => {
    await post(gateway, "shut", "{}", { "idempotency-key": "old" });
    await setSchema(gateway, "shut", withId);
    assert.equal((await post(gateway, "shut", "{}", { "idempotency-key": "old" })).headers["idempotency-replayed"], "true");
    assert.deepEqual(pointersOf(await post(gateway, "shut", "{}", { "idempotency-key": "new" })), ["/id"]);
    assert.deepEqual(pointersOf(await post(gateway, "shut", '{"id":1}', { "content-type": "image/png" })), [""]);
    assert.equal((await call(gateway, "POST", at("shut", "/events?key=k&tombstone=true"))).status, 201);
    assert.equal((await call(gateway, "POST", at("shut", "/events?close=true"))).json.head, 2);
  });

  test("can only count", async () => {
    await setSchema(gateway, "tried", withId, "count");
    for (const body of ["{}", '{"id":1}', "{}"]) await post(gateway, "tried", body);
    assert.equal((await streamInfo(gateway, "tried")).head, 3);
    assert.equal((await call(gateway, "GET", at("tried", "/schema"))).json.misfits, 2);
    assert.equal(await metric(gateway, "streamld_schema_misfits_total", { mode: "count" }), 2);
  });

  test("is set by SQL, and a broken one makes publishers wait", async () => {
    for (const [text, status] of [
      ["false", 422],
      ["{", 503],
    ]) {
      await bySql(gateway, {
        sqlite: `INSERT INTO streamld_schemas (stream, schema) VALUES ('sql', '${text}')`,
        postgres: `SELECT streamld.set_schema(stream => 'sql', schema => '${text}')`,
      });
      await comesToAnswer(gateway, "sql", status);
    }
    assert.match((await call(gateway, "GET", at("sql", "/schema"))).json.fault, /JSON/);
    await bySql(gateway, { sqlite: "DELETE FROM streamld_schemas WHERE stream = 'sql'", postgres: "SELECT streamld.remove_schema('sql')" });
    await comesToAnswer(gateway, "sql", 201);
  });

  test("applies as soon as it is set or removed, while others change", async () => {
    await Promise.all(
      Array.from({ length: 8 }, async (_, n) => {
        const stream = `own.${n}`;
        for (const name of ["a", "b"]) {
          await setSchema(gateway, stream, { required: [name] });
          assert.deepEqual(pointersOf(await post(gateway, stream, "{}")), [`/${name}`]);
          await call(gateway, "GET", "/schemas");
        }
        await call(gateway, "DELETE", at(stream, "/schema"));
        assert.deepEqual(pointersOf(await post(gateway, stream, "{}")), []);
      }),
    );
  });

  test("is set, shown and removed by the command", async (t) => {
    const command = async (words, input) => (await run(program, ["schema", ...words, "--url", `http://127.0.0.1:${gateway.port}`], { input })).stdout;
    assert.match(await command(["c.*", operatorFile("\uFEFFfalse\r\n", t), "--mode", "count"]), /c\.\* +count +store +0/);
    await command(["c.*", "-"], JSON.stringify(withId));
    assert.deepEqual(JSON.parse(await command(["c.1", "--json"])).schema, withId);
    assert.equal(await command(["c.*", "--remove"]), "no schema\n");
  });

  test("is answered as described", async () => {
    const openapi = new Description((await call(gateway, "GET", "/openapi.json")).json);
    for (const [path, query] of [
      ["/schemas", "?prefix=x"],
      ["/streams/{stream}/schema", ""],
    ]) {
      for (const method of ["PUT", "GET", "DELETE", "GET"]) {
        const target = path.replace("{stream}", "x") + (method === "GET" ? "" : query);
        openapi.assertDescribes(method, path, await call(gateway, method, target, { body: method === "PUT" ? JSON.stringify(withId) : undefined }));
        openapi.assertDescribes("POST", "/streams/{stream}/events", await post(gateway, "x", "{}"));
      }
    }
    assertProblem(await call(gateway, "PUT", at("x", "/schema?mode=warn"), { body: "{}" }), 400, "invalid-parameter");
  });
});

test("the narrowest schema holds from the first request on, and a reload reads files again", async (t) => {
  const file = operatorFile(JSON.stringify(withId), t);
  const gateway = await startGateway(t, { args: ["--schema", `*?file=${file}`, "--schema", `a.*?file=${file}`] });
  await setSchema(gateway, "a.*", { required: ["a"] });
  await setSchema(gateway, "a.free", true);
  await gateway.stop();
  await gateway.start();

  for (const [stream, pointers] of Object.entries({ "a.": ["/a"], "a.free": [], "a.freer": ["/a"], b: ["/id"] }))
    assert.deepEqual(pointersOf(await post(gateway, stream, "{}")), pointers);
  const first = (await call(gateway, "GET", "/schemas?limit=2")).json;
  const second = (await call(gateway, "GET", `/schemas?after=${first.next}`)).json;
  assert.deepEqual(
    [...first.rules, ...second.rules].map((rule) => rule.stream ?? rule.prefix),
    ["", "a.", "a.free"],
  );

  writeFileSync(file, "{}");
  gateway.signal("SIGHUP");
  await comesToAnswer(gateway, "b", 201);
  writeFileSync(file, '{"type":"text"}');
  assert.match((await runToEnd(["check", "--schema", `*?file=${file}`])).stderr, /#\/type: must be/);
});
