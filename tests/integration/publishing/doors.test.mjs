// engines: sqlite postgres
// builds: quick asan
//
// An event comes in over HTTP, in a batch, over WebSocket or by SQL: each door judges its names and its payload alike, and
// what readers get is the same.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { call, payloadText } from "../../support/http.mjs";
import { withSql } from "../../support/postgres.mjs";
import { sqlite } from "../../support/process.mjs";
import { withWs } from "../../support/websocket.mjs";

const encoded = (bytes) => [...Buffer.from(bytes)].map((byte) => `%${byte.toString(16).padStart(2, "0")}`).join("");
const isUtf8 = (bytes) => Buffer.from(Buffer.from(bytes).toString("utf8")).equals(Buffer.from(bytes));
const hex = (bytes) => Buffer.from(bytes).toString("hex");
const nested = (depth) => "[".repeat(depth) + "]".repeat(depth);
const bytes = (text) => Buffer.from(text, "hex");

/** Each publishes an event and says whether it was taken; undefined where the door has no way to say such a thing. */
const doors = {
  async http(gateway, { stream, key, payload }) {
    const query = key === undefined ? "" : `?key=${encoded(key)}`;
    const answer = await call(gateway, "POST", `/streams/${encoded(stream)}/events${query}`, { body: Buffer.from(payload) });
    assert.ok([201, 400].includes(answer.status), answer.text);
    return answer.status === 201;
  },

  async batch(gateway, { stream, key, payload }) {
    if (Buffer.from(payload).includes("\n") || (key !== undefined && !isUtf8(key))) return undefined;
    const end = key === undefined ? "}" : `,"key":${JSON.stringify(`${key}`)}}`;
    const answer = await call(gateway, "POST", `/streams/${encoded(stream)}/events`, {
      headers: { "content-type": "application/x-ndjson; profile=envelope" },
      body: Buffer.concat([Buffer.from('{"payload":'), Buffer.from(payload), Buffer.from(end)]),
    });
    assert.ok([201, 400].includes(answer.status), answer.text);
    return answer.status === 201;
  },

  async webSocket(gateway, { stream, key, payload }) {
    if (![stream, key ?? "", payload].every(isUtf8)) return undefined; // That is no text message.
    const members = { stream: `${stream}`, ...(key === undefined ? {} : { key: `${key}` }) };
    return withWs(gateway, "", async (socket) => {
      socket.send(`{"@type":"Publish","ref":1,"payload":${payload},${JSON.stringify(members).slice(1)}`);
      return (await socket.next())["@type"] === "Published";
    });
  },

  async sql(gateway, { stream, key, payload }) {
    if (gateway.engine === "postgres") {
      const text = (value) => (value === undefined ? "NULL" : `convert_from('\\x${hex(value)}', 'UTF8')`);
      const statement = `SELECT streamld.publish(${text(stream)}, '\\x${hex(payload)}'::bytea, key => ${text(key)})`;
      return withSql(gateway.store, (session) =>
        session.run(statement).then(
          () => true,
          () => false,
        ),
      );
    }
    const text = (value) => (value === undefined ? "NULL" : `CAST(X'${hex(value)}' AS TEXT)`);
    const values = `${text(stream)}, ${text(key)}, ${text(payload)}`;
    const { code } = await sqlite(gateway.path, `INSERT INTO streamld_publish (stream, key, payload) VALUES (${values});`);
    return code === 0;
  },
};

const goodNames = ["a b", "a/b", "%2F", "...", "it's", 'a"b', "caf\u00e9", "\u{1f600}", "\ufffe", "\ufeffa", "\u200b", "x".repeat(512)];
const badNames = ["", "a\n", "\u0000", "a\u0000b", "\u001f", "\u007f", "\u0085", "x".repeat(513), `${"\u00e9".repeat(256)}x`];
const noText = ["ff", "61c3", "eda080", "c0af", "f4908080"].map(bytes);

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

describe("the doors for events", () => {
  const gateway = sharedGateway();
  let streams = 0;

  /** Publishes it through every door into one stream. Returns what readers then get. */
  async function publishAll(event, isGood) {
    streams += 1;
    const wanted = { stream: `doors-${streams}`, payload: "1", ...event };
    const through = [];
    for (const [door, publish] of Object.entries(doors)) {
      const isTaken = await publish(gateway, wanted);
      const what = `${door}: ${JSON.stringify(event).slice(0, 120)}`;
      if (isTaken !== undefined) assert.equal(isTaken, isGood, what);
      if (isTaken) through.push(door);
    }
    if (!isGood) return [];
    const page = await call(gateway, "GET", `/streams/${encoded(wanted.stream)}/events`);
    assert.equal(page.json.events.length, through.length);
    const events = [];
    for (const { sequence } of page.json.events) events.push(await call(gateway, "GET", `/streams/${encoded(wanted.stream)}/events/${sequence}`));
    return events;
  }

  test("names", async () => {
    for (const stream of goodNames) {
      for (const { json } of await publishAll({ stream }, true)) assert.equal(json.streamId, stream);
    }
    for (const stream of [...badNames, ...noText]) await publishAll({ stream }, false);
    for (const stream of [".", ".."]) await publishAll({ stream }, false);
  });

  test("keys", async () => {
    for (const key of [...goodNames, ".", ".."]) {
      for (const { json } of await publishAll({ key }, true)) assert.equal(json.key, key);
    }
    for (const key of [...badNames, ...noText]) await publishAll({ key }, false);
  });

  test("payloads", async () => {
    for (const payload of goodPayloads) {
      for (const { text } of await publishAll({ payload }, true)) assert.equal(payloadText(text).trim(), payload.trim());
    }
    for (const payload of badPayloads) await publishAll({ payload }, false);
  });
});
