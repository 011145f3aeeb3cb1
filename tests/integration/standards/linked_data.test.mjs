// engines: sqlite
// builds: quick asan
//
// StreamLD as its specification has it: what a linked-data client may write, and what it makes of the answers.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish } from "../../support/http.mjs";
import { withSse } from "../../support/sse.mjs";
import { withWs } from "../../support/websocket.mjs";
import { expand, namespace, strays } from "./support/linked_data.mjs";

const linkedData = { "content-type": "application/ld+json" };
const asLinkedData = { headers: { accept: "application/ld+json" } };

// What JSON-LD 1.1 takes, and what it makes an error of. `http://shop.test/total` is 7 in each of the first.
const shop = { "@vocab": "http://shop.test/" };
const sound = [
  { "@context": shop, total: 7 },
  { "@context": [null, shop, { "@language": "id", "@base": null }], total: 7 },
  { "http://shop.test/total": 7 },
  { "@context": { t: "s:total", s: "http://shop.test/" }, t: 7 },
  { "@context": { ...shop, total: { "@id": "total" } }, total: 7 },
  { "@context": { "@version": 1.1, ...shop, type: "@type", id: "@id" }, type: "Order", id: "urn:1", total: 7 },
  { "@context": { ...shop, raw: { "@type": "@json" } }, total: 7, raw: { "@context": 5, "@id": 6 } },
  { "@context": { ...shop, raw: null }, total: 7, raw: { "@context": 5 } },
  { "@context": { s: "http://shop.test/" }, "s:total": 7, note: { "@context": 5 } },
  { "@context": { ...shop, title: { "@container": "@language" }, id: "@id" }, total: 7, title: { id: ["satu", "dua"], en: "one" } },
  { "@context": { ...shop, Order: { "@context": { id: null } }, id: "@id" }, "@type": "Order", total: 7, id: 5 },
  { "@context": { ...shop, lines: { "@container": ["@graph", "@index"] } }, total: 7, lines: { a: { n: 1 } } },
  { "@context": { ...shop, of: { "@reverse": "lines" }, "@type": { "@container": "@set" } }, total: 7, of: { "@id": "urn:2" } },
  { "@context": shop, total: { "@value": 7 }, at: { "@value": { "@id": 5 }, "@type": "@json" } },
  { "@context": shop, total: 7, steps: { "@list": [1, [2]] }, "@included": [{ "@id": "urn:3", n: 1 }], "@unknown": 5 },
];
const faulty = [
  { "@context": 5, total: 8 },
  { "@context": [shop, true], total: 8 },
  { "@context": "shop.jsonld", total: 8 },
  { "@context": { ...shop, total: 5 }, total: 8 },
  { "@context": { total: "total" }, total: 8 },
  { "@context": { total: {} }, total: 8 },
  { "@context": { a: "b", b: "a" }, total: 8 },
  { "@context": { "@vocab": 5 }, total: 8 },
  { "@context": { "@version": "1.1" }, total: 8 },
  { "@context": { ...shop, "@id": "urn:x" }, total: 8 },
  { "@context": { ...shop, total: { "@id": "urn:t", "@container": "@bag" } }, total: 8 },
  { "@context": { ...shop, total: { "@id": "urn:t", "@unit": "EUR" } }, total: 8 },
  { "@context": { ...shop, total: { "@id": "urn:t", "@type": 5 } }, total: 8 },
  { "@context": shop, lines: [{ "@context": 5 }] },
  { "@context": shop, "@id": 5 },
  { "@context": { ...shop, id: "@id" }, id: 5 },
  { "@context": shop, "@type": [5] },
  { "@context": shop, total: { "@value": [8] } },
  { "@context": shop, total: { "@value": 8, unit: "EUR" } },
  { "@context": shop, "@reverse": 5 },
];

