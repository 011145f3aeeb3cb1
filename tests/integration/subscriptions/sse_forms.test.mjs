// engines: sqlite postgres
// builds: broad asan
// load: light
//
// Event streams in the forms that libraries, pages and shells can read, and how their end is told from a cut.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EventSource } from "eventsource";
import { unhurriedDrain } from "../../support/drain.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, subscriptionCount, tokens } from "../../support/http.mjs";
import { httpVersion } from "../../support/protocol.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { exchangeRaw } from "../../support/raw.mjs";
import { letLook, renewEpochs } from "../../support/restore.mjs";
import { openSse, withoutEpochs, withSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";

describe("forms of event streams", () => {
  const gateway = sharedGateway({ args: ["--heartbeat", "1s"] });

  test("nothing on the way is to change them", async () => {
    await withSse(gateway, at("plain", "/events"), {}, async ({ headers }) => {
      assert.ok(tokens(headers["cache-control"]).includes("no-transform"));
      assert.equal(headers["transfer-encoding"], httpVersion === 1 ? "chunked" : undefined);
    });
  });

  test("position=id and position=none tell the place without an event", async () => {
    await fill(gateway, "places", 3);
    for (const [form, first] of [
      ["id", /^retry: \d+\nid: 3\.\w{16}\n\n$/],
      ["none", /^retry: \d+\nid: 3\.\w{16}\n$/],
    ]) {
      await withSse(gateway, at("places", `/events?position=${form}`), {}, async (stream) => {
        await until(() => withoutEpochs(stream.text).includes("id: 3\n"), "the place");
        assert.match(stream.text.replace(/^:\n/gm, ""), first, form);
      });
      await withSse(gateway, at("places", `/events?position=${form}&after=1`), {}, async (stream) => {
        assert.deepEqual(
          (await stream.messages(2)).map(({ id }) => withoutEpochs(id)),
          ["2", "3"],
        );
      });
    }
  });

  test("position=none gives a reader of whole blocks nothing but events, though a key hides some", async () => {
    await withSse(gateway, at("blocks", "/events?position=none&key=a"), {}, async (stream) => {
      await until(() => stream.text.includes("id: 0\n"), "the place");
      await publish(gateway, "blocks", 1, { query: "?key=b" });
      await until(() => withoutEpochs(stream.text).includes("id: 1\n"), "the place that has moved");
      await publish(gateway, "blocks", 2, { query: "?key=a" });
      await stream.message();
      assert.equal(stream.text.split("\n\n").length, 2, JSON.stringify(stream.text));
    });
  });

  test("format=payload gives payloads alone, and text as it is", async () => {
    await publish(gateway, "payloads", '{"a": 1}');
    await publish(gateway, "payloads", "<p>one</p>\n<p>two</p>", { headers: { "content-type": "text/html" } });
    await withSse(gateway, at("payloads", "/events?format=payload&after=0"), {}, async (stream) => {
      const events = [];
      while (events.length < 2) {
        const event = await stream.next();
        if (event.data !== undefined) events.push([event.event, withoutEpochs(event.id), event.data]);
      }
      assert.deepEqual(events, [
        [undefined, "1", '{"a": 1}'],
        [undefined, "2", "<p>one</p>\n<p>two</p>"],
      ]);
    });
    const lines = await call(gateway, "GET", at("payloads", "/events?format=payload&limit=1"), { headers: { accept: "application/x-ndjson" } });
    assert.equal(lines.text, '{"a": 1}\n');
  });

  test("a client of the plain form that is cut misses nothing", async (t) => {
    await fill(gateway, "plain-cut", 1);
    const proxy = await CutProxy.open(t, gateway);
    const source = new EventSource(`${proxy.base}${at("plain-cut", "/events?format=payload&after=0")}`);
    t.after(() => source.close());
    const seen = [];
    source.onmessage = ({ lastEventId }) => seen.push(withoutEpochs(lastEventId));
    await until(() => seen.length === 1, "the first event");

    proxy.cut();
    await publish(gateway, "plain-cut", { n: 2 });
    await until(() => seen.length > 1, "the missed event");

    assert.deepEqual(seen, ["1", "2"]);
  });

  test("heartbeat=event is a sign of life that pages can see", async () => {
    await withSse(gateway, at("beats", "/events?heartbeat=event"), {}, async (stream) => {
      assert.deepEqual((await stream.named("heartbeat")).body, { "@type": "Heartbeat" });
      await stream.named("heartbeat");
    });
  });

  test("other words are refused", async () => {
    for (const query of ["position=event", "heartbeat=comment", "format=csv"]) {
      assertProblem(
        await call(gateway, "GET", at("beats", `/events?${query}`), { headers: { accept: "text/event-stream" } }),
        400,
        "invalid-parameter",
        query,
      );
    }
    assertProblem(await call(gateway, "GET", at("beats", "/events?position=id")), 400, "invalid-parameter", "a page");
  });

  test("a reader of payloads is cut at a gap, and hears of it when it returns", async () => {
    await fill(gateway, "gap-cut", 3);
    const path = at("gap-cut", "/events?format=payload");
    const stream = await openSse(gateway, path);
    await until(() => withoutEpochs(stream.text).includes("id: 3\n"), "the place");

    await renewEpochs(gateway);
    await letLook(gateway);

    assert.equal(await within(stream.ended, "the cut"), "cut");
    assert.doesNotMatch(stream.text, /^(event|data):/m);
    const headers = { accept: "text/event-stream", "last-event-id": stream.parser.lastEventId };
    const answer = await call(gateway, "GET", path, { headers });
    assert.deepEqual([answer.status, answer.json.reason], [409, "epoch"]);
  });
});

describe("the end of an event stream", () => {
  test("one that is cut is an error for whoever reads it with fetch", async (t) => {
    const gateway = await startGateway(t);
    const answer = await fetch(`${gateway.base}${at("killed", "/events")}`, { headers: { accept: "text/event-stream" } });
    const reader = answer.body.getReader();
    await reader.read();

    await gateway.kill9();

    const readOn = async () => {
      while (!(await reader.read()).done);
    };
    await assert.rejects(within(readOn(), "the end"), /terminated|other side closed/);
  });

  test("one with a `disconnect` event ends whole, and over HTTP/1.0 without chunks", async (t) => {
    const gateway = await startGateway(t, { args: unhurriedDrain });
    await publish(gateway, "over", 1);
    const path = at("over", "/events?after=0&disconnect=event");
    const readings = ["1.0", "1.1"].map((version) =>
      exchangeRaw(gateway, `GET ${path} HTTP/${version}\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n`),
    );
    await until(async () => (await subscriptionCount(gateway, "over")) === 2, "both readers");

    gateway.signal("SIGTERM");

    for (const { text } of await Promise.all(readings))
      assert.match(text, /^retry: .*"payload":1}}\n\nretry: \d+\n\nevent: disconnect\n[^\n]+\n\n$/s);
    await within(gateway.exited, "the end of the gateway");
  });
});
