// engines: sqlite postgres
// builds: broad asan
// extended: postgres
//
// A mirror of a mirror under load, each process killed at random. The pauses shape the load, and wait for nothing.
// STREAMLD_MIRROR_SECONDS=300 is the long form.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, fill } from "../../support/http.mjs";
import { exported, level, logs, startAgain, startMirror } from "../../support/mirrors.mjs";
import { generator, seed } from "../../support/random.mjs";

const seconds = Number(process.env.STREAMLD_MIRROR_SECONDS ?? 3);

/** The streams `kept.*` only grow; the others are also trimmed, closed and deleted. */
function someRequest(random) {
  const isKept = random.chance(0.5);
  const stream = `${isKept ? "kept" : "changing"}.${random.between(1, 8)}`;
  if (!isKept && random.chance(0.05)) return ["DELETE", at(stream)];
  if (!isKept && random.chance(0.05)) return ["DELETE", at(stream, "/events?through=1000000000")];
  const query = `key=k${random.between(1, 9)}&snapshot=${random.chance(0.1)}&close=${!isKept && random.chance(0.02)}`;
  const [type, body] = [
    ["application/json", `{\n"n": ${random.real()}\r\n}`],
    ["application/octet-stream", Buffer.alloc(random.between(1, 99), random.between(0, 255))],
    ["application/x-ndjson", `${random.real()}\n`.repeat(random.between(1, 5))],
  ][random.between(0, 2)];
  return ["POST", at(stream, `/events?${query}`), { headers: { "content-type": type }, body }];
}

test(`three stores end with the same logs (seed ${seed})`, async (t) => {
  const origin = await startGateway(t);
  const middle = await startMirror(t, origin);
  const edge = await startMirror(t, middle);
  const chain = [origin, middle, edge];
  await fill(origin, "gap", 3);
  await level(edge, origin);
  const random = generator();
  const seen = { kills: 0, gaps: 0, publishes: 0 };
  const readLog = ({ stderr }) => {
    assert.doesNotMatch(stderr, /cannot mirror the stream/);
    seen.gaps += stderr.match(/mirror gap:/g)?.length ?? 0;
  };
  const crash = async (gateway, meanwhile) => {
    await gateway.kill9();
    seen.kills += 1;
    readLog(gateway);
    await meanwhile();
    await startAgain(gateway);
  };
  let isOver = false;
  const writers = [1, 2, 3, 4].map(async (writer) => {
    for (const own = generator(seed + writer); !isOver; await pause(5)) {
      const answer = await call(origin, ...someRequest(own)).catch(() => null);
      if (answer?.status === 201) seen.publishes += 1;
    }
  });

  try {
    await crash(middle, () => fill(origin, "gap", 7, 8));
    await logs(edge, /mirror gap:.* stream=gap /);
    const end = Date.now() + seconds * 1000;
    for (let round = 0; round < chain.length || Date.now() < end; round += 1) {
      await pause(random.between(50, 900));
      await crash(chain[round] ?? chain[random.between(0, 2)], () => pause(random.between(0, 200)));
    }
  } finally {
    isOver = true;
    await Promise.all(writers);
  }

  const lines = await exported(origin);
  for (const mirror of [middle, edge]) {
    await level(mirror, origin);
    assert.deepEqual(await exported(mirror), lines);
    readLog(mirror);
  }
  assert.ok(seen.publishes > 0 && seen.gaps > 0);
  t.diagnostic(JSON.stringify({ ...seen, lines: lines.length }));
});
