// engines: sqlite postgres
// builds: broad asan
//
// format=raw: messages arrive as they were published, and only a complete stream ends its response normally.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as } from "../../support/credentials.mjs";
import { beginDrain, holdDrain, unhurriedDrain } from "../../support/drain.mjs";
import { program, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, streamInfo } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { overHttp } from "../../support/protocol.mjs";
import { openSse, SseParser } from "../../support/sse.mjs";
import { openUpload, reachesHead } from "../../support/upload.mjs";
import { until } from "../../support/wait.mjs";

const sse = { "content-type": "text/event-stream" };
const raw = (stream, query = "") => at(stream, `/events?format=raw${query}`);

/** The name and data of every block, including blocks without data. */
function messagesOf(text) {
  const messages = [];
  new SseParser(({ event, data }) => messages.push([event, data])).feed(Buffer.from(text));
  return messages;
}

const openOverBoth = (gateway, path, options) => Promise.all([1, 2].map((version) => openSse(overHttp(version, gateway), path, options)));
const endings = (readers) => Promise.all(readers.map((reader) => reader.ended));

describe("format=raw", { concurrency: true }, () => {
  const gateway = sharedGateway({ args: ["--heartbeat", "1s", "--abandon-timeout", "1s"] });
  const get = (path, headers) => call(gateway, "GET", path, { headers });
  const close = (stream) => call(gateway, "POST", at(stream, "/events?close=true"));
  const read = async (stream, query) => messagesOf((await get(raw(stream, query))).text);

  const publishers = {
    request: async (stream, body) => (await call(gateway, "POST", at(stream, "/events?close=true"), { headers: sse, body })).status === 201,
    command: async (stream, input) => (await run(program, ["publish", stream, "--url", gateway.base, "--sse", "--close"], { input })).code === 0,
  };
  for (const [name, pipe] of Object.entries(publishers)) {
    test(`returns the names and data that a ${name} has published`, async () => {
      const texts = ["[DONE]", "quoted", "", " ", "  7", ' "a"', "a\n\nid: 9\n", "\\ud83d é😀", "a\t \t"];
      const json = ['"quoted"', '""', '"\\u00e9\\n"', "1.50", "12345678901234567890", "null", '{\n  "a": 1\n}', ' {"a":1} ', "\n[]\n", "{}\t \t"];
      const names = ["error", "end", "gap", "key:a", " spaced "];
      const body = [
        ...[...texts, ...json].map((data) => `data: ${data.replaceAll("\n", "\ndata: ")}\n\n`),
        ...names.map((event) => `event: ${event}\ndata: 1\n\n`),
      ].join("");
      assert.ok(await pipe(name, `\ufeff${body.replaceAll("\n", "\r\n")}`));
      assert.deepEqual(await read(name), messagesOf(body));

      const payloads = (await get(at(name, "/events?format=payload"), { accept: "application/x-ndjson" })).text.split("\n");
      assert.deepEqual(
        payloads.splice(0, texts.length).map((line) => JSON.parse(line)),
        texts,
      );
      assert.deepEqual(
        payloads.slice(0, json.length),
        json.map((text) => text.replaceAll("\n", " ")),
      );
    });

    test(`a ${name} can omit the last blank line, but no other part of a message`, async () => {
      for (const [index, end] of ["\n", "\r\n", "\r", "\n: ping\n", "\n\n: ping"].entries()) {
        assert.ok(await pipe(`${name}.${index}`, `event: last\ndata: [DONE]${end}`));
        assert.deepEqual(await read(`${name}.${index}`), [["last", "[DONE]"]]);
      }
      for (const [index, end] of ["data: 2", "da", "event: a\n", 'data: {"a":\n'].entries()) {
        assert.ok(!(await pipe(`${name}.cut.${index}`, `data: 1\n\n${end}`)), end);
        assert.equal((await streamInfo(gateway, `${name}.cut.${index}`)).head, 1);
      }
    });
  }

  test("sends other payloads as text that cannot add a field", async () => {
    const text = "a\r\rid: 9\r\nevent: b\n\nretry: 1";
    const lines = text.replace(/\r\n?/g, "\n");
    const payloads = [
      ["application/json", `${JSON.stringify(text)}\n`, lines],
      ["text/html", text, lines],
      ["text/plain", '"a"', '"a"'],
      ["application/json", '"\\ude00\\ud83d\\ude00\\ud83d"', "\ufffd😀\ufffd"],
      ["application/json", '{"a":1}\n', '{"a":1}'],
      ["application/octet-stream", "\n", '{"@type":"xsd:base64Binary","@value":"Cg=="}'],
    ];
    for (const [type, body] of payloads) await publish(gateway, "types", body, { headers: { "content-type": type } });
    await close("types");
    assert.deepEqual(
      await read("types"),
      payloads.map(([, , data]) => [undefined, data]),
    );
  });

  test("sends a removal and a tombstone as empty data, and nothing else but comments", async () => {
    const reader = await openSse(gateway, raw("rows", "&from=latest&where=/a=1"));
    for (const [key, body, data] of [
      ["x", '{"a":1}', '{"a":1}'],
      ["x", '{"a":2}', ""],
      ["y", '{"a":1}', '{"a":1}'],
      ["y", "", ""],
    ]) {
      await call(gateway, "POST", at("rows", `/events?key=${key}&tombstone=${!body}`), { body });
      const message = await reader.next();
      assert.deepEqual([message.event, message.data], [key, data]);
    }
    await publish(gateway, "rows", { a: 3 });
    await until(() => reader.comments > 0, "a heartbeat");
    await close("rows");
    assert.equal(await reader.ended, "end");
    assert.equal(messagesOf(reader.text).length, 4);
  });

  test("resumes, and stops EventSource at the end of a complete stream", async () => {
    await fill(gateway, "complete", 2);
    const readers = await openOverBoth(gateway, raw("complete"));
    await close("complete");
    assert.deepEqual(await endings(readers), ["end", "end"]);
    const [first, last] = await readers[0].messages(2);
    assert.equal(first.id, `1.${(await streamInfo(gateway, "complete")).epoch}`);
    const rest = await get(raw("complete"), { "last-event-id": first.id, accept: "application/json" });
    assert.deepEqual(messagesOf(rest.text), [[undefined, last.data]]);
    assert.deepEqual(await read("complete", "&where=/n=2"), [[undefined, last.data]]);
    assert.equal((await get(raw("complete"), { "last-event-id": last.id })).status, 204);
    assert.equal((await get(raw("complete", "&where=/n=1"), { "last-event-id": first.id })).status, 204);
    assert.equal((await openSse(gateway, raw("complete", "&after=2"))).status, 204);
    assert.equal((await get(raw("complete", "&after=2"))).status, 200);
  });

  test("aborts at the end of an abandoned stream, and rejects a read that starts there", async () => {
    const live = await openOverBoth(gateway, raw("abandoned"));
    const upload = openUpload(gateway, "abandoned", { query: "&close=true", headers: sse });
    upload.write("event: a\ndata: 1\n\ndata: 2\n\n");
    await reachesHead(gateway, "abandoned", 2);
    upload.end("data: cut");
    assert.deepEqual(await endings(live), ["cut", "cut"]);
    const late = await openOverBoth(gateway, raw("abandoned"));
    assert.deepEqual(await endings(late), ["cut", "cut"]);
    for (const reader of [...live, ...late]) assert.equal(messagesOf(reader.text).length, 2);
    for (const query of ["&after=2", "&lastEventId=2", "&lastEventId=1&key=a", "&key=other"]) {
      const answer = await get(raw("abandoned", query));
      assertProblem(answer, 409, "stream-closed", query);
      assert.equal(answer.json.head, 2);
    }
  });

  test("aborts at a gap, and rejects the reconnect", async () => {
    await fill(gateway, "deleted", 1);
    const readers = await openOverBoth(gateway, raw("deleted"));
    const [{ id }] = await Promise.all(readers.map((reader) => reader.next()));
    await call(gateway, "DELETE", at("deleted"));
    assert.deepEqual(await endings(readers), ["cut", "cut"]);
    assert.equal(messagesOf(readers[0].text).length, 1);
    assert.equal((await get(raw("deleted"), { "last-event-id": id })).status, 409);
    await fill(gateway, "trimmed", 2, 1);
    assert.equal((await get(raw("trimmed"))).status, 409);
  });

  test("aborts at a revocation and a shutdown, and reports a temporary failure with its status", async (t) => {
    const own = await startClosedGateway(t, { reader: { subscribe: ["*"] } }, unhurriedDrain);
    const revoked = await openOverBoth(own, raw("s"), { headers: as("reader") });
    const drained = await openOverBoth(own, raw("s"), { headers: own.headers });
    own.revoke("reader");
    assert.deepEqual(await endings(revoked), ["cut", "cut"]);
    await own.stop();
    assert.deepEqual(await endings(drained), ["cut", "cut"]);

    const draining = await startGateway(t, { args: unhurriedDrain });
    const release = await holdDrain(t, draining);
    await beginDrain(draining);
    assert.equal((await openSse(overHttp(1, draining), raw("s"))).status, 503);
    release();
    await draining.exited;
  });

  test("rejects parameters that contradict the format", async () => {
    const queries = ["safe=true", "gap=event", "heartbeat=event", "disconnect=event", "position=id", "id=sequence", "limit=1", "wait=1"];
    for (const path of [...queries.map((query) => raw("s", `&${query}`)), "/events?format=raw&match=*", "/events?format=raw&stream=a&stream=b"]) {
      const answer = await get(path);
      assertProblem(answer, 400, "invalid-parameter", path);
      assert.match(answer.json.detail, /format=raw/);
    }
  });
});
