// engines: sqlite
// builds: broad release
//
// Subscriptions and pages by pattern: one position stands for all streams.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { at, call, fill, publishBatch } from "../support/http.mjs";
import { until, within } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

const nameOf = ({ stream, sequence }) => `${stream} ${sequence}`;

/** Writes down events, gaps and ends in the order in which they are told. */
function follow(client, match, options = {}) {
  const told = [];
  const subscription = client.subscribeMatching(match, {
    onEvent: (event) => told.push(nameOf(event)),
    onGap: ({ stream, reason, deleted }) => told.push(stream ? `${stream} ${deleted ? "deleted" : reason}` : "restored"),
    onEnd: ({ stream, head }) => told.push(`${stream} ended at ${head}`),
    ...options,
  });
  const isLive = () => until(() => subscription.state === "live", `${match} is live`);
  return { told, subscription, isLive, heard: (words) => until(() => told.includes(words), words) };
}

for (const transport of transports) {
  describe(`a pattern, over ${transport},`, () => {
    const gateway = sharedGateway();

    it("has streams that appear later, beside subscriptions by name", async (t) => {
      await fill(gateway, "a.1", 1);
      const client = connect(t, gateway, { transport });
      const [all, named, starred] = [follow(client, "a.*"), record(client, "a.1"), record(client, "a.*")];
      await Promise.all([all.isLive(), named.isIn("live"), starred.isIn("live")]);

      for (const stream of ["a.1", "other", "a.2", "a.*"]) await client.publish(stream, 1);
      await Promise.all([...["a.1 2", "a.2 1", "a.* 1"].map(all.heard), named.reached(2), starred.reached(1)]);

      assert.deepEqual([all.told.length, named.numbers, starred.numbers], [3, [2], [1]]);
    });

    it("tells who was away what has ended, was trimmed and was deleted, and goes on", async (t) => {
      const admin = connect(t, gateway);
      for (const stream of ["b.closed", "b.trimmed", "b.gone"]) await fill(gateway, stream, 1);
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const reader = follow(client, "b.*");
      await reader.isLive();

      await away(async () => {
        await admin.publish("b.closed", 2, { close: true });
        await publishBatch(gateway, "b.trimmed", [2, 3]);
        await call(gateway, "DELETE", at("b.trimmed", "/events?through=2"));
        await admin.deleteStream("b.gone");
      });
      await reader.heard("b.gone deleted");
      await admin.publish("b.gone", 2);
      await reader.heard("b.gone 2");

      const of = (stream) => reader.told.filter((words) => words.startsWith(stream));
      assert.deepEqual(of("b.closed"), ["b.closed 2", "b.closed ended at 2"]);
      assert.deepEqual(of("b.trimmed"), ["b.trimmed trimmed", "b.trimmed 3"]);
      assert.deepEqual(of("b.gone"), ["b.gone deleted", "b.gone 2"]);
    });

    it("has the position of what a loop has taken, and tells an end in its turn", async (t) => {
      const client = connect(t, gateway, { transport });
      await fill(gateway, "c.1", 2);
      await client.closeStream("c.1");
      await fill(gateway, "c.2", 3);
      const first = follow(client, "c.*", { after: 0, onEvent: undefined });
      await first.isLive();

      for await (const event of first.subscription) if (first.told.push(nameOf(event)) === 4) break;
      const second = follow(client, "c.*", { after: first.subscription.position });
      await second.isLive();

      assert.deepEqual([...first.told, ...second.told], ["c.1 1", "c.1 2", "c.1 ended at 2", "c.2 1", "c.2 2", "c.2 3"]);
    });

    it("gives each of two readers its own events, also when one has left", async (t) => {
      await fill(gateway, "d.1", 1);
      const client = connect(t, gateway, { transport });
      const readers = [follow(client, "d.*"), follow(client, "d.*", { after: 0 })];
      for (const reader of readers) await reader.isLive();

      await client.publish("d.1", 2);
      for (const reader of readers) await reader.heard("d.1 2");
      readers[0].subscription.close();
      await client.publish("d.1", 3);
      await readers[1].heard("d.1 3");

      assert.deepEqual(readers[0].told, ["d.1 2"]);
      assert.deepEqual(readers[1].told, ["d.1 1", "d.1 2", "d.1 3"]);
    });

    it("stops at a gap where it is told to, and at what is no position", async (t) => {
      await fill(gateway, "e.1", 1);
      const client = connect(t, gateway, { transport });
      const { subscription, isLive } = follow(client, "e.*", { gap: "stop" });
      await isLive();
      const stopped = assert.rejects(within(subscription.closed, "the end"), ({ gap }) => gap.stream === "e.1" && gap.deleted);

      await client.deleteStream("e.1");

      await stopped;
      await assert.rejects(within(client.subscribeMatching("e.*", { after: "?" }).closed, "a refusal"), { code: "invalid-cursor" });
    });

    it("begins anew with a position of another store", async (t) => {
      const other = await startGateway(t);
      await fill(other, "f.1", 500);
      const { next: after } = await connect(t, other).readMatching("f.*", { limit: 500 });
      await fill(gateway, "f.1", 1);
      const client = connect(t, gateway, { transport });

      const reader = follow(client, "f.*", { after });
      await reader.isLive();

      assert.deepEqual(reader.told, ["restored", "f.1 1"]);
      await assert.rejects(client.readMatching("f.*", { after }), { name: "GapError" });
    });
  });
}

it("pages by pattern have each event, end and gap once", async (t) => {
  const gateway = await startGateway(t);
  const client = connect(t, gateway);
  await fill(gateway, "p.1", 1);
  let page = await client.readMatching("p.*");
  await fill(gateway, "p.2", 3);
  await client.closeStream("p.2");
  await client.deleteStream("p.1");

  const pages = [page];
  do {
    page = await client.readMatching("p.*", { after: page.next, limit: 2 });
  } while (pages.push(page) < 20 && !page.isCaughtUp);

  const all = (name) => pages.flatMap((one) => one[name]);
  assert.deepEqual(all("events").map(nameOf), ["p.1 1", "p.2 1", "p.2 2", "p.2 3"]);
  assert.deepEqual(all("ends"), [{ stream: "p.2", head: 3 }]);
  assert.deepEqual(
    all("gaps").map(({ stream, deleted }) => [stream, deleted]),
    [["p.1", true]],
  );
});
