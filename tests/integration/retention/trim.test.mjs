// engines: sqlite postgres
// builds: broad asan
//
// Trimming removes the oldest events, and says whom it hits.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { describe, test } from "node:test";
import { program, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertDense, assertProblem, at, call, fill, publish, streamInfo, subscriptionCount } from "../../support/http.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { withSse } from "../../support/sse.mjs";
import { fillLong, stallRange } from "../../support/stalled_range.mjs";
import { until, within } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("trim", () => {
  const gateway = sharedGateway({ unixSocket: true });
  const trim = (stream, query) => call(gateway, "DELETE", at(stream, `/events?${query}`));

  test("it removes up to a number, moves only forward and never past the head", async () => {
    await fill(gateway, "trim", 10);

    assert.deepEqual((await trim("trim", "through=0")).json, { stream: "trim", removed: 0, oldestAvailable: 1, head: 10 });
    const first = await trim("trim", "through=4");
    assert.equal(first.status, 200);
    assert.deepEqual(first.json, { stream: "trim", removed: 4, oldestAvailable: 5, head: 10 });
    assert.deepEqual((await trim("trim", "through=2")).json, { stream: "trim", removed: 0, oldestAvailable: 5, head: 10 });
    assert.deepEqual((await trim("trim", "through=900")).json, { stream: "trim", removed: 6, head: 10 });
    const info = await streamInfo(gateway, "trim");
    assert.deepEqual([info.head, info.count, info.oldestAvailable], [10, 0, undefined]);
    assert.equal(await publish(gateway, "trim", {}), 11);
    assert.equal((await streamInfo(gateway, "trim")).oldestAvailable, 11);
  });

  test("it needs a number, and a stream", async () => {
    await fill(gateway, "trim-args", 1);

    assertProblem(await trim("trim-args", ""), 400, "invalid-parameter");
    assertProblem(await trim("trim-args", "through=x"), 400, "invalid-cursor");
    assertProblem(await trim("trim-args", "through="), 400, "invalid-cursor");
    assertProblem(await trim("trim-args", "through=1&dry-run=yes"), 400, "invalid-parameter");
    assertProblem(await trim("trim-args", "through=1&guard=all"), 400, "invalid-parameter");
    assertProblem(await trim("trim-never", "through=1"), 404, "unknown-stream");
    assert.equal((await streamInfo(gateway, "trim-args")).count, 1);
  });

  test("a dry run says what would go and whom it would hit, and removes nothing", async () => {
    await fill(gateway, "dry", 10);
    for (const [name, offset] of [
      ["behind", 2],
      ["level", 5],
      ["ahead", 8],
    ]) {
      await call(gateway, "PUT", at("dry", `/consumers/${name}`), { body: `{"offset":${offset}}` });
    }
    await withSse(gateway, at("dry", "/events"), {}, async (stream) => {
      await stream.named("position");
      await withWs(gateway, "?stream=dry&after=0", async (socket) => {
        await socket.frames("dry", 10);

        const answer = await trim("dry", "through=5&dry-run=true");

        assert.equal(answer.status, 200);
        assert.deepEqual(answer.json, {
          stream: "dry",
          removed: 5,
          oldestAvailable: 6,
          head: 10,
          consumers: [{ consumer: "behind", offset: 2 }],
          subscriptions: 2,
        });
      });
    });
    assert.equal((await streamInfo(gateway, "dry")).count, 10);
    await until(async () => (await subscriptionCount(gateway, "dry")) === 0, "both subscriptions are gone");
  });

  test("a guarded trim is refused while a consumer is behind", async () => {
    await fill(gateway, "guard", 10);
    await call(gateway, "PUT", at("guard", "/consumers/slow"), { body: '{"offset":4}' });

    const refused = await trim("guard", "through=5&guard=consumers");
    const allowed = await trim("guard", "through=4&guard=consumers");

    assertProblem(refused, 409, "consumers-behind");
    assert.equal(allowed.json.removed, 4);
    assert.equal((await trim("guard", "through=6")).json.removed, 2, "unguarded it goes through");
  });

  test("a range is cut where events are gone before it comes to them", async (t) => {
    await fillLong(gateway, "range");
    const readOn = await stallRange(t, gateway, "range");

    assert.equal((await trim("range", "through=399")).status, 200);

    assert.equal(await readOn(), "cut");
  });

  test("the command `read` prints what was there, names what is gone, and fails", async (t) => {
    await fillLong(gateway, "command");
    const reading = spawn(program, ["read", "command", "--json", "--url", `unix:${gateway.socketPath}`], { stdio: ["ignore", "pipe", "pipe"] });
    t.after(() => reading.kill("SIGKILL"));
    const closed = once(reading, "close");
    let stderr = "";
    reading.stderr.on("data", (text) => (stderr += text));
    await within(once(reading.stdout, "readable"), "the first event");

    await trim("command", "through=399");
    const numbers = [];
    for await (const line of createInterface({ input: reading.stdout })) numbers.push(JSON.parse(line).sequence);

    assert.deepEqual(await within(closed, "its end"), [1, null]);
    assertDense(numbers, 1, numbers.length);
    assert.match(stderr, new RegExp(`events ${numbers.length + 1} to 399 were deleted before they could be read`));
  });
});

test("a start that another gateway trimmed is a 409 here, too", async (t) => {
  const first = await startGateway(t, { args: ["--shards", "1"] });
  const second = await startGateway(t, { store: first.store });
  await fill(first, "shared", 2000);
  // A reader keeps what the first gateway knows of the stream in its memory.
  const keeper = await RawConnection.open(first.port);
  keeper.write(`GET /events?stream=shared&after=1999 HTTP/1.1\r\nHost: 127.0.0.1:${first.port}\r\n\r\n`);
  await keeper.takeThrough("id: 2000.", "the newest event");
  assert.equal((await call(second, "DELETE", at("shared", "/events?through=1500"))).status, 200);

  const answer = await call(first, "GET", at("shared", "/events?after=10"), {
    headers: { accept: "text/event-stream" },
    fresh: true,
  });

  assert.equal(answer.status, 409);
  assert.equal(answer.json.reason, "trimmed");
  keeper.destroy();
});
