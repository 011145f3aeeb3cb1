// engines: sqlite
// builds: quick asan tsan
//
// What /metrics says of chosen streams, and who may read it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, assertWantsMoreRights, bearer, jwt, operatorFile } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, fill } from "../../support/http.mjs";
import { metric, parseMetrics, readMetrics } from "../../support/metrics.mjs";
import { eventsFor, publishMany } from "../../support/publish_many.mjs";
import { asUser, secret, withHeaders } from "../../support/revocations.mjs";
import { problemsOf } from "../../support/status.mjs";
import { withWs } from "../../support/websocket.mjs";

test("a consumer's lag is the events that are there, of the streams that were chosen and may be seen", async (t) => {
  const grants = { guest: { subscribe: ["news"], consumers: ["mailer"] } };
  const gateway = await startClosedGateway(t, grants, ["--metrics-stream", "orders.*", "--metrics-stream", "news"]);
  for (const [stream, consumer, offset, trim] of [
    ["orders.eu", "mailer", 2, 0],
    ["orders.us", "mailer", 2, 5], // Events 6 to 10 are left.
    ["orders.us", "search", 7, 0],
    ["news", "mailer", 10, 0],
    ["news", "search", 1, 0],
    ["news2", "mailer", 1, 0],
  ]) {
    await fill(gateway, stream, consumer === "mailer" ? 10 : 0, trim);
    await call(gateway, "PUT", at(stream, `/consumers/${consumer}`), { body: JSON.stringify({ offset }) });
  }
  const lags = async (role, metric = "streamld_consumer_lag_events") => {
    const answer = await call(gateway, "GET", "/metrics", { headers: as(role) });
    const { samples } = parseMetrics(answer.text);
    return samples.filter(({ name }) => name === metric).map(({ labels, value }) => `${labels.stream} ${labels.consumer} ${value}`);
  };

  const all = ["news mailer 0", "news search 9", "orders.eu mailer 8", "orders.us mailer 5", "orders.us search 3"];
  assert.deepEqual(await lags("tester"), all);
  assert.deepEqual(await lags("guest"), ["news mailer 0"]);
  const lost = ["news mailer 0", "news search 0", "orders.eu mailer 0", "orders.us mailer 3", "orders.us search 0"];
  assert.deepEqual(await lags("tester", "streamld_consumer_lost_events"), lost);
  assert.deepEqual(await lags("guest", "streamld_consumer_lost_events"), ["news mailer 0"]);
});

test("a monitoring token sees the consumers of its streams, but cannot move their offsets", async (t) => {
  const gateway = await startClosedGateway(t, { prometheus: { subscribe: ["orders"] } }, ["--metrics-stream", "*"]);
  for (const stream of ["orders", "private"]) {
    await fill(gateway, stream, 10, 5);
    await call(gateway, "PUT", at(stream, "/consumers/billing"), { body: '{"offset":2}' });
  }
  const monitor = withHeaders(gateway, as("prometheus"));

  const lags = (await readMetrics(monitor)).samples.filter(({ name }) => name === "streamld_consumer_lag_events");
  const problems = await problemsOf(monitor);

  assert.deepEqual(
    lags.map(({ labels }) => `${labels.stream} ${labels.consumer}`),
    ["orders billing"],
  );
  assert.deepEqual(
    problems.map(({ stream, consumer }) => `${stream} ${consumer}`),
    ["orders billing"],
  );
  assertWantsMoreRights(await call(monitor, "PUT", at("orders", "/consumers/billing"), { body: '{"offset":10}' }));
});

test("a user gets the metrics only with the permission to read all streams", async (t) => {
  const gateway = await startClosedGateway(t, {}, [
    ...["--jwt-keys", operatorFile(secret, t), "--user-header", "X-User", "--trusted-proxy", "127.0.0.1"],
    ...["--jwt-grant", '{"subscribe":["orders.{sub}"]}', "--jwt-grant", '{"require":{"sub":"operator"},"subscribe":["*"]}'],
    ...["--anonymous-grant", '{"subscribe":["*"]}'],
  ]);
  const get = (path, headers) => call(withHeaders(gateway, headers), "GET", path);
  const throughProxy = (name) => ({ "x-user": name, "sec-fetch-site": "same-origin" });
  const withClaim = (...subscribe) => bearer(jwt("HS256", secret, { sub: "ann", streamld: { subscribe } }));

  for (const headers of [asUser("ann"), throughProxy("ann"), withClaim("orders.*", "*.eu")]) {
    const refusal = await get("/metrics", headers);
    assertWantsMoreRights(refusal);
    assert.match(refusal.json.detail, /`subscribe` permission for `\*`/);
    assert.equal((await get("/streamld/status", headers)).status, 200);
  }
  for (const headers of [asUser("operator"), throughProxy("operator"), withClaim("*")]) assert.equal((await get("/metrics", headers)).status, 200);
});

test("a client's error does not count as a failed publish, which fires a critical alert", async (t) => {
  const gateway = await startGateway(t);
  const post = async (stream, query = "", headers = {}) =>
    (await call(gateway, "POST", at(stream, `/events${query}`), { body: "1", headers: { "content-type": "application/json", ...headers } })).status;
  await post("open");
  await post("closed", "?close=true");
  await call(gateway, "PUT", at("typed", "/schema"), { body: '{"type":"object"}', headers: { "content-type": "application/json" } });

  assert.deepEqual([await post("open", "", { "if-match": '"0"' }), await post("closed"), await post("typed")], [412, 409, 422]);
  await publishMany(gateway, eventsFor(["closed"]));

  assert.equal(await metric(gateway, "streamld_publishes_refused_total"), 4);
  assert.equal(await metric(gateway, "streamld_publishes_failed_total"), 0);

  const invalid = { body: '{"cpu":}', headers: { "content-type": "application/json" } };
  await call(gateway, "POST", at("open", "/events"), invalid);
  await call(gateway, "PUT", at("open", "/events"), invalid);
  await post("open", "", { origin: "https://other.example" });
  await call(gateway, "PUT", at("open", "/retention"), invalid); // This is not a publish.
  await withWs(gateway, "", async (client) => {
    for (const stream of ["", "closed", "open"]) await client.ask({ "@type": "Publish", stream, payload: 1 });
    await client.ask({ "@type": "Unknown", stream: "Publish" });
  });
  assert.equal(await metric(gateway, "streamld_publishes_rejected_total"), 9);
  assert.equal(await metric(gateway, "streamld_publishes_failed_total"), 0);
});
