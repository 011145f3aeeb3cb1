// Publishes the same event over HTTP, in a batch, over WebSocket and by SQL.

import assert from "node:assert/strict";
import { call } from "./http.mjs";
import { withSql } from "./postgres.mjs";
import { sqlite } from "./process.mjs";
import { withWs } from "./websocket.mjs";

const encoded = (bytes) => [...Buffer.from(bytes)].map((byte) => `%${byte.toString(16).padStart(2, "0")}`).join("");
const isUtf8 = (bytes) => Buffer.from(Buffer.from(bytes).toString("utf8")).equals(Buffer.from(bytes));
const hex = (bytes) => Buffer.from(bytes).toString("hex");

/** Each method returns whether the event was accepted, or undefined if it cannot express the event. */
const methods = {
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

let streams = 0;

/** Asserts that every method accepts the event if `isGood`, and otherwise refuses it. Returns a read of each stored event. */
export async function publishAll(gateway, event, isGood) {
  streams += 1;
  const wanted = { stream: `methods-${streams}`, payload: "1", ...event };
  const through = [];
  for (const [method, publish] of Object.entries(methods)) {
    const isTaken = await publish(gateway, wanted);
    const what = `${method}: ${JSON.stringify(event).slice(0, 120)}`;
    if (isTaken !== undefined) assert.equal(isTaken, isGood, what);
    if (isTaken) through.push(method);
  }
  if (!isGood) return [];
  const page = await call(gateway, "GET", `/streams/${encoded(wanted.stream)}/events`);
  assert.equal(page.json.events.length, through.length);
  const events = [];
  for (const { sequence } of page.json.events) events.push(await call(gateway, "GET", `/streams/${encoded(wanted.stream)}/events/${sequence}`));
  return events;
}
