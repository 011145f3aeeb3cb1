// engines: sqlite postgres
// builds: broad asan
//
// The retention field closeAfter, leases, and the reason that readers get.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, streamInfo } from "../../support/http.mjs";
import { level, startMirror } from "../../support/mirrors.mjs";
import { bySql, ruleOf, setRule } from "../../support/retention.mjs";
import { withSse } from "../../support/sse.mjs";
import { command, move } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("a lease", () => {
  const gateway = sharedGateway();
  const lease = async (name, query) => (await call(gateway, "PUT", at(name, `/lease${query}`))).status;

  test("abandons its stream unless the stream is closed, and replaces the earlier lease", async () => {
    await publish(gateway, "closed", 1, { query: "?close=true" });
    for (const [name, ttl] of [
      ["closed", 1],
      ["alive", 3600],
      ["failed", 3600],
      ["failed", 1],
    ])
      assert.equal(await lease(name, `?ttl=${ttl}`), 204);
    await until(async () => (await streamInfo(gateway, "failed")).reason === "abandoned", "the expiry");
    assert.equal((await streamInfo(gateway, "alive")).closed, undefined);
    assert.equal((await streamInfo(gateway, "closed")).reason, undefined);
  });

  test("needs a whole number of seconds", async () => {
    for (const query of ["", "?ttl=0", "?ttl=5s", "?ttl=31536001"]) assert.equal(await lease("invalid", query), 400, query);
    assert.equal((await call(gateway, "GET", at("invalid", ""))).status, 404);
  });
});

describe("a silent stream", () => {
  const gateway = sharedGateway();
  const ended = { "@type": "StreamEnded", stream: "job.1", cursor: 2, reason: "abandoned" };
  const endOf = (path) => withSse(gateway, path, {}, async (reader) => (await reader.named("end")).body);

  before(async () => {
    await fill(gateway, "job.1", 2);
    await publish(gateway, "job.2", 1, { query: "?close=true" });
    await fill(gateway, "job.3", 1);
    await setRule(gateway, "job.3", { closeAfter: 3600 });
  });

  test("appears in a dry run", async () => {
    const preview = () => command(["retention", "job.*", "--close-after", "1s", "--dry-run", "--url", gateway.base]);
    await until(async () => /1 stream would be closed/.test(await preview()), "the preview");
    assert.equal((await streamInfo(gateway, "job.1")).closed, undefined);
    assert.equal((await call(gateway, "PUT", at("job.1", "/retention"), { body: '{"closeAfter":0}' })).status, 400);
  });

  test("ends for waiting subscribers with the reason, and keeps its events", async () => {
    await withWs(gateway, "?stream=job.1", async (client) => {
      await bySql(gateway, {
        sqlite: "INSERT INTO streamld_retention (prefix, close_after) VALUES ('job.', 1);",
        postgres: "SELECT streamld.set_retention(prefix => 'job.', close_after => 1);",
      });
      for (const query of ["", "&where=/n=1", "&conflate=1s"]) assert.deepEqual(await endOf(at("job.1", `/events?after=0${query}`)), ended);
      assert.deepEqual(await client.typed("StreamEnded"), ended);
    });
    assert.equal((await endOf("/events?match=job.1*&after=0")).reason, "abandoned");
    const page = (await call(gateway, "GET", at("job.1", "/events"))).json;
    assert.deepEqual([page.events.length, page.closed, page.reason], [2, true, "abandoned"]);
    const { streams } = (await call(gateway, "GET", "/streams")).json;
    assert.deepEqual(
      streams.map(({ closed, reason }) => reason ?? closed),
      ["abandoned", true, undefined],
    );
  });

  test("is reported by the commands", async () => {
    assert.match((await runToEnd(["tail", "job.1", "--after", "0", "--url", gateway.base])).stderr, /"job.1" was abandoned/);
    assert.match(await command(["streams", "--url", gateway.base]), /job\.1 .*closed \(abandoned\)/);
  });

  test("keeps its reason in a mirror and an export, which also has the rule and the consumers of patterns", async (t) => {
    const [mirror, target] = await Promise.all([startMirror(t, gateway), startGateway(t)]);
    const position = (await call(gateway, "GET", "/events?match=job.*&after=0", { headers: { accept: "application/json" } })).json.next;
    await call(gateway, "PUT", "/consumers/c?match=job.*", { body: JSON.stringify({ position }) });

    await Promise.all([level(mirror, gateway), move(gateway, target)]);

    for (const copy of [mirror, target]) assert.equal((await streamInfo(copy, "job.1")).reason, "abandoned");
    assert.match(JSON.stringify(await ruleOf(target, "job.3")), /"closeAfter":3600/);
    assert.equal((await call(target, "GET", "/consumers/c?match=job.*")).json.position, position);
  });
});
