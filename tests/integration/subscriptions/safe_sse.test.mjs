// engines: sqlite postgres
// builds: broad asan
//
// The SSE parameter safe=true.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, call, fill } from "../../support/http.mjs";
import { sse } from "../../support/requests.mjs";
import { renewEpochs } from "../../support/restore.mjs";
import { withSse } from "../../support/sse.mjs";
import { within } from "../../support/wait.mjs";

describe("safe=true", () => {
  const gateway = sharedGateway();
  const firstId = (path) => withSse(gateway, path, {}, async (stream) => (await stream.message()).id);
  const gapAfter = (path, id) => withSse(gateway, path, { headers: { "last-event-id": id } }, async (stream) => (await stream.named("gap")).body);
  before(() => fill(gateway, "orders", 3, 1));

  test("it selects gap=event and id=epoch, unless an explicit parameter overrides it", async () => {
    for (const [query, gapStatus, hasEpoch] of [
      ["", 409, false],
      ["&safe=false", 409, false],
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

  test("a reconnect after a restore receives a gap event", async () => {
    await fill(gateway, "restored", 1);
    const paths = ["/streams/restored/events?", "/events?stream=restored&", "/events?stream=restored&stream=other&"].map(
      (path) => `${path}after=0&safe=true`,
    );
    const ids = await Promise.all(paths.map(firstId));

    await renewEpochs(gateway);

    for (const [i, path] of paths.entries()) assert.equal((await gapAfter(path, ids[i])).reason, "epoch", path);
  });

  test("a pattern reports a position of another store as a gap event", async () => {
    assert.equal((await gapAfter("/events?match=*&safe=true", "0123456789abcdef-1")).reason, "epoch");
  });

  test("without it, a connected subscriber with position=none still learns the epoch of a deleted stream", async () => {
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
