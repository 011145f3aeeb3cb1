// engines: sqlite postgres
// builds: broad asan
//
// What can be the name of a stream, a consumer or a key, and that every door judges alike.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { durableArgs } from "../../support/durable.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, streamInfo } from "../../support/http.mjs";
import { publishAll } from "../../support/publish_methods.mjs";
import { exchangeRaw } from "../../support/raw.mjs";
import { requestsTo, sse } from "../../support/requests.mjs";
import { withSse } from "../../support/sse.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("names", () => {
  const gateway = sharedGateway();
  const { get, post, shake } = requestsTo(gateway);

  // Encoded as in a path; the name it is, or null where it is none.
  const names = [
    ["a%2Fb", "a/b"],
    ["a%252Fb", "a%2Fb"],
    ["a+b", "a+b"],
    ["a%20b", "a b"],
    ["100%25", "100%"],
    ["...", "..."],
    [".a", ".a"],
    ["%2e%2e%2e", "..."],
    ["a%3Fb%23c", "a?b#c"],
    ["a:b@c;d=e,f&g", "a:b@c;d=e,f&g"],
    ["caf%C3%A9", "caf\u00e9"],
    ["cafe%CC%81", "cafe\u0301"],
    ["Orders", "Orders"],
    ["orders", "orders"],
    ["a%E2%80%8B", "a\u200b"],
    ["%C3%85", "\u00c5"],
    ["%E2%84%AB", "\u212b"],
    ["%F0%9F%98%80", "\u{1f600}"],
    ["%EF%BF%BE", "\ufffe"],
    ["%20", " "],
    ["x".repeat(512), "x".repeat(512)],
    [".", null],
    ["..", null],
    ["%2e", null],
    ["%2E%2e", null],
    ["%00", null],
    ["a%00b", null],
    ["a%0Ab", null],
    ["a%1Fb", null],
    ["a%7Fb", null],
    ["a%C2%85b", null],
    ["%zz", null],
    ["%", null],
    ["%4", null],
    ["%C3%28", null],
    ["%C0%80", null],
    ["%ED%A0%80", null],
    ["%F4%90%80%80", null],
    ["%FF", null],
    ["x".repeat(513), null],
    [`${"%C3%A9".repeat(256)}x`, null],
  ];

  test("one decoding makes a name, or says why it is none", async () => {
    for (const [encoded, name] of names) {
      const answer = await call(gateway, "POST", `/streams/${encoded}/events`, { body: "{}" });

      if (name === null) {
        assert.equal(answer.status, 400, `${encoded}: ${answer.text}`);
        assertProblem(answer, 400, "invalid-name", encoded);
      } else {
        assert.equal(answer.status, 201, `${encoded}: ${answer.text}`);
        assert.equal(answer.json.stream, name, encoded);
        const page = await get(`/streams/${encoded}/events`);
        assert.equal(page.json.stream, name, encoded);
        assert.equal(page.json.events[0].streamId, name, encoded);
      }
    }
  });

  test("names that only look alike are different streams in every place", async () => {
    const alike = [
      ["caf\u00e9", "cafe\u0301"],
      ["Orders", "orders"],
      ["a\u200b", "a\u200c"],
      ["\u00c5", "\u212b"],
    ];
    for (const pair of alike) {
      for (const [i, name] of pair.entries()) {
        const head = (await call(gateway, "PUT", at(name))).json.head;
        await publish(gateway, name, { which: i });
        assert.equal((await streamInfo(gateway, name)).head, head + 1, JSON.stringify(name));
        const frame = await withWs(gateway, "", async (socket) => {
          socket.send({ stream: name, last: 1 });
          return socket.frame(name);
        });
        assert.deepEqual(frame.event.payload, { which: i });
        const bySse = await withSse(gateway, `/events?stream=${encodeURIComponent(name)}&last=1`, {}, (stream) => stream.message());
        assert.deepEqual(bySse.frame, frame);
        const list = await get(`/streams?prefix=${encodeURIComponent(name)}`);
        assert.equal(list.json.streams[0].stream, name);
      }
    }
  });

  test("no legal name maps to another stream", async () => {
    const listed = [];
    let query = "limit=10";
    for (;;) {
      const { json } = await get(`/streams?${query}`);
      listed.push(...json.streams.map((one) => one.stream));
      if (!json.next) break;
      query = `limit=10&after=${encodeURIComponent(json.next)}`;
    }

    const legal = new Set(names.map(([, name]) => name).filter((name) => name !== null));
    for (const name of legal) assert.equal(listed.filter((one) => one === name).length, 1, JSON.stringify(name));
    const byBytes = [...listed].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    assert.deepEqual(listed, byBytes);
  });

  test("bad names are refused by every door alike", async () => {
    for (const name of ["", ".", "..", "a\u0000b", "a\nb", "\u007f", "\u0085", "x".repeat(513), "\u00e9".repeat(257)]) {
      const encoded = encodeURIComponent(name);
      const row = JSON.stringify(name).slice(0, 40);
      assertProblem(await get(`/events?stream=${encoded}`, sse), 400, "invalid-name", row);
      assertProblem(await shake(`?stream=${encoded}`), 400, "invalid-name", row);
      if (name !== "") {
        assertProblem(await call(gateway, "PUT", `/streams/${encoded}`), 400, "invalid-name", row);
        assertProblem(await get(at("orders", `/consumers/${encoded}`)), 400, "invalid-name", row);
      }
      assertProblem(await get(at("orders", `/events?consumer=${encoded}`)), 400, "invalid-name", row);
      await withWs(gateway, "", async (socket) => {
        for (const message of [
          { stream: name },
          { "@type": "Publish", stream: name, payload: 1 },
          { "@type": "Unsubscribe", stream: name },
          { "@type": "SaveOffset", stream: "orders", consumer: name, offset: 0 },
        ]) {
          const answer = await socket.ask(message);
          assert.deepEqual([answer["@type"], answer.type], ["Error", "invalid-name"], `${row} ${JSON.stringify(answer)}`);
        }
      });
    }
  });

  test("bad keys are refused by every door alike", async () => {
    for (const key of ["", "a\u0000b", "a\nb", "\u0085", "x".repeat(513)]) {
      const encoded = encodeURIComponent(key);
      const row = JSON.stringify(key).slice(0, 40);
      assertProblem(await post("keyed", "1", {}, `?key=${encoded}`), 400, "invalid-name", row);
      assertProblem(await get(at("orders", `/events?key=${encoded}`)), 400, "invalid-name", row);
      assertProblem(await get(`/events?stream=orders&key=${encoded}`, sse), 400, "invalid-name", row);
      assertProblem(await shake(`?stream=orders&key=${encoded}`), 400, "invalid-name", row);
      const line = JSON.stringify({ payload: 1, key });
      const batch = await post("keyed", line, { "content-type": "application/x-ndjson; profile=envelope" });
      assertProblem(batch, 400, "invalid-name", row);
      await withWs(gateway, "", async (socket) => {
        for (const message of [
          { stream: "orders", key },
          { "@type": "Publish", stream: "keyed", payload: 1, key },
        ]) {
          const answer = await socket.ask(message);
          assert.deepEqual([answer["@type"], answer.type], ["Error", "invalid-name"], row);
        }
      });
    }
    assertProblem(await post("keyed", "1", { "streamld-key": "" }), 400, "invalid-name", "an empty header");
    assertProblem(await get(at("keyed")), 404, "unknown-stream", "nothing was published");
  });

  test("a key may be what a name may not, and comes back as it was", async () => {
    for (const key of [".", "..", "a/b", " ", "caf\u00e9", "\u{1f600}", "x".repeat(512)]) {
      await publish(gateway, "good-keys", 1, { query: `?key=${encodeURIComponent(key)}` });
      const page = await get(at("good-keys", `/events?key=${encodeURIComponent(key)}`));
      assert.deepEqual(
        page.json.events.map((event) => event.key),
        [key],
      );
    }
  });

  test("the header StreamLD-Key is raw UTF-8 and must agree with the query", async () => {
    const utf8 = Buffer.from("caf\u00e9").toString("latin1");
    const sequence = await publish(gateway, "header-key", 1, { headers: { "streamld-key": utf8 } });
    assert.equal((await get(at("header-key", `/events/${sequence}`))).json.key, "caf\u00e9");
    assert.equal((await post("header-key", "1", { "streamld-key": "same" }, "?key=same")).status, 201);
    assertProblem(await post("header-key", "1", { "streamld-key": "one" }, "?key=other"), 400, "invalid-parameter");
    assertProblem(await post("header-key", "1", { "streamld-key": "\xff\xfe" }), 400, "invalid-name");
  });

  test("a target that is too long is refused as such, a long one is served", async () => {
    assert.equal((await get(`${at("orders", "/events")}?_pad=${"x".repeat(8000)}`)).status, 200);
    for (const size of [70_000, 300_000]) {
      const answer = await exchangeRaw(gateway, `GET /streams/${"x".repeat(size)} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
      assert.ok([414, 431].includes(answer.status), `${answer.status}`);
    }
    const headers = await exchangeRaw(gateway, `GET /streams HTTP/1.1\r\nHost: localhost\r\nX-Pad: ${"x".repeat(70_000)}\r\n\r\n`);
    assert.equal(headers.status, 431);
  });
});

test("a name with a lone surrogate in a WebSocket message is an invalid name", async (t) => {
  const gateway = await startGateway(t, { args: durableArgs });
  await withWs(gateway, "", async (socket) => {
    for (const name of ["a\ud800", "\udc00b"]) {
      for (const message of [
        { "@type": "Publish", stream: name, payload: 1 },
        { "@type": "Publish", stream: "s", key: name, payload: 1 },
        { "@type": "SaveOffset", stream: "s", consumer: name, offset: 0 },
        { "@type": "Unsubscribe", stream: { "@id": name } },
        { match: name },
      ]) {
        assert.equal((await socket.ask(message)).type, "invalid-name", JSON.stringify(message));
      }
    }
  });
});

describe("every method of publishing", () => {
  const gateway = sharedGateway();
  const bytes = (text) => Buffer.from(text, "hex");
  const goodNames = ["a b", "a/b", "%2F", "...", "it's", 'a"b', "caf\u00e9", "\u{1f600}", "\ufffe", "\ufeffa", "\u200b", "x".repeat(512)];
  const badNames = ["", "a\n", "\u0000", "a\u0000b", "\u001f", "\u007f", "\u0085", "x".repeat(513), `${"\u00e9".repeat(256)}x`];
  const noText = ["ff", "61c3", "eda080", "c0af", "f4908080"].map(bytes);

  test("names", async () => {
    for (const stream of goodNames) {
      for (const { json } of await publishAll(gateway, { stream }, true)) assert.equal(json.streamId, stream);
    }
    for (const stream of [...badNames, ...noText]) await publishAll(gateway, { stream }, false);
    for (const stream of [".", ".."]) await publishAll(gateway, { stream }, false);
  });

  test("keys", async () => {
    for (const key of [...goodNames, ".", ".."]) {
      for (const { json } of await publishAll(gateway, { key }, true)) assert.equal(json.key, key);
    }
    for (const key of [...badNames, ...noText]) await publishAll(gateway, { key }, false);
  });
});
