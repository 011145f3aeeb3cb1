// The rules of StreamLD, each under its clause. Nothing here knows a particular server.

import { must, Probe } from "./probe.mjs";

const same = (got, wanted) => must(String(got) === String(wanted), `expected ${wanted}, got ${got}`);
const marks = (events) => events.map((event) => event.mark);

const sse = (name, clause, rule, run) => ({ id: `sse.${name}`, binding: "sse", clause, rule, run });
const ws = (name, clause, rule, run) => ({ id: `ws.${name}`, binding: "websocket-replication", clause, rule, run });
const both = (...check) => [sse(...check), ws(...check)];

export const checks = [
  ...both("envelope", "Core 2.1", "An envelope has its four members", async (probe) => {
    for (const { envelope } of await probe.sample()) {
      const { sequence, streamId, isSnapshot, payload } = envelope;
      const fits = Number.isInteger(sequence) && sequence >= 1 && typeof streamId === "string" && typeof isSnapshot === "boolean";
      must(fits && payload, `got ${JSON.stringify(envelope)}`);
    }
  }),
  ...both("cursor", "Core 3", "All events behind the cursor come, ascending", async (probe) => {
    same(marks(await probe.sample(1)), [2, 3, 4, 5]);
  }),
  ...both("edge", "Core 3", "The cursor just before the oldest event kept is served", async (probe) => {
    await probe.age();
    await probe.subscribe(3);
    same(marks(await probe.readAll()), [4, 5, 6]);
  }),
  ...both("gap", "Core 3.1, 4", "A cursor that lost events gets a GapSignal", async (probe) => {
    await probe.age();
    for (const after of [0, 2]) {
      await probe.subscribe(after);
      await probe.publish(1);
      const { gap, mark } = await probe.next();
      must(gap, `event ${mark} came behind cursor ${after}`);
      must(Number.isInteger(gap.oldestAvailable ?? 0), "oldestAvailable is no integer");
    }
  }),
  ...both("numbers", "Core 4", "Each stream counts 1, 2, 3 by itself", async (probe) => {
    await new Probe(probe.adapter).publish(1);
    const events = await probe.sample();
    for (const { envelope, mark } of events) same(envelope.sequence, mark);
  }),
  sse("http2", "SSE 1", "Event streams use HTTP/2", async (probe) => {
    await probe.sample();
    must(probe.answer.version >= 2, "it came over HTTP/1.1");
  }),
  sse("id", "SSE 2", "An event's id is its number", async (probe) => {
    for (const { id, mark } of await probe.sample()) same(id, mark);
  }),
  sse("resume", "SSE 2", "Last-Event-ID is the cursor", async (probe) => {
    same(marks(await probe.sample(3)), [4, 5]);
    await probe.subscribe(5);
    same(marks(await probe.readAll()), [6]);
  }),
  sse("refusal", "SSE 3", "A gap is a 409 with a GapSignal in JSON, and no event stream", async (probe) => {
    await probe.age();
    await probe.subscribe(1);
    same(probe.answer.status, 409);
    must(!probe.isEventStream, "an event stream began");
    must((await probe.next()).gap, "the body is no GapSignal");
  }),
  ws("frame", "WebSocket 2, Core 2.2", "A frame has an event, and its number as cursor", async (probe) => {
    for (const { body, mark } of await probe.sample()) must(body?.event && body.cursor === mark, `got ${JSON.stringify(body)}`);
  }),
  ws("live", "WebSocket 3", "Later events come once each, in order", async (probe) => {
    await probe.sample();
    await probe.publish(2);
    same(marks(await probe.readAll()), [6, 7, 8]);
  }),
  ...both("link", "Discovery 2", "A Link names the endpoint", async (probe) => {
    await probe.publish(1);
    must(await probe.link(), `no Link for ${probe.binding}`);
  }),
];

/** MUSTs that bind the other side, and so cannot be seen at a server. */
export const clientRules = [
  { id: "client.reread", clause: "Core 3.1", rule: "After a gap, a client reads the whole history before it subscribes again" },
  { id: "client.persist", clause: "WebSocket 3", rule: "A replica keeps the last cursor that it stored durably" },
  { id: "client.discover", clause: "Discovery 2", rule: "A client takes endpoints from Link and guesses none" },
];
