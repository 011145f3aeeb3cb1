// engines: sqlite
// builds: broad asan
//
// What crosses the link between a mirror and its upstream.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish, publishBatch } from "../../support/http.mjs";
import { exported, level, ready, startMirror } from "../../support/mirrors.mjs";
import { bySql, deleteStream } from "../../support/retention.mjs";
import { until } from "../../support/wait.mjs";
import { MirrorLink } from "./support/mirror_link.mjs";

const addStreams = (gateway, count) =>
  bySql(gateway, { sqlite: `INSERT INTO streamld_publish (stream, payload) SELECT 's' || value, '1' FROM generate_series(1, ${count});` });

/** Waits for the start of so many surveys that compare digests. */
async function surveys(link, count) {
  const from = link.answered.length;
  const isStart = ({ compare }) => compare?.after === "" && compare.through === "";
  await until(() => link.answered.slice(from).filter(isStart).length >= count, `${count} surveys`);
}

test("surveys list only what has changed, also if the mirror keeps less than its origin", async (t) => {
  const origin = await startGateway(t);
  await addStreams(origin, 1200);
  const link = await MirrorLink.open(t, origin);
  const edge = await startMirror(t, link);
  await ready(edge);
  await deleteStream(edge, "s20");
  await call(edge, "DELETE", at("s900", "/events?through=1"));
  await surveys(link, 3);

  const idle = { bytes: link.bytes, answers: link.answered.length };
  await surveys(link, 3);
  assert.deepEqual(
    link.answered.slice(idle.answers).filter(({ list }) => list),
    [],
  );
  assert.ok(link.bytes - idle.bytes < 300 * (link.answered.length - idle.answers));

  const before = link.answered.length;
  await call(origin, "DELETE", at("s777", "/events?through=1"));
  await call(origin, "PUT", at("s-empty"));
  for (const stream of ["s777", "s-empty"]) await level(edge, origin, stream);
  const listed = link.answered.slice(before).filter(({ list }) => list);
  assert.ok(listed.length <= 4 && listed.every(({ list }) => list.through !== ""), JSON.stringify(listed));
  assert.equal((await call(edge, "GET", at("s20"))).status, 404);
});

test("it copies everything over a link that cuts long answers, and an oversized event delays no other stream", async (t) => {
  const origin = await startGateway(t);
  await addStreams(origin, 150);
  await publishBatch(origin, "s-long", Array(50).fill(`"${"x".repeat(2000)}"`));
  await publish(origin, "oversized", `"${"x".repeat(20_000)}"`);
  const link = await MirrorLink.open(t, origin, { answerBytesMax: 12_000 });

  const edge = await startMirror(t, link);

  await level(edge, origin, "s", { ignoresStaleness: true });
  link.answerBytesMax = Number.POSITIVE_INFINITY;
  await level(edge, origin);
  assert.deepEqual(await exported(edge), await exported(origin));
});
