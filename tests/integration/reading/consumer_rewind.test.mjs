// engines: sqlite postgres
// builds: broad asan
//
// An administrator moves a consumer back with one request, so a failure cannot lose the consumer.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, assertWantsMoreRights } from "../../support/credentials.mjs";
import { at, call, fill } from "../../support/http.mjs";

const worker = { subscribe: ["*"], consumers: ["billing"] };

test("rewind=true sets the offset of one consumer, and needs the admin permission", async (t) => {
  const gateway = await startClosedGateway(t, { worker });
  const save = (name, body, headers) => call(gateway, "PUT", at("s", `/consumers/${name}?rewind=true`), { headers, body: JSON.stringify(body) });
  const offsets = async () => (await call(gateway, "GET", at("s", "/consumers"))).json.consumers.map(({ offset }) => offset);
  await fill(gateway, "s", 10);
  for (const name of ["audit", "billing"]) assert.deepEqual((await save(name, { offset: 8 })).json, { offset: 8, advanced: true });

  assertWantsMoreRights(await save("billing", { offset: 4 }, as("worker")));
  assert.equal((await save("billing", { offset: 4, epoch: "0123456789abcdef" })).status, 409);
  assert.equal((await save("billing", { offset: 11 })).status, 422);
  assert.deepEqual(await offsets(), [8, 8]);

  assert.deepEqual((await save("billing", { offset: 0 })).json, { offset: 0, advanced: false });
  assert.deepEqual(await offsets(), [8, 0]);
});

test("it does the same for the consumer of a pattern", async (t) => {
  const gateway = await startClosedGateway(t, { worker });
  const path = "/consumers/billing?match=s*";
  const save = (position, headers) => call(gateway, "PUT", `${path}&rewind=true`, { headers, body: JSON.stringify({ position }) });
  const positionAfter = async (limit) =>
    (await call(gateway, "GET", `/events?match=s*&limit=${limit}`, { headers: { accept: "application/json" } })).json.next;
  await fill(gateway, "s", 10);
  const [early, late] = [await positionAfter(2), await positionAfter(8)];
  assert.deepEqual((await save(late)).json, { position: late, advanced: true });

  assertWantsMoreRights(await save(early, as("worker")));
  assert.equal((await save("7")).status, 400);
  assert.equal((await call(gateway, "GET", path)).json.position, late);

  assert.deepEqual((await save(early)).json, { position: early, advanced: false });
  assert.equal((await call(gateway, "GET", path)).json.position, early);
});
