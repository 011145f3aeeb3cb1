// Compares the events and signals of pattern reads after thousands of deletions. Each build has its own store, because
// in a shared one, this build's sweeper and SQL functions would also determine the other build's results.

import assert from "node:assert/strict";
import { as, operatorFile, tokenLines } from "../support/credentials.mjs";
import { untilSkippable } from "../support/deletions.mjs";
import { startGateway } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { bySql } from "../support/retention.mjs";
import { openReader, readResponse } from "../support/transports.mjs";
import { until } from "../support/wait.mjs";

const readsPerStage = 50;
const grants = {
  admin: { subscribe: ["*"] },
  prefixes: { subscribe: ["job.1*", "job.25*", "task.*"] },
  names: { subscribe: ["job.1", "job.12", "job.120.stage1", "job.120.stage2", "task.3", "task.10"] },
  mixed: { subscribe: ["job.7", "job.12*", "task.1*"] },
};
const patterns = ["*", "job.*", "job.1*", "job.12*", "task.*", "*0"];

const statements = {
  publish: { sqlite: "INSERT INTO streamld_publish (stream, payload) VALUES (?, '1');", postgres: "SELECT streamld.publish(?, '1');" },
  close: { sqlite: "INSERT INTO streamld_close (stream) VALUES (?);", postgres: "SELECT streamld.close(?);" },
  delete: { sqlite: "INSERT INTO streamld_delete (stream) VALUES (?);", postgres: "SELECT streamld.delete_stream(?);" },
};

/** Returns about 3,000 changes, each of which adds one journal entry. Names recur within a stage and in later stages. */
function drawChanges(random, stage) {
  return [200, 3, 63, 64, 65, 1, 600, 20, 130, 300, 10].flatMap((length, run) => {
    const names = new Set(run === 0 ? Array.from({ length }, (_, n) => `job.${n}.stage${stage}`) : []);
    while (names.size < length) names.add(random.chance(0.05) ? `task.${random.between(0, 30)}` : `job.${random.between(0, 2000)}`);
    const forAll = (action) => [...names].map((name) => [action, name]);
    const recreated = forAll("publish").filter(() => random.chance(0.05));
    return [...forAll("publish"), ...forAll("delete"), ...recreated, ["close", `job.1.closed.${stage}.${run}`]];
  });
}

function drawRead(random, head) {
  const pick = (choices) => choices[random.between(0, choices.length - 1)];
  const entry = random.between(1, head - 1);
  // A reader that began at the position after `~` is not told of earlier deletions.
  const positions = [`EPOCH-${entry}`, `EPOCH-${entry}~${random.between(entry + 1, head)}`, `EPOCH-${Math.ceil(entry / 10)}`, "0"];
  const start = pick([...positions.map((after) => ({ after })), { last: pick([1, 10, 500]) }, { since: "2020-01-01T00:00:00Z" }]);
  const transport = pick(["page", "NDJSON", "SSE", "WebSocket"]);
  const limit = transport === "page" ? pick([50, 1000]) : undefined;
  return { transport, role: pick(["admin", ...Object.keys(grants)]), match: pick(patterns), limit, ...start };
}

async function readToHead(gateway, transport, request) {
  if (transport === "SSE" || transport === "WebSocket") {
    const { inbox, close } = await openReader(gateway, transport, request);
    const last = await inbox.take(({ type, caughtUp }) => caughtUp || type === "error", "the head").finally(close);
    return [...inbox.peek(), last];
  }
  const { items } = await readResponse(gateway, transport, request);
  const { caughtUp, position } = items.at(-1);
  if (caughtUp !== false) return items;
  return [...items, ...(await readToHead(gateway, transport, { ...request, last: undefined, since: undefined, after: position }))];
}

/** Returns the events and signals as text, without epochs and times. */
async function messagesOf({ gateway, epoch }, { transport, role, after, ...options }) {
  const items = await readToHead(gateway, transport, { ...options, after: after?.replace("EPOCH", epoch), headers: as(role) });
  assert.ifError(items.find(({ type }) => type === "error")?.detail);
  // A page lists each type separately, and the builds may end their pages at different positions.
  if (transport === "page") items.sort((a, b) => a.type.localeCompare(b.type));
  return items
    .filter(({ type, message }) => message && type !== "position")
    .map(({ message }) => JSON.stringify(message).replace(/\b[0-9a-f]{16}\b|(?<="createdAt(Ms)?":)\d+/g, ""));
}

/** Applies the changes, waits until the journal's head is `head`, and returns the journal's epoch. */
async function apply(gateway, changes, head) {
  const script = changes.map(([action, name]) => statements[action][gateway.engine].replace("?", `'${name}'`)).join("\n");
  await bySql(gateway, { sqlite: `BEGIN IMMEDIATE; ${script} COMMIT;`, postgres: script });
  return until(async () => {
    const { next } = (await call(gateway, "GET", "/events?match=*&last=1&limit=10", { headers: as("admin") })).json;
    return next.endsWith(`-${head}`) && next.split("-")[0];
  }, `the journal reaches position ${head}`);
}

/** `program` writes the first stage to both `stores`. This build then takes over the first store. */
export async function compareDeletions(t, { program, random, stores }) {
  const args = ["--tokens", operatorFile(tokenLines(grants), t), "--poll-interval", "50ms"];
  const sides = await Promise.all(stores.map(async (store) => ({ gateway: await startGateway(t, { args, store, program }) })));
  const [ours] = sides;
  const signals = Object.fromEntries(Object.keys(grants).map((role) => [role, 0]));
  let head = 0;
  for (const stage of [1, 2]) {
    const changes = drawChanges(random, stage);
    const firstDeletion = head + 1 + changes.findIndex(([action]) => action === "delete");
    head += changes.length;
    for (const side of sides) side.epoch = await apply(side.gateway, changes, head);
    if (stage === 1) {
      await ours.gateway.stop();
      ours.gateway = await startGateway(t, { args, store: ours.gateway.store });
    }
    await untilSkippable(ours.gateway, firstDeletion);

    for (let count = 0; count < readsPerStage; count += 1) {
      const read = drawRead(random, head);
      const [actual, expected] = await Promise.all(sides.map((side) => messagesOf(side, read)));
      for (let index = 0; index <= expected.length; index += 1)
        assert.equal(actual[index], expected[index], `stage ${stage}, ${JSON.stringify(read)}: ${actual[index]} instead of ${expected[index]}`);
      signals[read.role] += actual.filter((text) => text.includes('"deleted":true')).length;
    }
  }
  for (const { gateway } of sides) await gateway.stop();
  for (const [role, count] of Object.entries(signals)) assert.ok(count > 0, `no read covers a deletion with the grant "${role}"`);
  t.diagnostic(`${2 * readsPerStage} reads of ${head} journal entries; deletion signals by grant: ${JSON.stringify(signals)}`);
}
