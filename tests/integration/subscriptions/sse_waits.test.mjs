// engines: sqlite postgres
// builds: broad asan
// load: light
//
// Event streams in silence, across cuts and across a restart. Heartbeats and a client's return take wall time, so they run side by side.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EventSource } from "eventsource";
import { unhurriedDrain } from "../../support/drain.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertDense, at, fill, publish } from "../../support/http.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { scaled } from "../../support/scale.mjs";
import { openSse, withoutEpochs, withSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";

describe("event streams over time", { concurrency: true }, () => {
  describe("server-sent events in silence", () => {
    const gateway = sharedGateway({ args: ["--heartbeat", "1s"] });

    test("a comment without a blank line comes with each heartbeat", async () => {
      await withSse(gateway, at("beat", "/events"), {}, async (stream) => {
        await stream.named("position");
        await until(() => stream.comments >= 2, "two heartbeats");
        const rest = stream.text.slice(stream.text.indexOf("\n\n") + 2);
        assert.match(rest, /^(:[^\n]*\n)+$/, JSON.stringify(rest));
        await publish(gateway, "beat", { n: 1 });
        assert.equal((await stream.message()).frame.cursor, 1, "a comment before it does no harm");
      });
    });

    test("the position moves with a heartbeat where a key hides the events", async () => {
      await withSse(gateway, at("rare", "/events?key=rare"), {}, async (stream) => {
        assert.equal((await stream.named("position")).id, "0");
        for (let n = 1; n <= 3; n += 1) await publish(gateway, "rare", { n }, { query: "?key=common" });
        let position;
        do position = await stream.named("position");
        while (withoutEpochs(position.id) !== "3");
        assert.deepEqual(position.body, { "@type": "Position", cursor: 3 });
        const comments = stream.comments;
        await until(() => stream.comments >= comments + 2, "two more heartbeats");
        assert.deepEqual(stream.inbox.peek(), [], "a position that has not moved is not told again");
        await publish(gateway, "rare", { n: 4 }, { query: "?key=rare" });
        assert.equal(withoutEpochs((await stream.message()).id), "4");
      });
    });

    test("a reader of a rare key that comes back resumes from the position it was told", async (t) => {
      const proxy = await CutProxy.open(t, gateway);
      const source = new EventSource(`${proxy.base}${at("rare-native", "/events?key=rare")}`);
      t.after(() => source.close());
      const positions = [];
      const seen = [];
      source.addEventListener("position", (event) => positions.push(withoutEpochs(event.lastEventId)));
      source.onmessage = (event) => seen.push(withoutEpochs(event.lastEventId));
      await until(() => positions.length >= 1, "the first position");
      for (let n = 1; n <= 3; n += 1) await publish(gateway, "rare-native", { n }, { query: "?key=common" });
      await until(() => positions.includes("3"), "the moved position");
      const before = positions.length;

      proxy.cut();
      await publish(gateway, "rare-native", { n: 4 }, { query: "?key=rare" });
      await until(() => seen.length === 1, "the event that was published meanwhile");

      assert.deepEqual(seen, ["4"]);
      assert.equal(positions[before], "3", "it came back at its place");
    });
  });

  describe("EventSource over a network that cuts", () => {
    const gateway = sharedGateway();

    test("a client cut before its first event comes back to its place", async (t) => {
      await fill(gateway, "cut-first", 5);
      const proxy = await CutProxy.open(t, gateway);
      const source = new EventSource(`${proxy.base}${at("cut-first", "/events")}`);
      t.after(() => source.close());
      const seen = [];
      let positions = 0;
      source.addEventListener("position", () => (positions += 1));
      source.onmessage = (event) => seen.push(JSON.parse(event.data).cursor);
      await until(() => positions === 1, "the position");

      proxy.cut();
      await publish(gateway, "cut-first", { n: 6 });
      await until(() => seen.length > 0, "the event that was missed");

      assert.deepEqual(seen, [6], "the missed one once, and nothing older");
    });

    test("many cuts lose nothing and repeat nothing, over one stream and over several", async (t) => {
      const proxy = await CutProxy.open(t, gateway);
      const names = ["cuts-a", "cuts-b"];
      const urls = {
        single: `${proxy.base}${at("cuts-a", "/events?after=0")}`,
        several: `${proxy.base}/events?stream=cuts-a&stream=cuts-b&after=0`,
        bare: `${proxy.base}/events?stream=cuts-a&stream=cuts-b&after=0&id=sequence`,
      };
      const seen = {};
      for (const [name, url] of Object.entries(urls)) {
        seen[name] = { "cuts-a": [], "cuts-b": [] };
        const source = new EventSource(url);
        t.after(() => source.close());
        source.onmessage = (event) => {
          const frame = JSON.parse(event.data);
          seen[name][frame.event.streamId].push(frame.cursor);
        };
      }
      const rounds = scaled(6, 3);
      let head = 0;
      for (let round = 0; round < rounds; round += 1) {
        const connections = proxy.accepted;
        for (let i = 0; i < 20; i += 1) {
          head += 1;
          await Promise.all(names.map((name) => publish(gateway, name, { n: head })));
          if (i === 10) proxy.cut();
        }
        await until(() => proxy.accepted >= connections + 3 || round === 0, "they come back");
      }
      await until(
        () => seen.single["cuts-a"].at(-1) === head && names.every((name) => seen.several[name].at(-1) === head && seen.bare[name].at(-1) === head),
        "all have read to the end",
      );

      assertDense(seen.single["cuts-a"], 1, head, "single");
      for (const name of names) {
        assertDense(seen.several[name], 1, head, `several ${name}`);
        assertDense(seen.bare[name], 1, head, `bare ${name}`);
      }
      assert.deepEqual(seen.single["cuts-b"], []);
    });
  });

  describe("event streams of a gateway that drains", () => {
    test("they are aborted, and a client comes back to the next gateway without loss", async (t) => {
      const gateway = await startGateway(t, { args: unhurriedDrain });
      const { port } = gateway;
      await fill(gateway, "drained", 2);
      const stream = await openSse(gateway, at("drained", "/events?after=0"));
      await stream.messages(2);
      const source = new EventSource(`${gateway.base}${at("drained", "/events?after=0")}`);
      t.after(() => source.close());
      const seen = [];
      source.onmessage = (event) => seen.push(JSON.parse(event.data).cursor);
      await until(() => seen.length === 2, "both events");

      gateway.signal("SIGTERM");
      assert.equal(await within(stream.ended, "the end of the event stream"), "cut");
      assert.equal((await within(gateway.exited, "the end of the gateway")).code, 0);
      await gateway.start("--listen", `127.0.0.1:${port}`);
      await publish(gateway, "drained", { n: 3 });

      await until(() => seen.length >= 3, "the event after the restart");
      assert.deepEqual(seen, [1, 2, 3]);
    });
  });
});
