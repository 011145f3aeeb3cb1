// engines: sqlite postgres
// builds: asan release
// extended: postgres asan
//
// The history of a fleet. A connection that has read about 2.5 MB without a stall gets long slices of the journal.
// Pages never do, so they are the reference. The tests share one fleet; the last ones remove events.

import assert from "node:assert/strict";
import { env } from "node:process";
import { before, describe, test } from "node:test";
import { becomesIdle, heldBytes, limit, underLimit } from "../../support/container.mjs";
import { as, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { brief } from "../../support/pattern_readers.mjs";
import { streamNames } from "../../support/publish_many.mjs";
import { deleteStream } from "../../support/retention.mjs";
import { needsMount } from "../../support/tools.mjs";
import { eventsPath, openReader } from "../../support/transports.mjs";
import { until } from "../../support/wait.mjs";
import { Valve } from "./completeness/valve.mjs";
import { publishRounds, trim } from "./fleet.mjs";

const devices = streamNames("f.device", 30);
const streams = [...devices, "f.batches", "f.large", "f.trimmed", "f.compacted", "f.deleted", "other"];
const rounds = 240;
const grants = { owner: { publish: ["*"], subscribe: ["*"], admin: true }, guest: { subscribe: ["f.device.1*", "f.device.2*", "f.large"] } };
const transports = ["NDJSON", "SSE", "WebSocket"];
const whole = { match: "f.*", after: "0" };
const fastBytes = 4_000_000; // The fleet has about three times as much.

function eventsOf(stream, round) {
  const event = (bytes) => ({ key: round % 5 === 4 ? "rare" : "common", payload: { stream, round, pad: "x".repeat(bytes) } });
  if (stream === "f.batches") return Array(round % 100 === 50 ? 700 : 3).fill(event(10));
  if (stream === "f.closed") return [event(10), event(10)];
  // Together, these events exceed the bytes of a long slice.
  return event(stream === "f.large" && round >= 100 && round < 108 ? 150_000 : 800);
}

async function readPages(gateway, { headers, ...request }) {
  const messages = [];
  for (let page = { next: request.after }; !page.caughtUp; messages.push(...page.messages)) {
    page = (await call(gateway, "GET", eventsPath({ ...request, after: page.next, limit: 200, format: "messages" }), { headers })).json;
  }
  return messages;
}

async function catchUp(target, transport, request) {
  const { inbox, close } = await openReader(target, transport, { headers: as("owner"), ...request });
  try {
    for (const messages = []; ;) {
      const { type, message, caughtUp, detail } = await inbox.next();
      assert.notEqual(type, "error", detail);
      if (caughtUp || (transport === "NDJSON" && type === "position")) return messages;
      if (["event", "gap", "end"].includes(type)) messages.push(message);
    }
  } finally {
    close();
  }
}

/** Reads `fastBytes` and stalls. Resolves to a function that reads the rest and returns all messages. */
async function stallFastReader(t, gateway, transport) {
  const valve = await Valve.open(gateway, fastBytes);
  t.after(() => valve.close());
  const reading = catchUp(valve, transport, whole);
  await Promise.race([reading, until(() => valve.isHolding, "the reader stalls")]);
  return () => {
    valve.allow(Infinity);
    return reading;
  };
}

/** Reports only the first difference. The events of a range have no frames and no `@type`. */
function assertMessages(actual, expected, transport) {
  for (const [index, message] of expected.entries()) {
    const isLine = transport === "NDJSON" && message.event;
    assert.deepEqual(
      isLine ? { "@type": "EventEnvelope", ...actual[index] } : actual[index],
      isLine ? message.event : message,
      `${transport}: ${brief(message)} at ${index}`,
    );
  }
  assert.equal(actual.length, expected.length, transport);
}

const streamOf = (message) => (message.event ?? message).streamId ?? message.stream;
const briefsOf = (messages, stream) => messages.filter((message) => streamOf(message) === stream).map(brief);

describe("the history of a fleet", () => {
  const options = { args: ["--tokens", operatorFile(tokenLines(grants)), "--http-compression", "off"], unixSocket: true };
  const gateway = sharedGateway(options);
  let history;
  let bookmark; // It is inside a batch, and older than the deletion.

  before(async () => {
    gateway.headers = as("owner");
    await publishRounds(gateway, [...streams, "f.closed"], 160, eventsOf);
    const { json: page } = await call(gateway, "GET", eventsPath({ ...whole, limit: 100, format: "messages" }));
    bookmark = page.messages.find((message) => brief(message) === "f.closed:1").position;
    assert.ok((await call(gateway, "POST", at("f.closed", "/events?close=true"))).status < 300);
    await deleteStream(gateway, "f.deleted");
    await publishRounds(gateway, streams, rounds - 160, eventsOf);
    await trim(gateway, "f.trimmed", 170);
    await trim(gateway, "f.compacted", 190, true);
    await trim(gateway, "f.batches", 1400);
    history = await readPages(gateway, whole);
  });

  test("pages have each device's events, and the signals", () => {
    for (const stream of [...devices, "f.large"]) {
      const expected = Array.from({ length: rounds }, (_, n) => `${stream}:${n + 1}`);
      assert.deepEqual(briefsOf(history, stream), expected);
    }
    assert.deepEqual(history.filter(({ event }) => !event).map(brief), [
      "f.batches:trimmed",
      "f.closed:end",
      "f.trimmed:trimmed",
      "f.compacted:trimmed",
    ]);
  });

  const variants = {
    "from the start": () => whole,
    "with a key": () => ({ ...whole, key: "common" }),
    "from a position": () => ({ ...whole, after: bookmark }),
    "with a restricted token": () => ({ ...whole, headers: as("guest") }),
  };
  for (const [name, request] of Object.entries(variants))
    test(`a fast reader gets the same messages as pages, ${name}`, async () => {
      const expected = request() === whole ? history : await readPages(gateway, request());
      assert.ok(expected.length > history.length / 2);

      for (const transport of transports) assertMessages(await catchUp(gateway, transport, request()), expected, transport);
    });

  const skip = env.STREAMLD_SANITIZE ? "a sanitizer exceeds the memory limit" : needsMount();
  test("a fast reader that stalls is left with about one page, and can continue", { skip }, async (t) => {
    const limited = await startGateway(t, { ...options, ...underLimit(limit), store: gateway.store });
    limited.headers = as("owner");

    const finish = await stallFastReader(t, limited, "SSE");

    // Its slices expire after a few seconds. The smallest one counts as 590 KB.
    await until(async () => {
      const bytes = await heldBytes(limited);
      return bytes > 0 && bytes < 500_000;
    }, "only a page is held");
    assertMessages(await finish(), history, "SSE");
    await becomesIdle(limited);
  });

  for (const [index, transport] of transports.entries())
    test(`${transport}: trims and a deletion during a paused fast read lose no event silently`, async (t) => {
      const expected = await readPages(gateway, whole);
      const changed = devices.slice(5 * index, 5 * index + 5);
      const [deleted, ...trimmed] = changed;
      const finish = await stallFastReader(t, gateway, transport);

      // The reader is near round 90. The horizons are in the slices that were read ahead, and after them.
      const horizons = [100, 130, 220, rounds];
      for (const [n, stream] of trimmed.entries()) await trim(gateway, stream, horizons[n]);
      await deleteStream(gateway, deleted);
      const messages = await finish();

      const isUntouched = (message) => !changed.includes(streamOf(message));
      assertMessages(messages.filter(isUntouched), expected.filter(isUntouched), transport);
      for (const [n, stream] of [...trimmed, deleted].entries()) {
        const all = briefsOf(expected, stream);
        const gap = `${stream}:${stream === deleted ? "deleted" : "trimmed"}`;
        // A trim between the reads of the journal and the events causes a gap for each entry.
        const received = briefsOf(messages, stream).filter((item, i, items) => item !== gap || items[i - 1] !== gap);
        const gapAt = received.indexOf(gap);
        assert.deepEqual(received, gapAt < 0 ? all : [...all.slice(0, gapAt), gap, ...all.slice(horizons[n] ?? rounds)]);
      }
    });
});
