// engines: sqlite postgres
// builds: broad asan
//
// What a body is, by its Content-Type.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { describe, test } from "node:test";
import { gzipSync } from "node:zlib";
import { ask, durableArgs, make } from "../../support/durable.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, payloadText, publish, streamInfo } from "../../support/http.mjs";
import { requestsTo } from "../../support/requests.mjs";

describe("content types", () => {
  const gateway = sharedGateway();
  const { get, post } = requestsTo(gateway);

  test("what is JSON is kept as JSON, under its own name where it has one", async () => {
    for (const [type, kept] of [
      [undefined, undefined],
      ["application/json", undefined],
      ["application/json;charset=UTF-8", undefined],
      ["Application/JSON", undefined],
      ["application/json ; charset=utf-8", undefined],
      ["application/x-www-form-urlencoded", undefined],
      ["application/problem+json", "application/problem+json"],
      ["Application/Vnd.Acme.Order+JSON; v=2", "application/vnd.acme.order+json"],
      ["application/ld+json", "application/ld+json"],
      ["text/plain;charset=UTF-8", undefined],
      ["text/json", undefined],
    ]) {
      const sequence = await publish(gateway, "types", '{"a": 1}', { headers: type ? { "content-type": type } : {} });
      const event = await get(at("types", `/events/${sequence}`));
      assert.equal(event.json.contentType, kept, type);
      assert.equal(payloadText(event.text), '{"a": 1}', type);
    }
  });

  test("anything else is kept as bytes", async () => {
    for (const [type, body] of [
      ["text/plain", Buffer.from("hello")],
      ["application/octet-stream", randomBytes(300)],
      ["image/png", Buffer.from([0x89, 0x50, 0, 0xff])],
      ["text/plain; charset=UTF-8", Buffer.from("caf\u00e9")],
      ["application/xml", Buffer.from("<a/>\r\n")],
    ]) {
      const sequence = await publish(gateway, "bytes", body, { headers: { "content-type": type } });
      const event = (await get(at("bytes", `/events/${sequence}`))).json;
      assert.equal(event.contentType, type.split(";")[0]);
      assert.deepEqual(event.payload, { "@type": "xsd:base64Binary", "@value": body.toString("base64") });
    }
  });

  test("damaged JSON in a form is refused with a hint, other faults of the type are a 415", async () => {
    const form = await post("refused-types", "{a:1}", { "content-type": "application/x-www-form-urlencoded" });
    assert.match(assertProblem(form, 415, "unsupported-media-type").detail, /--json/);
    for (const type of ["json", "application/", "/json", "application json", "a/b/c", "application/json; charset", ";"]) {
      assertProblem(await post("refused-types", "{}", { "content-type": type }), 415, "unsupported-media-type", type);
    }
    // Parameters are not kept, so another charset would be lost.
    for (const type of ["application/json; charset=utf-16", "text/plain;charset=iso-8859-1"]) {
      assertProblem(await post("refused-types", "{}", { "content-type": type }), 415, "unsupported-media-type", type);
    }
    for (const encoding of ["gzip", "br", "deflate", "gzip, identity"]) {
      assertProblem(await post("refused-types", "{}", { "content-encoding": encoding }), 415, "unsupported-media-type", encoding);
    }
    assert.equal((await post("identity", "{}", { "content-encoding": "identity" })).status, 201);
    assertProblem(await get(at("refused-types")), 404, "unknown-stream");
  });

  test("JSON-LD must be an object", async () => {
    for (const body of ["[]", "1", '"a"', "null", "{", ""]) {
      assertProblem(await post("ld", body, { "content-type": "application/ld+json" }), 400, "invalid-payload", body);
    }
  });

  test("a byte-order mark changes nothing", async () => {
    for (const [type, body] of [
      ["application/json", "{}"],
      ["application/x-www-form-urlencoded", "{}"],
      ["text/plain", "{}"],
      ["application/ld+json", "{}"],
      ["application/jsonl", "{}\r\n\ufeff{}\r\n"],
    ]) {
      assert.equal((await post("marked", `\ufeff${body}`, { "content-type": type })).status, 201, type);
    }
    const { events } = (await get(at("marked", "/events"))).json;
    assert.deepEqual(
      events.map((event) => event.payload),
      Array(6).fill({}),
    );
    const saved = await call(gateway, "PUT", at("marked", "/consumers/c"), { body: '\ufeff{"offset":1}' });
    assert.equal(saved.status, 200, saved.text);
  });

  test("a webhook's form lends its payload, a file's form is refused", async () => {
    const body = `payload=${encodeURIComponent('{"text":"a + b"}')}`;
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    assert.equal((await post("forms", body, headers)).status, 201);
    assert.deepEqual((await get(at("forms", "/events/1"))).json.payload, { text: "a + b" });

    const file = await post("forms", "--x\r\n", { "content-type": "multipart/form-data; boundary=x" });
    assert.match(assertProblem(file, 415, "unsupported-media-type").detail, /--data-binary/);
  });

  test("what shells and editors spoil is refused with its cause", async () => {
    const ndjson = "application/x-ndjson";
    for (const [body, type, cause] of [
      [Buffer.from('\ufeff{"a":1}', "utf16le"), "application/json", /UTF-16/],
      [Buffer.from('{"a":1}\n', "utf16le"), ndjson, /UTF-16/],
      [gzipSync("{}"), "application/json", /compressed/],
      ['{"a":1}{"a":2}', ndjson, /--data-binary/],
      ['{"a":1}\n{"a":2}\n', "application/json", /x-ndjson/],
      ['[{"a":1},{"a":2}]', ndjson, /jq/],
      ['[\n  {"a":1}\n]', ndjson, /jq/],
      ['{"a":NaN}', "application/json", /null/],
      [Buffer.from('{"a":"\u00e9"}', "latin1"), "application/json", /Latin-1/],
      [Buffer.alloc(0), "application/json", /empty/],
      [Buffer.alloc(0), "text/plain", /empty/],
    ]) {
      const answer = await post("spoilt", body, { "content-type": type });
      assert.match(assertProblem(answer, 400, "invalid-payload").detail, cause);
    }
    assertProblem(await get(at("spoilt")), 404, "unknown-stream");
  });
});

test("the content type of an empty body does not prevent a close or a tombstone", async (t) => {
  const gateway = await startGateway(t, { args: durableArgs });
  const { post } = requestsTo(gateway);
  const chunked = { "transfer-encoding": "chunked" };
  const malformed = { "content-type": "undefined" };
  for (const [i, headers] of [malformed, { ...malformed, ...chunked }].entries()) {
    await make(gateway, `closed${i}`);
    assert.equal((await ask(gateway, "POST", `closed${i}`, "", { ...headers, "stream-closed": "true" })).status, 204);
    assert.equal((await streamInfo(gateway, `closed${i}`)).closed, true);
  }
  assert.equal((await post("native", "", malformed, "?tombstone=true&key=k")).status, 201);
  assertProblem(await post("native", "1", malformed, "?close=true"), 415, "unsupported-media-type");
  assert.equal((await post("native", "", malformed, "?close=true")).json.closed, true);
});
