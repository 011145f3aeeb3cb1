// engines: sqlite postgres
// builds: broad asan
//
// Publishing a JSON array as one event per element.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, payloadText, readAll, streamInfo } from "../../support/http.mjs";
import { setSchema } from "../../support/schemas.mjs";

const nested = (depth) => "[".repeat(depth) + "]".repeat(depth);
const stringOf = (bytes) => `"${"x".repeat(bytes - 2)}"`;

describe("each=element", () => {
  const gateway = sharedGateway({ args: ["--max-batch", "6", "--max-payload", "1024"] });
  const post = (stream, body, headers = {}, query = "") => call(gateway, "POST", at(stream, `/events?each=element${query}`), { body, headers });
  const readEach = async (stream, select) => (await readAll(gateway, stream)).map(select);
  const assertNothingStored = async (stream) => assertProblem(await call(gateway, "GET", at(stream)), 404, "unknown-stream");

  test("stores each element unchanged, up to the limits", async () => {
    const elements = ['{"a": "],\\"["}', "12345678901234567890", "1.50", "null", nested(64), stringOf(1024)];
    assert.deepEqual((await post("exact", `[ ${elements.join(" , ")} ]`)).json, { stream: "exact", first: 1, last: 6 });
    assert.deepEqual(await readEach("exact", ({ line }) => payloadText(line)), elements);
  });

  test("accepts files as editors save them, with the content types that curl and fetch send", async () => {
    const rows = [{ name: "Zoë", values: [1, 2] }, { name: null }];
    const indented = JSON.stringify(rows, null, "\t");
    for (const body of [`\n${indented}\n\n`, `\ufeff${indented}`, indented.replaceAll("\n", "\r\n")]) {
      for (const type of ["application/json", "application/x-www-form-urlencoded", "text/plain;charset=UTF-8"])
        await post("files", body, { "content-type": type });
    }
    assert.deepEqual(await readEach("files", ({ payload }) => payload), Array(9).fill(rows).flat());
  });

  test("applies the key to every event, and can close the stream", async () => {
    await post("options", "[1,2]", {}, "&key=k&close=true");
    assert.deepEqual(await readEach("options", ({ key }) => key), ["k", "k"]);
    assert.equal((await streamInfo(gateway, "options")).closed, true);
  });

  test("stores nothing of an invalid or oversized array", async () => {
    for (const [status, slug, detail, ...bodies] of [
      [400, "invalid-payload", /not valid JSON/, "", "[1,2", "[1,]", "[1,NaN]", "[1]\n[2]", nested(66), Buffer.from("\ufeff[1]", "utf16le")],
      [400, "invalid-payload", /requires a JSON array/, '{"rows":[1]}', "1"],
      [400, "invalid-payload", /no events/, "[ ]"],
      [413, "payload-too-large", /limit of 6 events/, "[1,2,3,4,5,6,7]"],
      [413, "payload-too-large", /element 2 exceeds the limit of 1024 bytes/, `[1,${stringOf(1025)}]`],
    ]) {
      for (const body of bodies) assert.match(assertProblem(await post("invalid", body), status, slug).detail, detail);
    }
    await assertNothingStored("invalid");
  });

  test("rejects other kinds of body", async () => {
    for (const type of ["application/x-ndjson", "text/event-stream", "text/csv"])
      assertProblem(await post("kinds", "[1]", { "content-type": type }), 415, "unsupported-media-type");
    for (const query of ["&key=k&tombstone=true", "&cloudevents=true"])
      assertProblem(await post("kinds", "[1]", {}, query), 400, "invalid-parameter");
  });

  test("validates each element against the schema, and reports its number", async () => {
    await setSchema(gateway, "checked", { type: "object", required: ["id"] });
    const { errors } = assertProblem(await post("checked", '[\n\n{"id":1},{}]'), 422, "schema-violation");
    assert.deepEqual(errors, [{ line: 2, pointer: "/id", detail: "is required" }]);
    await assertNothingStored("checked");
    assert.equal((await post("checked", '[{"id":1}]')).status, 201);
  });

  test("stores a retry once", async () => {
    const headers = { "idempotency-key": "k" };
    const first = await post("retried", "[1,2]", headers);
    const retry = await post("retried", "[1,2]", headers);
    assert.deepEqual([retry.json, retry.headers["idempotency-replayed"]], [first.json, "true"]);
    assertProblem(await post("retried", "[12]", headers), 422, "idempotency-conflict");
    assert.equal((await streamInfo(gateway, "retried")).head, 2);
  });
});

