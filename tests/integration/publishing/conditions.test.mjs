// engines: sqlite postgres
// builds: broad asan
//
// Whoever names the head that he has seen changes nothing once there is another one.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, streamInfo } from "../../support/http.mjs";

describe("conditions", () => {
  const gateway = sharedGateway();
  const trim = (stream, query, headers) => call(gateway, "DELETE", at(stream, `/events?${query}`), { headers });
  const put = (stream, headers) => call(gateway, "PUT", at(stream), { headers });

  test("a trim with the head that its caller has seen spares what came behind it", async () => {
    await fill(gateway, "trimmed", 4);
    const seen = (await call(gateway, "GET", at("trimmed"))).headers.etag;
    await publish(gateway, "trimmed", "5");

    const stale = await trim("trimmed", "through=5", { "if-match": seen });
    assert.equal(assertProblem(stale, 412, "precondition-failed").head, 5);
    assert.equal(stale.headers.etag, '"5"');
    assertProblem(await trim("trimmed", "through=5&dry-run=true", { "if-match": seen }), 412, "precondition-failed");
    assert.equal((await streamInfo(gateway, "trimmed")).count, 5);

    const done = await trim("trimmed", "through=4", { "if-match": stale.headers.etag });
    assert.equal(done.status, 200);
    assert.equal((await streamInfo(gateway, "trimmed")).count, 1);
  });

  test("a trim's condition is read as a publish's", async () => {
    await fill(gateway, "read-alike", 2);

    assertProblem(await trim("read-alike", "through=1", { "if-none-match": "*" }), 412, "precondition-failed");
    assertProblem(await trim("read-alike", "through=1", { "if-match": "2" }), 400, "invalid-parameter");
    for (const other of ['W/"2"', '"1", "3"', '"x"'])
      assertProblem(await trim("read-alike", "through=1", { "if-match": other }), 412, "precondition-failed", other);
    assertProblem(await trim("not-there", "through=1", { "if-match": '"0"' }), 404, "unknown-stream");
    assert.equal((await streamInfo(gateway, "read-alike")).count, 2);
  });

  test("of several tags one has to be the head's, in either form, and * is any stream that exists", async () => {
    const post = (tags, headers = {}) => call(gateway, "POST", at("several", "/events"), { headers: { "if-match": tags, ...headers }, body: "1" });
    assert.equal(assertProblem(await post("*"), 412, "precondition-failed").head, 0);
    assertProblem(await put("several", { "if-match": "*" }), 412, "precondition-failed");
    await fill(gateway, "several", 4, 2);

    assert.equal((await post('"3", "4"')).json.sequence, 5);
    assert.equal((await post('"5-2"')).json.sequence, 6);
    assert.equal((await post('"6-gzip"')).json.sequence, 7); // So a proxy has marked it.
    assert.equal((await post("*")).json.sequence, 8);
    assert.equal((await put("several", { "if-match": '"1" , "8"' })).status, 200);
    assert.equal((await trim("several", "through=3", { "if-match": "*" })).status, 200);
    assert.equal(assertProblem(await post('"6", "7"'), 412, "precondition-failed").head, 8);

    const key = { "idempotency-key": "once" };
    assert.equal((await post('"8", "9"', key)).json.sequence, 9);
    const again = await post('"7", "8"', key);
    assert.deepEqual([again.status, again.json.sequence], [201, 9], "a repeated publish gets its first answer");
  });

  test("a stream is not created for a head that it cannot have", async () => {
    assert.equal(assertProblem(await put("unmade", { "if-match": '"7"' }), 412, "precondition-failed").head, 0);
    assertProblem(await call(gateway, "GET", at("unmade")), 404, "unknown-stream");
    assert.equal((await put("unmade", { "if-match": '"0"' })).status, 201);
  });

  test("If-None-Match creates a stream only where there is none, however empty", async () => {
    const create = () => put("once", { "if-none-match": "*" });

    const answers = await Promise.all(Array.from({ length: 8 }, create));

    assert.deepEqual(answers.map((answer) => answer.status).sort(), [201, ...Array(7).fill(412)]);
    assertProblem(await create(), 412, "precondition-failed");
    assert.equal((await put("once")).status, 200);
  });

  test("a stream that exists answers only to its own head", async () => {
    await fill(gateway, "known", 3);

    assert.equal(assertProblem(await put("known", { "if-match": '"2"' }), 412, "precondition-failed").head, 3);
    assert.equal((await put("known", { "if-match": '"3"' })).status, 200);
  });

  test("consumers and tickets take no condition, and say so", async () => {
    await fill(gateway, "consumed", 3);
    const consumer = at("consumed", "/consumers/c");
    const save = (offset, headers) => call(gateway, "PUT", consumer, { body: `{"offset":${offset}}`, headers });
    await save(1);

    for (const headers of [{ "if-match": '"3"' }, { "if-none-match": "*" }]) {
      assertProblem(await save(2, headers), 400, "invalid-parameter");
      assertProblem(await call(gateway, "DELETE", consumer, { headers }), 400, "invalid-parameter");
      assertProblem(await call(gateway, "POST", "/tickets", { headers }), 400, "invalid-parameter");
    }
    assert.equal((await call(gateway, "GET", consumer)).json.offset, 1);
  });
});
