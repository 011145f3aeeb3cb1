// engines: sqlite postgres
// builds: quick asan
//
// CloudEvents in and out, sent and judged by the official SDK.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { CloudEvent, emitterFor, HTTP, httpTransport, Mode } from "cloudevents";
import { EventSource } from "eventsource";
import { Description } from "../../support/description.mjs";
import { durableArgs, json } from "../../support/durable.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, readAll, streamInfo, tokens } from "../../support/http.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { requestsTo } from "../../support/requests.mjs";
import { renewEpochs } from "../../support/restore.mjs";
import { withSse } from "../../support/sse.mjs";
import { Inbox, until } from "../../support/wait.mjs";

const structured = { "content-type": "application/cloudevents+json" };
const batched = { "content-type": "application/cloudevents-batch+json" };
const binary = { "ce-specversion": "1.0", "ce-id": "1", "ce-source": "/shop", "ce-type": "paid" };
const strictly = "?cloudevents=true";
const origin = "http://127.0.0.1:5173";

const order = (id, more) => ({ specversion: "1.0", id, source: "/shop", type: "paid", ...more });
const idsOf = (events) => events.map(({ id }) => id);

/** What the SDK makes of a message, if it finds that valid. */
function received({ headers, text }) {
  const result = HTTP.toEvent({ headers, body: text });
  for (const event of [result].flat()) assert.ok(event.validate());
  return result;
}

