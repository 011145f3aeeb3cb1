// `./dev bench production consumers`: measures a retention rule that waits for the consumer of a pattern.

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { call, publish } from "../../support/http.mjs";
import { countOf, setRule } from "../../support/retention.mjs";
import { keepsUp, pauseUntil, say, startDeleting } from "./parts.mjs";
import { oldestVisible, prefix } from "./store.mjs";

const consumerPath = `/consumers/indexer?match=${prefix}*`;
const saveEveryMs = 1000;

async function ask(site, method, path, body) {
  const answer = await call(site.gateway, method, path, { body: body && JSON.stringify(body) });
  assert.ok(answer.status < 300, `${method} ${path}: ${answer.text}`);
  return answer.text && answer.json;
}

const save = (site, position) => ask(site, "PUT", consumerPath, { position });

/** The position of a reader that has processed the journal through this entry. */
async function positionAt(site, entry) {
  const { next } = await ask(site, "GET", `/events?match=${prefix}0*&limit=1`);
  return `${next.split("-")[0]}-${entry}`;
}

/** Reads the new events and saves its position once a second, until `work` is done. */
async function whileConsuming(site, work) {
  let isDone = false;
  const consume = async (position) => {
    for (let next = position; !isDone;) {
      await save(site, next);
      await pause(saveEveryMs);
      ({ next } = await ask(site, "GET", `/events?match=${prefix}*&after=${next}&limit=1000`));
    }
  };
  const start = await positionAt(site, await site.sql.value("SELECT max(head) FROM streamld.journal_head"));
  const [result] = await Promise.all([work().finally(() => (isDone = true)), consume(start)]);
  return result;
}

/** The longest time that another stream's rule needs to delete an event. This shows whether the held streams delay other work. */
async function longestWaitOfOtherRule(site, endMs) {
  let longestMs = 0;
  while (Date.now() < endMs) {
    await publish(site.gateway, "other", 1);
    const publishedMs = Date.now();
    while ((await countOf(site.gateway, "other")) > 0 && Date.now() < endMs) await pause(200);
    longestMs = Math.max(longestMs, Date.now() - publishedMs);
  }
  return longestMs / 1000;
}

async function measurePhase(site, { rate, seconds }, readOverdue) {
  const startMs = Date.now() + 1000;
  const endMs = startMs + seconds * 1000;
  const sample = async () => {
    await pauseUntil(startMs);
    const gatewaysBefore = await site.gatewayCpuSeconds();
    const cost = await site.measure(() => pauseUntil(endMs));
    const gatewayCores = ((await site.gatewayCpuSeconds()) - gatewaysBefore) / cost.seconds;
    return { postgresCores: cost.cpuSeconds / cost.seconds, gatewayCores, overdue: await readOverdue() };
  };
  const [figures, otherRuleSeconds, load] = await Promise.all([
    sample(),
    longestWaitOfOtherRule(site, endMs),
    site.command("publish", { rate, seconds, startMs }),
  ]);
  return { ...figures, ...load, otherRuleSeconds };
}

/** The consumer has processed none of the visible events, and the rule makes one event of every stream due. */
async function measureForgotten(site, scale) {
  await ask(site, "DELETE", consumerPath);
  await site.setAge(365 * 86_400);
  await pause(2000); // A round under the old rule may still be running.
  const oldest = await oldestVisible(site.sql);
  await save(site, await positionAt(site, oldest.position - 1));
  const readOverdue = await site.setAge(Math.floor(oldest.age - scale.streams / scale.rate));
  const held = await measurePhase(site, scale, readOverdue);
  if ((await oldestVisible(site.sql)).position !== oldest.position) held.fault ??= "the rule deleted an unprocessed event";
  await ask(site, "DELETE", consumerPath);
  return [held, await measurePhase(site, scale, readOverdue)];
}

/** Returns the figures of each phase. The phases follow each other on one store. */
export function consumers(site, scale) {
  return site.whileServing("live", async () => {
    await setRule(site.gateway, "other", { count: 0 });
    const { readOverdue, scan } = await startDeleting(site, scale);
    say(`  retention has ${scan.isFinished ? "" : "not "}caught up after ${scan.seconds.toFixed(1)} s`);
    const none = await measurePhase(site, scale, readOverdue);
    const working = await whileConsuming(site, () => measurePhase(site, scale, readOverdue));
    for (const phase of [none, working]) if (!keepsUp(phase.overdue)) phase.fault ??= "retention falls behind";
    const [forgotten, deleted] = await measureForgotten(site, scale);
    return { None: none, Working: working, Forgotten: forgotten, "Forgotten, then deleted": deleted };
  });
}