describe("linked data", () => {
  const gateway = sharedGateway();

  test("a client of StreamLD subscribes in each way that JSON-LD allows", async () => {
    await publish(gateway, "orders", { n: 7 });
    const stream = { "@id": `${gateway.base}/streams/orders` };
    const messages = [
      { "@type": "streamld:SubscriptionRequest", stream, after: 0 },
      { "@type": `${namespace}SubscriptionRequest`, stream, after: 0 },
      { "@context": `${gateway.base}/streamld/context.jsonld`, "@type": ["SubscriptionRequest"], stream: stream["@id"], after: 0 },
      { "@context": { s: namespace }, "@type": "s:SubscriptionRequest", "s:stream": stream, "s:after": { "@value": 0 } },
    ];
    messages.push(await expand(gateway, messages[2]));
    for (const protocols of [[], ["streamld.ld+json"]]) {
      for (const message of messages) {
        const answer = (socket) => {
          socket.send(message);
          return socket.next();
        };
        const frame = await withWs(gateway, "", answer, { protocols });
        assert.deepEqual([frame["@type"], frame.cursor], ["ReplicationFrame", 1], JSON.stringify(message));
      }
    }
  });

  test("every message over WebSocket is in the namespace", async () => {
    await fill(gateway, "told", 3, 1);
    await withWs(
      gateway,
      "",
      async (socket) => {
        socket.send({ "@type": "streamld:SubscriptionRequest", stream: "told", after: 1, key: "none", ref: 1 });
        const messages = [await socket.typed("Subscribed"), await socket.typed("CaughtUp")];
        socket.send({ stream: "told", after: 1 });
        messages.push(await socket.typed("ReplicationFrame"));
        for (const message of [
          { "@type": "streamld:Publish", stream: "told", payload: 1, key: "k", idempotencyKey: "once" },
          { "@type": "streamld:Publish", stream: "told", payload: 1, key: "k", idempotencyKey: "once" },
          { "@type": "streamld:SaveOffset", stream: "told", consumer: "c", offset: 1 },
          { "@type": "streamld:Authenticate", token: "an open gateway takes any" },
          { "@type": "streamld:Unsubscribe", stream: "told" },
          { stream: "told", after: 0 },
          { "@type": "Mistake" },
        ]) {
          messages.push(await socket.ask(message));
        }

        const types = messages.map((message) => message["@type"]);
        assert.deepEqual(types.slice(3), ["Published", "Published", "OffsetSaved", "Authenticated", "Unsubscribed", "GapSignal", "Error"]);
        for (const message of messages) assert.deepEqual(await strays(gateway, message), [], JSON.stringify(message));
      },
      { protocols: ["streamld.ld+json"] },
    );
  });

  test("so are event streams, pages and single events", async () => {
    await publish(gateway, "read", { n: 1 }, { query: "?key=k&snapshot=true" });
    await publish(gateway, "read", "text", { headers: { "content-type": "text/plain" } });
    const messages = [];
    for (const path of [at("read", "/events?after=0&format=ld+json"), "/events?stream=read&stream=other&after=0&format=ld+json"]) {
      await withSse(gateway, path, {}, async (events) => {
        messages.push((await events.named("position")).body, ...(await events.messages(2)).map(({ frame }) => frame));
      });
    }
    messages.push((await call(gateway, "GET", at("read", "/events"), asLinkedData)).json);
    messages.push((await call(gateway, "GET", at("read", "/events/1"), asLinkedData)).json);
    messages.push((await call(gateway, "GET", at("read", "/events?epoch=0123456789abcdef"), asLinkedData)).json);

    assert.equal(messages.at(-1)["@type"], "GapSignal");
    for (const message of messages) assert.deepEqual(await strays(gateway, message), [], JSON.stringify(message));
  });

  test("a payload that cannot be expanded leaves the page around it readable", async () => {
    for (const payload of [...sound, ...faulty]) await publish(gateway, "mixed", payload, { headers: linkedData });

    const page = await call(gateway, "GET", at("mixed", "/events"), asLinkedData);
    const [expanded] = await expand(gateway, page.json);

    const payloads = page.json.events.map((event) => event.payload);
    assert.deepEqual(payloads.slice(0, sound.length), sound, "what is sound stands as it is");
    assert.deepEqual(
      payloads.slice(sound.length),
      faulty.map((payload) => ({ "@type": "@json", "@value": payload })),
    );
    const events = expanded[`${namespace}events`][0]["@list"];
    assert.equal(events.length, payloads.length);
    for (const [i, event] of events.slice(0, sound.length).entries()) {
      const [total] = event[`${namespace}payload`][0]["http://shop.test/total"];
      assert.equal(total["@value"], 7, JSON.stringify(sound[i]));
    }
    const plain = await call(gateway, "GET", at("mixed", "/events"));
    assert.deepEqual(
      plain.json.events.map((event) => event.payload),
      [...sound, ...faulty],
    );
  });

  test("what is kept apart is what a processor refuses", async () => {
    for (const payload of sound) await assert.doesNotReject(expand(gateway, payload), JSON.stringify(payload));
    for (const payload of faulty) await assert.rejects(expand(gateway, payload), JSON.stringify(payload));
  });

  test("the format is asked for as people write it, and the next page has it, too", async () => {
    await fill(gateway, "paged", 2);
    for (const format of ["ld+json", "ld%2Bjson", "application/ld+json", "application%2Fld%2Bjson"]) {
      const page = await call(gateway, "GET", at("paged", `/events?limit=1&format=${format}`));
      assert.match(page.headers["content-type"] ?? "", /^application\/ld\+json\b/, `${format}: ${page.text}`);
      const next = await call(gateway, "GET", page.link("next"));
      assert.equal(next.json["@type"], "EventPage", page.link("next"));
    }
  });
});