describe("CloudEvents", () => {
  const gateway = sharedGateway({ args: ["--allow-origin", origin, "--durable-streams", "/ds", "--max-batch", "5", "--max-payload", "2048"] });
  const get = (path, headers) => call(gateway, "GET", path, { headers });
  const getBatch = (path) => get(path, { accept: batched["content-type"] });
  const getBinary = (stream, n) => get(at(stream, `/events/${n}?format=cloudevents-binary`), { origin });
  const read = async (stream) => received(await getBatch(at(stream, "/events")));
  const post = (stream, query, headers, value) => call(gateway, "POST", at(stream, `/events${query}`), { headers, body: JSON.stringify(value) });

  for (const mode of [Mode.STRUCTURED, Mode.BINARY]) {
    test(`what the SDK emits in ${mode} mode comes back in every mode`, async () => {
      const sent = new CloudEvent(order("7", { subject: "order 7", region: "eu", datacontenttype: "application/json", data: { sum: 5 } }));
      await emitterFor(httpTransport(`http://127.0.0.1:${gateway.port}${at(mode, "/events")}`), { mode })(sent);

      const one = at(mode, "/events/1");
      const answers = [get(one, { accept: structured["content-type"] }), getBinary(mode, 1), getBatch(one), getBatch(at(mode, "/events"))];
      for (const answer of await Promise.all(answers)) {
        assert.deepEqual([received(answer)].flat()[0].toJSON(), { ...sent.toJSON(), streamldstream: mode, streamldsequence: "1" });
        assert.ok(tokens(answer.headers.vary).includes("accept"));
      }
      assert.deepEqual((await get(one)).json.payload, mode === Mode.BINARY ? sent.data : JSON.parse(sent.toString()));
    });
  }

  test("ce- headers change nothing for ordinary readers, and the data comes back as it was", async () => {
    const bodies = [
      ["application/json; charset=utf-8", '{"n": 1.0,"data":12345678901234567890}'],
      ["application/ld+json", '{"@id":"urn:a"}'],
      ["text/plain", '{"a":1}'],
      ["text/csv", "a,é\r\n"],
      ["image/png", Buffer.from([0, 255, 125, 10])],
    ];
    for (const [i, [type, body]] of bodies.entries()) {
      const stream = `same${i}`;
      await publish(gateway, stream, body, { headers: { "content-type": type, ...binary, "ce-partitionkey": "k" } });
      await publish(gateway, stream, body, { headers: { "content-type": type } });

      const [first, second] = (await readAll(gateway, stream)).map(({ line }) => line.replace(/"(sequence|createdAt|createdAtMs)":\d+/g, ""));
      assert.equal(first, second);
      const { headers, bytes } = await getBinary(stream, 1);
      assert.deepEqual([headers["content-type"], headers["ce-type"], bytes], [type, "paid", Buffer.from(body)]);
    }
    const durable = await get("/ds/same3?offset=-1");
    assert.deepEqual([durable.headers["content-type"], durable.text], ["text/csv", "a,é\r\na,é\r\n"]);
    assertProblem(await post("same1", "", { ...binary, "content-type": "application/ld+json" }, [1]), 400, "invalid-payload");
  });

  test("a publish that is repeated with other attributes is stored once", async () => {
    for (const headers of [{}, binary, { ...binary, "ce-id": "2" }]) {
      assert.equal(await publish(gateway, "once", 1, { headers: { ...headers, "idempotency-key": "a" } }), 1);
    }
  });

  test("headers are decoded and encoded, and an event needs no data", async () => {
    for (const [header, value, encoded] of [
      ["%e2%82%ac%20+%2541", "€ +%41", "%E2%82%AC +%2541"],
      ['" a\\"b"', ' a"b', "%20a%22b"],
      ["100%", "100%", "100%25"],
      ["é", "é", "%C3%A9"],
    ]) {
      const n = await publish(gateway, "values", "", { headers: { ...binary, "CE-Subject": header, "ce-source": "/a%20b" } });
      const { subject, source, data } = (await read("values")).at(-1);
      assert.deepEqual([subject, source, data], [value, "/a%20b", undefined]);
      const { headers, text } = await getBinary("values", n);
      assert.deepEqual([headers["ce-subject"], text], [encoded, ""]);
    }
    assertProblem(await post("values", strictly, { ...binary, "ce-subject": "%C0%A0" }, 1), 400, "invalid-payload");
  });

  test("pages of other origins may send and read attributes, and no data runs as a page", async () => {
    const asked = { origin, "access-control-request-method": "POST", "access-control-request-headers": "ce-region" };
    const allowed = await call(gateway, "OPTIONS", at("html", "/events"), { headers: asked });
    assert.ok(tokens(allowed.headers["access-control-allow-headers"]).includes("ce-region"));
    await publish(gateway, "html", "<p>", { headers: { ...binary, "ce-region": "eu", "content-type": "text/html" } });
    const { headers } = await getBinary("html", 1);
    assert.ok(tokens(headers["access-control-expose-headers"]).includes("ce-region"));
    assert.match(headers["content-security-policy"], /^sandbox/);
  });

  test("a batch has one number, or with cloudevents=true a number and a key for each event", async () => {
    const list = [
      order("a", { partitionkey: "k", time: null }),
      order("b", { source: "http://[::1]/x", data_base64: "AP8=", streamldsequence: "9" }),
    ];
    const saved = `\uFEFF${JSON.stringify(list, null, 2).replaceAll("\n", "\r\n")}`;
    assert.equal(await publish(gateway, "lists", saved, { headers: batched }), 1);
    await publish(gateway, "lists", saved, { headers: batched, query: `${strictly}&key=rest` });

    const stored = (await readAll(gateway, "lists")).map(({ key, payload }) => ({ key, payload }));
    assert.deepEqual(stored, [
      { key: undefined, payload: list },
      { key: "k", payload: list[0] },
      { key: "rest", payload: list[1] },
    ]);
    assert.equal((await read("lists")).map((event) => event.id + event.streamldsequence).join(), "a1,b1,a2,b3");
    assert.deepEqual(idsOf(await readAll(gateway, "lists", { query: "format=cloudevents" })), ["a", "b", "a", "b"]);
    assert.deepEqual(received(await get(at("lists", "/events/1?format=cloudevents"))).data, list);
  });

  test("such a batch has the limits of batches, and is stored whole or not at all", async () => {
    const send = (list) => post("limits", strictly, batched, list);
    assert.match(assertProblem(await send([order("a"), 5]), 400, "invalid-payload").detail, /^event 2 /);
    assertProblem(await send(order("a")), 400, "invalid-payload");
    assertProblem(await send([order("a", { partitionkey: "" })]), 400, "invalid-name");
    assertProblem(await send(Array(6).fill(order("a"))), 413, "payload-too-large");
    assertProblem(await send([order("a".repeat(2048))]), 413, "payload-too-large");
    assert.deepEqual((await send(Array(5).fill(order("a".repeat(1000))))).json, { stream: "limits", first: 1, last: 5 });
  });

  test("what breaks a rule is an ordinary event, or with cloudevents=true refused", async () => {
    const faults = {
      id: undefined,
      specversion: "0.3",
      type: "",
      source: "my shop",
      time: "2026-01-31",
      dataschema: "/a",
      Big: "a",
      part: 0.5,
      data_base64: "?",
    };
    for (const [name, value] of Object.entries(faults)) {
      const broken = order("a", { [name]: value });
      assert.ok(assertProblem(await post("broken", strictly, structured, broken), 400, "invalid-payload").detail.includes(`\`${name}\``), name);
      await publish(gateway, "broken", broken, { headers: structured });
      assert.equal(JSON.stringify((await read("broken")).at(-1).data), JSON.stringify(broken));
    }
    for (const [headers, value] of [
      [{ "ce-specversion": "1.0" }, 1],
      [batched, []],
      [batched, [order("a"), 5]],
    ]) {
      assertProblem(await post("broken", strictly, headers, value), 400, "invalid-payload");
      await publish(gateway, "broken", value, { headers });
      assert.deepEqual((await read("broken")).at(-1).data, value);
    }
  });

  test("ordinary events get their attributes from the log", async () => {
    await publish(gateway, "a b", "[1,\n2]", { query: "?key=k&snapshot=true" });
    await publish(gateway, "a b", "é\n", { headers: { "content-type": "text/plain" } });
    await publish(gateway, "a b", Buffer.from([0, 255]), { headers: { "content-type": "image/png" } });
    await publish(gateway, "a b", "", { query: "?key=k&tombstone=true" });

    const [json, text, bytes, tombstone] = await read("a b");
    assert.deepEqual(JSON.parse(json.toString()), {
      specversion: "1.0",
      id: `1.${(await streamInfo(gateway, "a b")).epoch}`,
      source: "/streams/a%20b",
      type: "streamld.event",
      time: new Date((await readAll(gateway, "a b"))[0].createdAtMs).toISOString(),
      sequence: "0000000000000001",
      subject: "k",
      partitionkey: "k",
      streamldstream: "a b",
      streamldsequence: "1",
      streamldsnapshot: true,
      datacontenttype: "application/json",
      data: [1, 2],
    });
    assert.deepEqual([text.data, bytes.data_base64, tombstone.type, tombstone.data], ["é\n", "AP8=", "streamld.tombstone", undefined]);
  });

  test("links lead through pages, and not past a gap", async () => {
    await fill(gateway, "paged", 5);
    const first = await get(at("paged", "/events?limit=3&format=cloudevents"));
    const second = await get(first.link("next"));
    assert.equal(
      [first, second]
        .flatMap(received)
        .map(({ data }) => data.n)
        .join(),
      "1,2,3,4,5",
    );
    assert.deepEqual([second.link("next"), second.headers["streamld-next"]], [undefined, "5"]);
    new Description((await get("/openapi.json")).json).assertDescribes("GET", "/streams/{stream}/events", first);

    await call(gateway, "DELETE", at("paged", "/events?through=4"));
    const gap = await get(first.link("next"));
    assert.deepEqual([gap.status, gap.json.oldestAvailable], [409, 5]);
  });

  test("links lead a long-poll from before the first event to the end", async () => {
    const empty = await getBatch(at("polled", "/events?wait=0"));
    assert.deepEqual(received(empty), []);
    assert.match(empty.link("next"), /wait=0/);
    const waiting = getBatch(empty.link("next").replace("wait=0", "wait=60"));
    await publish(gateway, "polled", order("a"), { headers: structured, query: "?close=true" });
    const last = await waiting;
    assert.deepEqual([idsOf(received(last)), last.headers["streamld-closed"], last.link("next")], [["a"], "true", undefined]);
  });

  test("a pattern's batch has gaps and ends among its events", async () => {
    const start = await getBatch("/events?match=told.*&wait=0");
    await fill(gateway, "told.a", 2, 1);
    await post("told.a", "?close=true");
    const events = await until(async () => {
      const all = received(await getBatch(start.link("next")));
      return all.length === 3 && all[0].type === "streamld.gap" && all;
    }, "a gap, an event and an end");
    assert.deepEqual([events[0].data.oldestAvailable, events[1].data, events[2].type], [2, { n: 2 }, "streamld.end"]);
  });

  test("an event stream's id moves only with the last event of a batch, and a gap is told", async () => {
    await publish(gateway, "ids", [order("a"), order("b")], { headers: batched });
    for (const streams of ["stream=ids", "stream=ids&stream=other", "match=ids*"]) {
      await withSse(gateway, `/events?${streams}&after=0&format=cloudevents`, {}, async (stream) => {
        await stream.messages(2);
        assert.match(stream.text, /\n\ndata: .*"id":"a".*\n\nid: .+\ndata: .*"id":"b"/);
      });
    }
    await withSse(gateway, at("ids", "/events?format=cloudevents"), {}, async (stream) => {
      await call(gateway, "DELETE", at("ids"));
      assert.equal((await stream.named("gap")).body.reason, "epoch");
    });
  });

  test("eventsource and the SDK read a live stream and a pattern across a broken connection", async (t) => {
    const proxy = await CutProxy.open(t, gateway);
    const inboxes = ["/streams/live.a/events?", "/events?match=live.*&"].map((path) => {
      const inbox = new Inbox();
      const source = new EventSource(`http://127.0.0.1:${proxy.port}${path}format=cloudevents`);
      t.after(() => source.close());
      source.addEventListener("position", () => inbox.push("begun"), { once: true });
      source.addEventListener("end", () => inbox.push("ended"));
      source.onmessage = ({ data }) => inbox.push(received({ headers: structured, text: data }).data.n);
      return inbox;
    });
    const expect = async (...items) => {
      for (const inbox of inboxes) for (const item of items) assert.equal(await inbox.next(), item);
    };

    await expect("begun");
    await publish(gateway, "live.a", { n: 1 }, { headers: binary });
    await publish(gateway, "live.a", JSON.stringify(order("b", { data: { n: 2 } }), null, 2), { headers: structured });
    await expect(1, 2);
    proxy.cut();
    await publish(gateway, "live.a", { n: 3 });
    await expect(3);
    await publish(gateway, "live.a", { n: 4 }, { query: "?close=true" });
    await expect(4, "ended");
  });
});

