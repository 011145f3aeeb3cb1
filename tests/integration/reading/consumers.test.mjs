// engines: sqlite postgres
// builds: quick asan
//
// Consumers save how far they have read.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill } from "../../support/http.mjs";

describe("consumers", () => {
  const gateway = sharedGateway();
  const consumer = (stream, name = "c") => at(stream, `/consumers/${encodeURIComponent(name)}`);
  const save = (stream, offset, headers = {}) => call(gateway, "PUT", consumer(stream), { headers, body: `{"offset":${offset}}` });

  test("an offset that was never saved is 0", async () => {
    await fill(gateway, "cons-new", 20);

    const answer = await call(gateway, "GET", consumer("cons-new", "nobody yet"));

    assert.equal(answer.status, 200);
    assert.deepEqual(answer.json, { consumer: "nobody yet", stream: "cons-new", offset: 0, head: 20, lag: 20, lost: 0 });
    assert.deepEqual(Object.keys(answer.json), ["consumer", "stream", "offset", "head", "lag", "lost"]);
    assert.deepEqual((await call(gateway, "GET", at("cons-new", "/consumers"))).json, { stream: "cons-new", consumers: [] });
  });

  test("a saved offset only rises and never passes the head", async () => {
    await fill(gateway, "cons", 20);

    assert.deepEqual((await save("cons", 10)).json, { offset: 10, advanced: true });
    assert.deepEqual((await save("cons", 7)).json, { offset: 10, advanced: false });
    assert.deepEqual((await save("cons", 10)).json, { offset: 10, advanced: false });
    await Promise.all([save("cons", 12), save("cons", 11)]);
    assertProblem(await save("cons", 21), 422, "invalid-cursor");
    for (const bad of ["-1", "1.5", '"9"', "null", "1e1", "9007199254740992"]) {
      assertProblem(await save("cons", bad), 400, "invalid-cursor", bad);
    }
    const stored = await call(gateway, "GET", consumer("cons"));
    assert.deepEqual([stored.json.offset, stored.json.lag], [12, 8]);
    const next = await call(gateway, "GET", at("cons", "/events?consumer=c&limit=1"));
    assert.equal(next.json.events[0].sequence, 13);
  });

  test("a body that is no offset is refused", async () => {
    await fill(gateway, "cons-body", 3);
    for (const body of ["", "{}", "[]", "3", "{", '{"offset":1,"offset":2,}']) {
      const answer = await call(gateway, "PUT", consumer("cons-body"), { body });
      assert.equal(answer.status, 400, `${body}: ${answer.text}`);
    }
    assert.equal((await call(gateway, "GET", consumer("cons-body"))).json.offset, 0);
  });

  test("saving takes any content type", async () => {
    await fill(gateway, "cons-type", 5);
    let offset = 0;
    for (const type of ["application/json", "application/x-www-form-urlencoded", "text/plain", "application/merge-patch+json"]) {
      offset += 1;
      assert.deepEqual((await save("cons-type", offset, { "content-type": type })).json, { offset, advanced: true }, type);
    }
  });

  test("the list is by name, and a deleted one is forgotten", async () => {
    await fill(gateway, "cons-list", 3);
    for (const [name, offset] of [
      ["b", 2],
      ["a/b", 1],
      ["\u00e9", 3],
    ]) {
      await call(gateway, "PUT", consumer("cons-list", name), { body: `{"offset":${offset}}` });
    }

    const list = await call(gateway, "GET", at("cons-list", "/consumers"));
    const gone = await call(gateway, "DELETE", consumer("cons-list", "b"));
    const goneAgain = await call(gateway, "DELETE", consumer("cons-list", "b"));
    const after = await call(gateway, "GET", at("cons-list", "/consumers"));

    assert.deepEqual(
      list.json.consumers.map((one) => [one.consumer, one.offset]),
      [
        ["a/b", 1],
        ["b", 2],
        ["\u00e9", 3],
      ],
    );
    assert.deepEqual([gone.status, goneAgain.status], [204, 204]);
    assert.deepEqual(
      after.json.consumers.map((one) => one.consumer),
      ["a/b", "\u00e9"],
    );
    assert.equal((await call(gateway, "GET", consumer("cons-list", "b"))).json.offset, 0);
  });

  test("a stream that never existed has none", async () => {
    for (const [method, path, body] of [
      ["GET", at("cons-never", "/consumers")],
      ["GET", consumer("cons-never")],
      ["PUT", consumer("cons-never"), '{"offset":0}'],
      ["DELETE", consumer("cons-never")],
    ]) {
      assertProblem(await call(gateway, method, path, { body }), 404, "unknown-stream", `${method} ${path}`);
    }
  });

  test("with strict=false, a page after a trimmed offset shows the hole", async () => {
    await fill(gateway, "cons-trim", 10);
    await save("cons-trim", 2);
    await call(gateway, "DELETE", at("cons-trim", "/events?through=6"));

    const page = (await call(gateway, "GET", at("cons-trim", "/events?consumer=c&strict=false"))).json;

    assert.deepEqual([page.after, page.oldestAvailable, page.events[0].sequence], [2, 7, 7]);
  });
});
