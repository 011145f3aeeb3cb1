// engines: sqlite postgres
// builds: quick asan tsan
//
// DELETE /streams/{s}, and a stream that is made again. What readers are told is in lost_events.test.mjs.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, streamInfo } from "../../support/http.mjs";
import { deleteStream, ruleOf, saveOffset, setRule } from "../../support/retention.mjs";

describe("deleting a stream", () => {
  const gateway = sharedGateway();

  test("nothing of it is found afterwards", async () => {
    await fill(gateway, "gone", 3);

    await deleteStream(gateway, "gone");

    for (const rest of ["", "/events", "/events/1", "/consumers", "/activity", "/buckets"])
      assertProblem(await call(gateway, "GET", at("gone", rest)), 404, "unknown-stream", rest);
    assertProblem(await call(gateway, "DELETE", at("gone")), 404, "unknown-stream");
    assert.deepEqual((await call(gateway, "GET", "/streams?prefix=gone")).json.streams, []);
  });

  test("its end, keys, consumers and rule go with it, and its numbers go on", async () => {
    const headers = { "idempotency-key": "once" };
    await publish(gateway, "again", 1, { headers, query: "?close=true" });
    await saveOffset(gateway, "again", "c", 1);
    await setRule(gateway, "again", { count: 9 });
    const old = await streamInfo(gateway, "again");

    await deleteStream(gateway, "again");

    assert.equal(await publish(gateway, "again", 2, { headers: { ...headers, "if-none-match": "*" } }), 2);
    const { epoch, count, oldestAvailable, closed } = await streamInfo(gateway, "again");
    assert.notEqual(epoch, old.epoch);
    assert.deepEqual([count, oldestAvailable, closed], [1, 2, undefined]);
    assert.deepEqual((await call(gateway, "GET", at("again", "/consumers"))).json.consumers, []);
    assert.deepEqual(await ruleOf(gateway, "again"), { stream: "again" });
    assertProblem(await call(gateway, "GET", at("again", "/events/1")), 410, "event-gone");
  });

  test("a condition or a guard keeps it", async () => {
    await fill(gateway, "kept", 3);
    await saveOffset(gateway, "kept", "c", 2);
    const attempt = (query, tag) => call(gateway, "DELETE", at("kept", query), { headers: { "if-match": tag } });

    assert.equal(assertProblem(await attempt("", '"2"'), 412, "precondition-failed").head, 3);
    assertProblem(await attempt("?guard=consumers", "*"), 409, "consumers-behind");
    for (const slip of ["?guard=true", "?through=1", "?dry-run=true"]) assertProblem(await attempt(slip, "*"), 400, "invalid-parameter");
    await saveOffset(gateway, "kept", "c", 3);
    assert.equal((await attempt("?guard=consumers", '"3", "1"')).status, 204);
  });

  for (const events of [0, 3]) {
    test(`no cache takes the new stream for an empty one that had ${events} events`, async () => {
      const stream = `cached${events}`;
      await fill(gateway, stream, events, events);
      const { etag } = (await call(gateway, "PUT", at(stream))).headers;
      await deleteStream(gateway, stream);

      const made = await call(gateway, "PUT", at(stream), { headers: { "if-none-match": "*" } });

      assert.deepEqual([made.status, made.json.head, made.json.count], [201, events, 0]);
      assert.equal((await call(gateway, "GET", at(stream), { headers: { "if-none-match": etag } })).status, 200);
      assert.equal(await publish(gateway, stream, 1, { headers: { "if-match": made.headers.etag } }), events + 1);
    });
  }

  test("the command says first what would go, and minds consumers", async () => {
    await fill(gateway, "job", 3);
    await saveOffset(gateway, "job", "mailer", 1);
    const command = (...words) => runToEnd(["delete", "job", "--url", gateway.base, ...words]);

    assert.match((await command()).stdout, /with 3 events\nconsumer mailer has only processed events up to 1\n.*add --yes/);
    assert.match((await command("--yes")).stderr, /nothing was deleted/);
    assert.equal((await command("--yes", "--even-unhandled")).stdout, "job was deleted\n");
    assert.equal((await command("--yes")).code, 1);
  });
});
