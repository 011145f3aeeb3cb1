// engines: sqlite postgres
// builds: broad asan tsan
//
// What readers hear once their store was put back to an earlier state: its numbers are given a second time, so every
// stream has a new epoch, and nobody goes on behind his old place as if nothing were missing.

import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { EventSource } from "eventsource";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, publishBatch, streamInfo } from "../../support/http.mjs";
import { connectReaders, keepCopy, letLook, renewEpochs } from "../../support/restore.mjs";
import { fillLong, stallRange } from "../../support/stalled_range.mjs";
import { until } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

/** What each way to read answers to whoever had event 10 of that epoch: the reasons of their gaps. */
async function returnWith(gateway, stream, epoch) {
  const place = `after=10&epoch=${epoch}`;
  const reasons = [];
  for (const [accept, query, id] of [
    ["text/event-stream", place],
    ["text/event-stream", "id=epoch", `10.${epoch}`],
    ["application/json", place],
    ["application/json", `${place}&wait=1`],
    ["application/x-ndjson", place],
  ]) {
    const headers = id ? { accept, "last-event-id": id } : { accept };
    const answer = await call(gateway, "GET", at(stream, `/events?${query}`), { headers });
    assert.equal(answer.status, 409, `${accept} ${query}`);
    reasons.push(answer.json.reason);
  }
  const socket = await WsClient.open(gateway, `?stream=${stream}&${place}`);
  reasons.push((await socket.next()).reason);
  socket.terminate();
  return reasons;
}

describe("readers of a store that was put back", () => {
  const gateway = sharedGateway({ unixSocket: true });

  test("twenty readers on each transport hear of an older copy below their gateway, and get none of its events", async (t) => {
    await fill(gateway, "put-back", 5);
    const putBack = await keepCopy(gateway);
    await publishBatch(gateway, "put-back", [6, 7, 8, 9, 10]);
    const readers = await connectReaders(t, gateway, "put-back", 20);
    await letLook(gateway);

    await putBack();

    const heard = await Promise.all(readers.map(({ next }) => next));
    const { epoch } = await streamInfo(gateway, "put-back");
    const gap = { "@type": "GapSignal", stream: "put-back", oldestAvailable: 1, head: 5, epoch, reason: "epoch" };
    for (const signal of heard) assert.deepEqual(signal, gap);
  });

  test("twenty on each transport hear of a backup that is restored below a running gateway", async (t) => {
    const running = await startGateway(t, { engine: "sqlite" });
    const copy = join(running.dir, "copy.db");
    await fill(running, "s", 5);
    assert.equal((await runToEnd(["backup", running.store, copy])).code, 0);
    await publishBatch(running, "s", [6, 7, 8, 9, 10]);
    const readers = await connectReaders(t, running, "s", 20);

    assert.equal((await runToEnd(["restore", running.store, copy])).code, 0);
    await publishBatch(running, "s", [6, 7, 8, 9, 10, 11, 12]);

    const heard = await Promise.all(readers.map(({ next }) => next));
    assert.deepEqual(
      heard.map((signal) => signal.reason),
      Array(80).fill("epoch"),
    );
  });

  test("one that returns with its epoch is told, whatever it reads by", async () => {
    await fill(gateway, "returned", 10);
    const { epoch } = await streamInfo(gateway, "returned");
    await renewEpochs(gateway);
    await publish(gateway, "returned", "11");

    assert.deepEqual(await returnWith(gateway, "returned", epoch), Array(6).fill("epoch"));
  });

  test("twenty of each return to a gateway that was stopped for a restore, and are told", async (t) => {
    const stopped = await startGateway(t);
    await fill(stopped, "stopped", 5);
    const putBack = await keepCopy(stopped);
    await publishBatch(stopped, "stopped", [6, 7, 8, 9, 10]);
    const { epoch } = await streamInfo(stopped, "stopped");
    await stopped.stop();

    await putBack();
    const { code, stderr } = await runToEnd(["restore", stopped.store]);
    assert.equal(code, 0, stderr);
    await stopped.start();
    await publishBatch(stopped, "stopped", [6, 7, 8, 9, 10, 11, 12]);

    const heard = await Promise.all(Array.from({ length: 20 }, () => returnWith(stopped, "stopped", epoch)));
    assert.deepEqual(heard.flat(), Array(120).fill("epoch"));
  });

  test("whoever goes from page to page is told at the next one", async () => {
    await fill(gateway, "paged", 10);
    const first = await call(gateway, "GET", at("paged", "/events?limit=4"));
    assert.equal((await call(gateway, "GET", first.link("next"))).json.events.length, 4);

    await renewEpochs(gateway);

    const next = await call(gateway, "GET", first.link("next"));
    assert.deepEqual([next.status, next.json.reason], [409, "epoch"]);
  });

  test("a browser that comes back by itself is not served from another log", async (t) => {
    await fill(gateway, "browser", 10);
    const { epoch } = await streamInfo(gateway, "browser");
    const source = new EventSource(`${gateway.base}${at("browser", "/events?after=9")}`);
    t.after(() => source.close());
    const seen = [];
    source.onmessage = ({ lastEventId }) => seen.push(lastEventId);
    await until(() => seen.length === 1, "event 10");

    await renewEpochs(gateway);
    await publish(gateway, "browser", "11");

    await until(() => source.readyState === EventSource.CLOSED, "its end");
    assert.deepEqual(seen, [`10.${epoch}`]);
  });

  test("a range that is being read is cut", async (t) => {
    await fillLong(gateway, "range");
    const readOn = await stallRange(t, gateway, "range");

    await renewEpochs(gateway);
    await publish(gateway, "range", "401");

    assert.equal(await readOn(), "cut");
  });
});
