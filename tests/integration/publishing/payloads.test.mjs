// engines: sqlite postgres
// builds: broad asan
//
// What is JSON comes back byte for byte; what is not is refused by every door.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { durableArgs } from "../../support/durable.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, payloadText, publish, readAll, streamInfo } from "../../support/http.mjs";
import { publishAll } from "../../support/publish_methods.mjs";
import { requestsTo } from "../../support/requests.mjs";
import { withSse } from "../../support/sse.mjs";
import { withWs } from "../../support/websocket.mjs";

const nested = (depth, open = "[", close = "]", inside = "") => open.repeat(depth) + inside + close.repeat(depth);

describe("payloads", () => {
  const gateway = sharedGateway();
  const { get, post } = requestsTo(gateway);

  const valid = [
    '{"n":9007199254740993,"m":123456789012345678901234567890,"e":1e400,"z":-0.0,"f":0.1000000000000000055,"t":1.0}',
    "0",
    "-0",
    "1E+2",
    "true",
    "false",
    "null",
    '""',
    "[]",
    "{}",
    '{"a":1,"a":2}',
    '{"b":1,"a":{"d":1,"c":2}}',
    ' { "a" :\t1 } ',
    '{"a":1,\r\n"b":2,\r"c":3}',
    "\n[\n1\n,\r\n2]\n",
    '"\\u000d\\u000a\\u2028\\u2029\\u0000\\u001f"',
    '"\u2028\u2029\u0085\u007f"',
    '"\\ud800"',
    '"\\udc00\\ud800"',
    '"\\ud83d\\ude00 \u{1f600}"',
    '"\\/\\b\\f\\n\\r\\t\\"\\\\"',
    '{"__proto__":{"x":1},"constructor":2}',
    '{"":0}',
    '{"@context":"urn:x","@id":"urn:y"}',
    '{"data":"id: 7\\nevent: forged\\n\\ndata: x"}',
    '"</script><!--"',
    nested(64),
    nested(64, '{"a":', "}", "1"),
    `[${nested(63, "[", "]")},${nested(63, '{"":', "}", "0")}]`,
    `"${"x".repeat(70_000)}"`,
    `[${"0,".repeat(20_000)}0]`,
    "\t1\r",
  ];
  const invalid = [
    "NaN",
    "Infinity",
    "-Infinity",
    "01",
    "-01",
    ".5",
    "1.",
    "+1",
    "0x1",
    "1e",
    "1e+",
    "--1",
    "tru",
    "True",
    "nul",
    "'a'",
    '"a',
    '"\\x41"',
    '"\\u12"',
    '"\\ud83d\\u12"',
    '"a\nb"',
    '"a\u0001b"',
    '"a\tb"',
    "{a:1}",
    '{"a"}',
    '{"a":}',
    '{"a":1,}',
    '{,"a":1}',
    "{1:2}",
    "[1,]",
    "[,1]",
    "[1 2]",
    "[1}",
    "{}{}",
    "{} x",
    "1 2",
    "// c\n1",
    "/* c */1",
    " ",
    "\n",
    "\u00a01",
    "\u000c1",
    "1\u0000",
    "\u0000",
    nested(65),
    nested(65, '{"a":', "}", "1"),
    nested(500),
    nested(1200),
    nested(100_000),
    "[".repeat(1200),
    "[".repeat(1_000_000),
    '{"a":'.repeat(200_000),
  ].map((text) => Buffer.from(text));
  for (const bytes of ["22c32822", "22ff22", "22c08022", "22eda08022", "22f490808022", "22c3", "7b22c3223a317d", "2280 22"]) {
    invalid.push(Buffer.from(bytes.replace(" ", ""), "hex"));
  }
  const onOneLine = (text) => text.replace(/[\r\n]/g, " ");

  test("what is JSON comes back byte for byte over REST, NDJSON, SSE and WebSocket", async () => {
    for (const body of valid) await publish(gateway, "corpus", body);

    const lines = await readAll(gateway, "corpus");
    const page = await get(at("corpus", "/events"));
    const frames = [];
    await withWs(
      gateway,
      "?stream=corpus&after=0",
      async (socket) => {
        while (frames.length < valid.length) frames.push(await socket.frame("corpus"));
      },
      { keepText: true },
    );
    const events = await withSse(gateway, at("corpus", "/events?after=0"), {}, (stream) => stream.messages(valid.length));

    for (const [i, body] of valid.entries()) {
      const row = body.slice(0, 60);
      const single = (await get(at("corpus", `/events/${i + 1}`))).text;
      assert.equal(onOneLine(payloadText(single)), onOneLine(body), `REST: ${row}`);
      assert.equal(payloadText(lines[i].line), onOneLine(body), `NDJSON: ${row}`);
      assert.equal(payloadText(frames[i].text), onOneLine(body), `WebSocket: ${row}`);
      assert.equal(events[i].data, frames[i].text, `SSE is the same text: ${row}`);
      assert.equal(events[i].id, `${i + 1}.${page.json.epoch}`);
      assert.ok(page.text.includes(onOneLine(body)) || page.text.includes(body), `page: ${row}`);
    }
    assert.equal(page.json.events.length, valid.length);
  });

  test("what is JSON comes back byte for byte when it came over WebSocket or in a batch", async () => {
    await withWs(gateway, "", async (socket) => {
      for (const [i, body] of valid.entries()) {
        socket.send(`{"@type":"Publish","stream":"corpus-ws","payload":${body},"ref":${i}}`);
        const answer = await socket.next();
        assert.deepEqual([answer["@type"], answer.ref], ["Published", i], `${body.slice(0, 60)}: ${JSON.stringify(answer)}`);
      }
    });
    const singleLines = valid.filter((body) => !body.includes("\n"));
    const batch = await post("corpus-batch", singleLines.join("\n"), { "content-type": "application/x-ndjson" });
    assert.equal(batch.status, 201, batch.text);
    const enveloped = singleLines.map((body) => `{"payload":${body}}`).join("\n");
    const envelopes = await post("corpus-env", enveloped, { "content-type": "application/x-ndjson;profile=envelope" });
    assert.equal(envelopes.status, 201, envelopes.text);

    for (const [stream, bodies] of [
      ["corpus-ws", valid],
      ["corpus-batch", singleLines],
      ["corpus-env", singleLines],
    ]) {
      const lines = await readAll(gateway, stream);
      for (const [i, body] of bodies.entries()) {
        // Blanks around a value inside an object belong to the object; inside the value they stay.
        assert.equal(payloadText(lines[i].line).trim(), onOneLine(body).trim(), `${stream}: ${body.slice(0, 60)}`);
      }
    }
  });

  test("what is no JSON is refused everywhere and stored nowhere", async () => {
    await publish(gateway, "refused", "0");
    for (const body of invalid) {
      const row = body.subarray(0, 40).toString("latin1");
      assertProblem(await post("refused", body), 400, "invalid-payload", `REST: ${row}`);
      if (!body.includes(10) && body.toString().trim() !== "") {
        const batch = await post("refused", Buffer.concat([Buffer.from("1\n"), body, Buffer.from("\n2\n")]), {
          "content-type": "application/x-ndjson",
        });
        assert.equal(batch.status, 400, `batch: ${row}: ${batch.text}`);
      }
    }
    assert.equal((await streamInfo(gateway, "refused")).head, 1);
  });

  test("what is no JSON in a WebSocket message is an Error and the connection serves on", async () => {
    await withWs(gateway, "", async (socket) => {
      let n = 0;
      for (const body of invalid) {
        const text = body.toString("utf8");
        if (!Buffer.from(text).equals(body) || text.includes("\ufeff")) continue; // Not UTF-8: that is 1007, elsewhere.
        if (text.trim() === "" && !text.includes("\u0000")) continue;
        n += 1;
        socket.send(`{"@type":"Publish","stream":"refused-ws","payload":${text},"ref":${n}}`);
        const answer = await socket.next();
        assert.equal(answer["@type"], "Error", `${text.slice(0, 60)}: ${JSON.stringify(answer)}`);
        assert.ok(["invalid-payload", "invalid-request"].includes(answer.type), answer.type);
      }
      assert.equal((await socket.ask({ "@type": "Publish", stream: "refused-ws", payload: 1 })).sequence, 1);
    });
  });

  test("no payload can forge a line of an event stream", async () => {
    const forging = '{"a":1,\r\n"b":\r2,\n"id":\r\n"event: x",\r"data":"retry: 1"}';
    await publish(gateway, "forged", forging, { query: "?key=id%3A%207" });
    const socketText = await withSse(gateway, at("forged", "/events?after=0"), {}, async (stream) => {
      const event = await stream.message();
      assert.deepEqual(event.frame.event.payload, JSON.parse(forging));
      assert.match(event.lastEventId, /^1\.[0-9a-f]{16}$/);
      return stream.text;
    });
    for (const line of socketText.split(/\r\n|\r|\n/)) {
      assert.match(line, /^($|:|retry: \d+$|event: position$|id: \d+\.[0-9a-f]{16}$|data: \{"@type")/, line);
    }
  });
});

test("a WebSocket message that is nested too deep is refused with its ref", async (t) => {
  const gateway = await startGateway(t, { args: durableArgs });
  const { get } = requestsTo(gateway);
  const nested = (depth) => `${'["]\\"",'.repeat(depth)}"\\\\"${"]".repeat(depth)}`;
  await withWs(gateway, "", async (socket) => {
    for (const [ref, [members, type]] of [
      [`"payload":${nested(65)}`, "invalid-payload"],
      [`"payload":${nested(50_000)}`, "invalid-payload"],
      [`"payload":${nested(64)},"@context":${nested(50_000)}`, "invalid-request"],
    ].entries()) {
      socket.send(`{"@type":"Publish","stream":"deep",${members},"ref":${ref}}`);
      const answer = await socket.next();
      assert.deepEqual([answer.type, answer.ref], [type, ref], answer.detail);
    }
  });
  assertProblem(await get(at("deep")), 404, "unknown-stream");
});

describe("every method of publishing", () => {
  const gateway = sharedGateway();
  const goodPayloads = [
    '{"n": 1.0}',
    "123456789012345678901234567890.12345678901234567890",
    "[1e400,-0,0.10,1E+2,1e-7,9007199254740993]",
    '{"a":1,"a":2,"":{"__proto__":[]}}',
    '["\\ud800","\\udc00\\ud800","\\u0000","\\/","\\b\\f\\n\\r\\t\\"\\\\"]',
    '"\u00e9\u{1f600}\u2028\u007f\ufeff"',
    " \t[ 1 ,\t2 ]  ",
    '{"a":"it\'s","b":"[x, y]"}',
    "null",
    "-0",
    '""',
    "[]",
    " true ",
    nested(64),
  ];
  const badPayloads = [
    ...["", " ", "NaN", "[Infinity]", "01", "-01", ".5", "1.", "+1", "0x1", "1e", "--1", "tru", "True", "'a'", '"a', '"\\x41"', '"\\u12"'],
    ...['"a\u0001b"', '"a\tb"', "{a:1}", '{"a"}', '{"a":1,}', "[1,]", "[,1]", "[1 2]", "[1}", "{}{}", "1 2", "1 // c", "/**/1"],
    ...["\u00a01", "\u000c1", "1\u0000", "\u0000", "{", "]", "hello", "1,2"],
  ];

  test("payloads", async () => {
    for (const payload of goodPayloads) {
      for (const { text } of await publishAll(gateway, { payload }, true)) assert.equal(payloadText(text).trim(), payload.trim());
    }
    for (const payload of badPayloads) await publishAll(gateway, { payload }, false);
  });
});