describe("each=/pointer", () => {
  const gateway = sharedGateway({ args: ["--max-batch", "3", "--max-payload", "1024"] });
  const post = (stream, each, body, headers = {}) => call(gateway, "POST", at(stream, `/events?each=${each}`), { body, headers });
  const payloadsOf = async (stream) => (await readAll(gateway, stream)).map(({ line }) => payloadText(line));
  const metric = (idle) => `{"fields":{"usage_idle":${idle}},"name":"cpu","tags":{"host":"a"},"timestamp":1769846400000000001}`;
  const feature = '{ "type": "Feature", "geometry": { "type": "Point", "coordinates": [13.40, 52.5] }, "properties": { "features": [] } }';

  for (const [name, each, elements, wrap] of [
    ["Telegraf", "/metrics", [metric("99.50"), metric("1e1")], (array) => `{"metrics":${array}}\n`],
    [
      "GeoJSON",
      "%2Ffeatures",
      [feature, feature],
      (array) => `\ufeff{\n "bbox": [1, 2, 3, 4],\n "features": ${array},\n "type": "FeatureCollection"\n}`,
    ],
    ["nested", "/a~1b/1/~0", [nested(64), stringOf(1024), "null"], (array) => `{"a/b":[0,{"~":${array}}],"other":${stringOf(2000)}}`],
  ]) {
    test(`stores the elements of a ${name} body unchanged`, async () => {
      const { json } = await post(name, each, wrap(`[ ${elements.join(",\n")} ]`));
      assert.deepEqual(json, { stream: name, first: 1, last: elements.length });
      assert.deepEqual(await payloadsOf(name), elements);
    });
  }

  test("says why it rejects a request, and stores nothing", async () => {
    for (const [status, slug, detail, each, ...bodies] of [
      [400, "invalid-payload", /`\/m`, but the body has no such field/, "/m", "{}", '{"M":[1]}', "[1]", "1"],
      [400, "invalid-payload", /`\/m`, but that value is not an array/, "/m", '{"m":{}}', '{"m":null}', '{"m":"[1]"}'],
      [400, "invalid-payload", /not valid JSON/, "/m", "", '{"m":[1]', '{"m":[1],"n":}', `{"m":[${nested(65)}]}`],
      [400, "invalid-payload", /no events/, "/m", '{"m":[]}'],
      [400, "invalid-payload", /use each=\/FIELD/, "element", '{"m":[1]}'],
      [413, "payload-too-large", /limit of 3 events/, "/m", '{"m":[1,2,3,4]}'],
      [413, "payload-too-large", /element 2 exceeds/, "/m", `{"m":[1,${stringOf(1025)}]}`],
      [400, "invalid-parameter", /a JSON Pointer such as/, "m", '{"m":[1]}'],
      [400, "invalid-parameter", /as ~0/, "/~m", '{"~m":[1]}'],
      [400, "invalid-parameter", /at most 8 levels/, "/0".repeat(9), nested(11)],
    ]) {
      for (const body of bodies) assert.match(assertProblem(await post("invalid", each, body), status, slug).detail, detail);
    }
    assertProblem(await call(gateway, "GET", at("invalid")), 404, "unknown-stream");
  });

  test("stores a retry once", async () => {
    const send = (body) => post("retried", "/m", body, { "idempotency-key": "k" });
    await send('{"m":[1,2]}');
    assert.equal((await send('{"m":[1,2]}')).headers["idempotency-replayed"], "true");
    assertProblem(await send('{"m":[1,3]}'), 422, "idempotency-conflict");
    assert.deepEqual(await payloadsOf("retried"), ["1", "2"]);
  });
});
