// engines: sqlite postgres
// builds: broad asan
//
// How an SSE client learns of a gap, with and without the parameters `gap`, `safe` and `id`.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, call, fill, publish } from "../../support/http.mjs";
import { sse } from "../../support/requests.mjs";
import { renewEpochs } from "../../support/restore.mjs";
import { withSse } from "../../support/sse.mjs";
import { within } from "../../support/wait.mjs";

describe("gaps over SSE", () => {
  const gateway = sharedGateway({ args: ["--heartbeat", "1s"] });
  const firstId = (path) => withSse(gateway, path, {}, async (stream) => (await stream.message()).id);
  const gapAfter = (path, id) => withSse(gateway, path, { headers: { "last-event-id": id } }, async (stream) => (await stream.named("gap")).body);
  const untilEnd = (path, id) =>
    withSse(gateway, path, { headers: id ? { "last-event-id": id } : {} }, async (stream) => ({
      gap: await stream.named("gap"),
      ending: await within(stream.ended, "the end of the response"),
      text: stream.text,
    }));
  const refusalOf = async (path, id) => {
    const answer = await call(gateway, "GET", path, { headers: { ...sse, "last-event-id": id } });
    assert.equal(answer.status, 409, answer.text);
    return answer.json;
  };
  before(() => fill(gateway, "orders", 3, 1));

  test("IDs have the epoch by default, and safe=true selects gap=event unless `gap` overrides it", async () => {
    for (const [query, gapStatus, hasEpoch] of [
      ["", 409, true],
      ["&id=sequence", 409, false],
      ["&safe=false", 409, true],
      ["&safe=true", 200, true],
      ["&safe=true&format=payload", 200, true],
      ["&safe=true&gap=status", 409, true],
      ["&id=sequence&safe=true", 200, false],
      ["&safe=false&gap=event&id=epoch", 200, true],
    ]) {
      const gap = await call(gateway, "GET", `/streams/orders/events?after=0${query}`, { headers: sse });
      assert.equal(gap.status, gapStatus, query);
      assert.match(gap.text, /"reason":"trimmed"/, query);
      assert.match(await firstId(`/streams/orders/events?after=1${query}`), hasEpoch ? /^2\.[0-9a-f]{16}$/ : /^2$/, query);
    }
  });

  test("a reconnect after a restore gets status 409, or with safe=true a gap event", async () => {
    await fill(gateway, "restored", 1);
    const paths = ["/streams/restored/events?", "/events?stream=restored&", "/events?stream=restored&stream=other&"].map((path) => `${path}after=0`);
    const ids = await Promise.all(paths.map(firstId));

    await renewEpochs(gateway);

    for (const [i, path] of paths.entries()) {
      assert.equal((await refusalOf(path, ids[i])).reason, "epoch", path);
      assert.equal((await gapAfter(`${path}&safe=true`, ids[i])).reason, "epoch", path);
    }
  });

  test("a position has the epoch of a stream that was created after the subscription began", () =>
    withSse(gateway, "/streams/late/events?key=a", {}, async (stream) => {
      assert.equal((await stream.named("position")).id, "0");
      await publish(gateway, "late", 1, { query: "?key=b" });
      assert.match((await stream.named("position")).id, /^1\.[0-9a-f]{16}$/);
    }));

  test("a reconnect with the ID of a final gap event gets status 409 and that stream's gap", async () => {
    for (const path of ["/streams/orders/events?after=0&gap=event", "/events?stream=other&stream=orders&after=0&gap=event"]) {
      const { gap, ending } = await untilEnd(path);
      const { stream, reason, oldestAvailable } = await refusalOf(path, gap.id);
      assert.deepEqual([ending, stream, reason, oldestAvailable], ["end", "orders", "trimmed", 2], path);
    }
    const pattern = "/events?match=*&gap=event";
    const { gap } = await untilEnd(pattern, "0123456789abcdef-1");
    assert.deepEqual(await refusalOf(pattern, gap.id), { "@type": "GapSignal", match: "*", reason: "epoch" });
    const unknown = await call(gateway, "GET", "/streams/orders/events", { headers: { ...sse, "last-event-id": "gap.trimmed.1" } });
    assertProblem(unknown, 400, "invalid-cursor");
  });

  for (const [state, idOf] of Object.entries({
    "has caught up": (_, position) => position.id,
    "is within its history": (message) => message.id,
  }))
    test(`a pattern's subscriber that ${state} stops at a trim, unless it has gap=event`, async () => {
      const prefix = `${state.length}.`;
      const path = `/events?match=${prefix}*&after=0`;
      for (let n = 1; n <= 3; n++) await publish(gateway, `${prefix}a`, n);
      const id = await withSse(gateway, path, {}, async (stream) =>
        idOf(await stream.message(), await stream.inbox.take(({ data }) => data?.includes("caughtUp"), "the head")),
      );
      for (let n = 4; n <= 5; n++) await publish(gateway, `${prefix}a`, n);
      await call(gateway, "DELETE", `/streams/${prefix}a/events?through=${state === "has caught up" ? 4 : 3}`);

      for (const format of ["", "&format=payload"]) {
        const { gap, ending, text } = await untilEnd(path + format, id);
        assert.deepEqual([ending, gap.body.stream, gap.body.reason], ["end", `${prefix}a`, "trimmed"]);
        assert.ok(text.endsWith(`${gap.data}\n\n`) && !/ReplicationFrame|^data: \d/m.test(text), text);
        assert.equal((await refusalOf(path + format, gap.id)).reason, "trimmed");
      }
      await withSse(gateway, `${path}&gap=event`, { headers: { "last-event-id": id } }, async (stream) => {
        await stream.named("gap");
        assert.ok((await stream.message()).frame.event.sequence > 3);
      });
    });

  test("a pattern's new subscriber passes earlier trims, also after a reconnect, and deletions", async () => {
    await fill(gateway, "old.a", 1);
    await fill(gateway, "old.b", 3, 2);
    const path = "/events?match=old.*&after=0";
    const id = await withSse(gateway, path, {}, async (stream) => {
      const [first, second] = await stream.messages(2);
      assert.equal(second.frame.event.sequence, 3);
      return first.id;
    });
    await withSse(gateway, path, { headers: { "last-event-id": id } }, async (stream) => {
      assert.equal((await stream.message()).frame.event.sequence, 3);
      await call(gateway, "DELETE", "/streams/old.a");
      await publish(gateway, "old.c", 7);
      assert.equal((await stream.message()).frame.event.payload, 7);
    });
  });

  test("a pattern reports a position of another store as a gap event", async () => {
    assert.equal((await gapAfter("/events?match=*&safe=true", "0123456789abcdef-1")).reason, "epoch");
  });

  test("a connected subscriber with position=none still learns the epoch of a deleted stream", async () => {
    await fill(gateway, "deleted", 1);
    await withSse(gateway, "/streams/deleted/events?after=0&position=none", {}, async (stream) => {
      await stream.message();
      await call(gateway, "DELETE", "/streams/deleted");
      await within(stream.ended, "the end of the response");
      assert.match(stream.text, /id: 1\.[0-9a-f]{16}\n\n$/);
    });
  });

  test("invalid values and other transports are rejected", async () => {
    for (const [query, headers, detail] of [
      ["safe=1", sse, /`true` or `false`/],
      ["safe=true&gap=off", sse, /event or status/],
      ["safe=true&id=", sse, /epoch or sequence/],
      ["from=latest&id=sequence", sse, /cannot be combined/],
      ["safe=true", {}, /only to SSE/],
      ["safe=true", { accept: "application/x-ndjson" }, /only to SSE/],
    ]) {
      const answer = await call(gateway, "GET", `/streams/orders/events?${query}`, { headers });
      assert.match(assertProblem(answer, 400, "invalid-parameter", query).detail, detail);
    }
  });
});