test("a converted event has the same id live and later, and another after a restore", async (t) => {
  const gateway = await startGateway(t);
  const storedId = async () => (await call(gateway, "GET", at("s", "/events/1?format=cloudevents"))).json.id;
  await withSse(gateway, at("s", "/events?format=cloudevents"), {}, async (stream) => {
    await publish(gateway, "s", 1);
    assert.equal((await stream.message()).frame.id, await storedId());
  });
  const before = await storedId();
  await renewEpochs(gateway);
  assert.notEqual(await storedId(), before);
});

test("cloudevents=true refuses a ce- header that would be lost", async (t) => {
  const gateway = await startGateway(t, { args: durableArgs });
  const { post } = requestsTo(gateway);
  const event = { ...json, "ce-specversion": "1.0", "ce-id": "1", "ce-source": "/shop", "ce-type": "order" };
  const send = (name, value) => post("attributes", "{}", { ...event, [name]: value }, "?cloudevents=true");
  for (const name of ["ce-tenant-id", "ce-data", "ce-data_base64", "ce-datacontenttype"]) {
    assert.ok(assertProblem(await send(name, "text/xml"), 400, "invalid-payload", name).detail.includes(name));
  }
  assert.equal((await send("ce-datacontenttype", "application/json; charset=utf-8")).json.sequence, 1);
});
