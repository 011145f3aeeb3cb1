// engines: sqlite postgres
// builds: release tsan
// extended: postgres
// load: long
//
// A seeded mix of fast, slow and stalled clients checks both directions of the memory budget. Pauses make a client slow.

import assert from "node:assert/strict";
import { once } from "node:events";
import { env } from "node:process";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import WebSocket, { createWebSocketStream } from "ws";
import { assertPeak, becomesIdle, limit, startWithLimit } from "../../support/container.mjs";
import { at, publishBatch, streamInfo } from "../../support/http.mjs";
import { openRequest, overHttp } from "../../support/protocol.mjs";
import { generator, seed } from "../../support/random.mjs";
import { needsMount } from "../../support/tools.mjs";
import { within, workloadSeconds } from "../../support/wait.mjs";

const ndjson = "application/x-ndjson";
const text = (bytes) => JSON.stringify("x".repeat(bytes - 2));
const stallMs = 7000; // Longer than a request waits for memory.
const head = 1005;
const lineBytes = 100_000;
const lines = Buffer.from(`${text(lineBytes - 1)}\n`.repeat(40));

/** Calls `write` with eight parts. A stalled client stops before the last one. */
async function send(client, bytes, write) {
  const size = Math.ceil(bytes.length / 8);
  for (let part = 0; part < 8; part += 1) {
    await client.pace(part === 7);
    write(bytes.subarray(part * size, (part + 1) * size), part === 7);
  }
}

async function openSocket(client, query = "") {
  const socket = new WebSocket(`${client.gateway.ws}/replication${query}`, { perMessageDeflate: false });
  const messages = createWebSocketStream(socket, { readableObjectMode: true, highWaterMark: 1 }).on("error", () => {});
  client.cancel = () => socket.terminate();
  await once(socket, "open");
  return { socket, messages };
}

function open(client, version, options) {
  const { request, response, cancel } = openRequest(overHttp(version, client.gateway), { method: "GET", fresh: true, ...options });
  client.cancel = cancel;
  const accepted = response.then((answer) => {
    if (answer.statusCode < 300) return answer;
    assert.ok([429, 503].includes(answer.statusCode), `status ${answer.statusCode}`);
    throw new Error(`status ${answer.statusCode}`);
  });
  accepted.catch(() => {});
  return { request, accepted };
}

const upload = (version, hasLength) => async (client) => {
  const body = lines.subarray(0, client.lines * lineBytes);
  const headers = { "content-type": ndjson, "idempotency-key": client.name, ...(hasLength && { "content-length": body.length }) };
  const { request, accepted } = open(client, version, { method: "POST", path: at("import", "/events"), headers, isStreaming: true });
  await send(client, body, (part, isLast) => (isLast ? request.end(part) : request.write(part)));
  await accepted;
  return client.lines;
};

async function uploadMessage(client) {
  const { socket, messages } = await openSocket(client);
  const message = { "@type": "Publish", stream: "import", ref: "r", idempotencyKey: client.name, payload: "x".repeat(25_000 * client.lines) };
  await send(client, Buffer.from(JSON.stringify(message)), (part, fin) => socket.send(part, { fin, binary: false }));
  const { value } = await messages[Symbol.asyncIterator]().next();
  if (!JSON.parse(value).sequence) throw new Error(value);
  return 1;
}

/** Checks the sequence numbers as they arrive. A stalled client stops after its first bytes. */
async function receive(client, chunks) {
  let rest = "";
  let unpaced = 65_536;
  for await (const chunk of chunks) {
    rest += chunk;
    let end = 0;
    for (const match of rest.matchAll(/"sequence":(\d+)[,}]/g)) {
      client.cursor += 1;
      assert.equal(Number(match[1]), client.cursor, client.name);
      end = match.index + match[0].length;
    }
    if (client.cursor === head) return 0;
    rest = rest.slice(end).slice(-20);
    for (unpaced += chunk.length; unpaced >= 65_536; unpaced -= 65_536) await client.pace(true);
  }
  throw new Error("the response ended early");
}

const download = (version, accept, path) => async (client) =>
  receive(client, await open(client, version, { path: `${path}after=${client.cursor}`, headers: { accept } }).accepted);

const history = at("history", "/events?");
const kinds = [
  uploadMessage,
  async (client) => receive(client, (await openSocket(client, `?stream=history&after=${client.cursor}`)).messages),
  ...[1, 2].flatMap((version) => [
    upload(version, true),
    upload(version, false),
    download(version, "application/json", `${history}limit=1000&`),
    download(version, ndjson, history),
    download(version, "text/event-stream", history),
  ]),
];

/** Runs `copies` of each kind at each pace, until all have finished. Returns the failures that they have retried. */
async function runMix(gateway, copies) {
  for (let part = 0; part < 5; part += 1) await publishBatch(gateway, "history", [...new Array(200).fill(text(500)), text(300_000)]);
  const random = generator();
  const failures = [];
  async function run(attempt, pace) {
    const client = { gateway, pace, name: `${random.real()}`, lines: random.between(1, 30), cursor: random.between(5, 500) };
    for (; ; await pause(500)) {
      try {
        return await attempt(client);
      } catch (error) {
        if (error instanceof assert.AssertionError || error.code === "ECONNREFUSED") throw error;
        failures.push(error.message);
      } finally {
        client.cancel();
      }
    }
  }
  const runAll = (pace) => kinds.flatMap((kind) => Array.from({ length: copies }, () => run(kind, pace)));

  const resumed = pause(stallMs);
  const stalled = runAll((stalls) => stalls && resumed);
  const others = [...runAll(() => pause(50)), ...runAll(() => {})];
  const stored = await within(Promise.all([...stalled, ...others]), "all clients", workloadSeconds);

  const acknowledged = stored.reduce((sum, events) => sum + events);
  assert.equal((await streamInfo(gateway, "import")).head, acknowledged);
  await becomesIdle(gateway);
  return failures;
}

describe(`the mix of STREAMLD_SEED=${seed}`, { skip: needsMount() }, () => {
  const skip = env.STREAMLD_SANITIZE && "sanitizers need memory of their own";

  test("nobody is refused or disconnected under three times the peak without a limit", async (t) => {
    const unlimited = await startWithLimit(t, "max");
    assert.deepEqual(await runMix(unlimited, 1), []);
    const peak = await unlimited.rss("VmHWM");
    t.diagnostic(`the peak was ${peak >> 20} MiB`);

    assert.deepEqual(await runMix(await startWithLimit(t, 3 * peak), 1), []);
  });

  test("ten times the clients stay below the limit, and all finish", { skip }, async (t) => {
    const gateway = await startWithLimit(t, 0.75 * limit);

    t.diagnostic(`${(await runMix(gateway, 10)).length} retries`);

    await assertPeak(t, gateway, 0.75 * limit);
  });
});
