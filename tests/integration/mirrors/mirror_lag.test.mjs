// engines: sqlite postgres
// builds: broad asan
// extended: postgres
//
// What a mirror tells load balancers and readers while it has not caught up.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, streamInfo } from "../../support/http.mjs";
import { level, logs, onceSurveyed, ready, shows, startMirror } from "../../support/mirrors.mjs";
import { bySql } from "../../support/retention.mjs";
import { openSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";
import { MirrorLink } from "./support/mirror_link.mjs";

const impatient = [...onceSurveyed, "--mirror-ahead-wait", "0s", "--mirror-timeout", "60s", "--durable-streams", "/ds"];
const readiness = async (gateway) => (await call(gateway, "GET", "/readyz")).status;
const poll = (gateway, after) => call(gateway, "GET", at("s", `/events?after=${after}&wait=1`));

test("a new mirror and its own mirror are ready once the first copy is complete", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "s", 4001);
  const link = await MirrorLink.open(t, origin, { withholds: ({ cursors }) => cursors.s > 0 });
  const middle = await startMirror(t, link, impatient);
  const edge = await startMirror(t, middle, impatient);
  await until(() => link.withheld === 1, "half of the copy");
  await middle.stop();
  await middle.start("--listen", `127.0.0.1:${middle.port}`);
  await until(() => link.withheld === 2, "the next question");
  await level(edge, middle);
  assert.deepEqual([await readiness(middle), await readiness(edge)], [503, 503]);

  link.withholds = () => false;
  await middle.stop();
  await middle.start("--listen", `127.0.0.1:${middle.port}`);

  await ready(edge);
  assert.equal((await streamInfo(edge, "s")).head, 4001);
});

test("a mirror that has copied before is ready while upstream is away, also with an older release's store", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "s", 1);
  const edge = await startMirror(t, origin, impatient);
  await ready(edge);
  await origin.stop();

  for (const key of ["none", "mirror_first_copy"]) {
    await edge.stop();
    await bySql(edge, { sqlite: `DELETE FROM streamld_meta WHERE key = '${key}';`, postgres: `DELETE FROM streamld.meta WHERE key = '${key}';` });
    await edge.start();
    await logs(edge, /not copying/);
    assert.equal(await readiness(edge), 200);
  }
  assertProblem(await poll(edge, 2), 503, "store-unavailable");
});

test("a mirror that lags tells a reader that is ahead to retry, on every transport", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "s", 1);
  const link = await MirrorLink.open(t, origin, { withholds: ({ cursors }) => cursors.s > 1 });
  const middle = await startMirror(t, link, impatient);
  const edge = await startMirror(t, middle, impatient);
  await ready(edge);
  await until(async () => (await poll(edge, 4002)).json.reason === "ahead", "a gap while both are up to date");
  const { epoch } = await streamInfo(origin, "s");
  assert.equal((await call(edge, "GET", `/ds/s?offset=0000000000004002_${epoch}`)).status, 410);

  await fill(origin, "s", 4001);
  await shows(middle, "lag_events", 1);
  await until(async () => /upstream by 1 event"/.test((await call(middle, "GET", "/streamld/status")).text), "the lag in the status");
  await level(edge, middle);
  await until(async () => (await poll(edge, 4002)).status === 503, "the edge knows of the lag");

  for (const mirror of [middle, edge]) {
    assertProblem(await poll(mirror, 4002), 503, "store-unavailable");
    assert.equal((await call(mirror, "GET", `/ds/s?offset=0000000000004002_${epoch}`)).status, 503);
    const events = await openSse(mirror, at("s", "/events?after=4002&gap=event"));
    assert.equal(await within(events.ended, "the end of the event stream"), "cut");
    assert.match(events.text, /^retry: \d+\n\n$/);
    await withWs(mirror, "", async (client) => assert.match(JSON.stringify(await client.ask({ stream: "s", after: 4002 })), /store-unavailable/));
  }
});
