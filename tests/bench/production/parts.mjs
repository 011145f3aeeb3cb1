// The measurements of the production workload. Each takes the sites and the scale, and returns its figures.

import { cpus } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { oldestVisible, publishToEveryTenth, redate } from "./store.mjs";

/** Retention runs once per second, so an event is normally overdue by up to one second and the duration of a round. */
export const limits = { visibleSeconds: 2, storedSeconds: 5, delayMs: 500 };

export const say = (text) => process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);

export const pauseUntil = (unixMs) => pause(Math.max(0, unixMs - Date.now()));
export const keepsUp = ({ visible, stored }) => visible <= limits.visibleSeconds && stored <= limits.storedSeconds;

/**
 * Sets a rule under which five seconds of events are already overdue. These are scattered over the streams, so retention catches up only
 * when the gateways have scanned all streams.
 */
export async function startDeleting(site, { scanSecondsMax }) {
  const readOverdue = await site.setAge(Math.floor((await oldestVisible(site.sql)).age) - 5);
  const deadline = Date.now() + scanSecondsMax * 1000;
  let isFinished = false;
  const cost = await site.measure(async () => {
    while (!isFinished && Date.now() < deadline) {
      await pause(500);
      isFinished = keepsUp(await readOverdue());
    }
  });
  return { readOverdue, scan: { ...cost, isFinished } };
}

/** The cores that the site's Postgres uses in each of ten equal intervals. */
async function sampleCores(site, startMs, seconds) {
  const cores = [];
  await pauseUntil(startMs);
  for (let interval = 1; interval <= 10; interval += 1) {
    const cost = await site.measure(() => pauseUntil(startMs + interval * seconds * 100));
    cores.push(cost.cpuSeconds / cost.seconds);
  }
  return cores;
}

/** The two sites run at the same time, so that changes in the host's speed affect both. */
function retention([ruled, plain], scale) {
  const { rate, seconds } = scale;
  const measure = async () => {
    const { readOverdue, scan } = await startDeleting(ruled, scale);
    say(`  retention has ${scan.isFinished ? "" : "not "}caught up after ${scan.seconds.toFixed(1)} s; publishing for ${seconds} s`);
    const overdueAtStart = await readOverdue();
    const startMs = Date.now() + 1000;
    const sample = async () => {
      const [withRule, withoutRules] = await Promise.all([ruled, plain].map((site) => sampleCores(site, startMs, seconds)));
      return { withRule, withoutRules, overdueAtEnd: await readOverdue() };
    };
    const [figures, ...loads] = await Promise.all([sample(), ...[ruled, plain].map((site) => site.command("publish", { rate, seconds, startMs }))]);
    return { scan, overdueAtStart, ...figures, loads, fault: loads.find(({ fault }) => fault)?.fault };
  };
  return plain.whileServing("live", () => ruled.whileServing("live", measure));
}

/** Runs two builds with the rule at the same time, because the host's speed can change by more than they differ. */
export function paired(sites, scale) {
  const { rate, seconds } = scale;
  const measure = async () => {
    await Promise.all(sites.map((site) => startDeleting(site, scale)));
    const startMs = Date.now() + 1000;
    const load = async (site) => {
      const [cores, { fault }] = await Promise.all([sampleCores(site, startMs, seconds), site.command("publish", { rate, seconds, startMs })]);
      if (fault) throw new Error(fault);
      return cores;
    };
    return Promise.all(sites.map(load));
  };
  return sites[0].whileServing("live", () => sites[1].whileServing("live", measure));
}

/** The site has no rule, because the figures would otherwise include whatever part of the scan overlaps with the subscribers' return. */
async function restart(sites, { subscribers, rounds }) {
  const site = sites.at(-1);
  const missEvents = async (cost) => {
    await site.command("disconnect");
    await publishToEveryTenth(site.sql, subscribers);
    await pause(1000); // The gateways add these events to the journal before they stop.
    return cost;
  };
  const costs = { resume: [], latest: [] };
  await site.whileServing("live", missEvents);
  for (let round = 1; round <= rounds; round += 1) {
    say(`  round ${round} of ${rounds}`);
    costs.resume.push(await site.whileServing("resume", (cost) => cost));
    costs.latest.push(await site.whileServing("latest", missEvents));
  }
  return costs;
}

function failureOf({ fault, acknowledgementMs, deliveryMs, overdue }) {
  if (fault) return fault;
  if (!keepsUp(overdue)) return "retention falls behind";
  return Math.max(acknowledgementMs, deliveryMs) > limits.delayMs ? "too slow" : null;
}

/** The cores that Postgres uses during a step, and those that are idle. They show whether the processor limits the rate. */
async function coresOfStep(site, startMs, seconds) {
  const idleSeconds = () => cpus().reduce((total, { times }) => total + times.idle / 1000, 0);
  await pauseUntil(startMs);
  const idleBefore = idleSeconds();
  const cost = await site.measure(() => pauseUntil(startMs + seconds * 1000));
  return { postgresCores: cost.cpuSeconds / cost.seconds, idleCores: (idleSeconds() - idleBefore) / cost.seconds };
}

/**
 * Runs the rates in order until one fails. A change of the rule would make the gateways scan all streams again, so the events are dated
 * for all steps in advance. The scan runs during a warm-up step. Two idle seconds separate the steps.
 */
async function climb(site, rates, { rate: warmUpRate, stepSeconds: seconds }) {
  const schedule = [warmUpRate, ...rates].map((rate, index) => ({ rate, offset: index * (seconds + 2) }));
  const origin = await redate(site.sql, schedule, seconds);
  return site.whileServing("live", async () => {
    const firstSecond = Math.ceil(Date.now() / 1000) + 1;
    const readOverdue = await site.setAge(firstSecond - origin);
    const steps = [];
    for (const { rate, offset } of schedule) {
      const startMs = (firstSecond + offset) * 1000;
      const atEnd = pauseUntil(startMs + seconds * 1000).then(readOverdue);
      const [load, overdue, cores] = await Promise.all([
        site.command("publish", { rate, seconds, startMs }),
        atEnd,
        coresOfStep(site, startMs, seconds),
      ]);
      const step = { rate, ...load, ...cores, overdue };
      if (offset === 0 && !step.fault && keepsUp(overdue)) continue;
      const failure = offset === 0 ? (step.fault ?? "retention does not catch up during the warm-up") : failureOf(step);
      say(`  ${rate} per second: ${failure ?? "sustained"}`);
      steps.push({ ...step, failure });
      if (failure) break;
    }
    return steps;
  });
}

/** Doubles the rate until a step fails, and then raises the best rate by quarters. */
async function rate([site], scale) {
  const highestOf = (steps) => Math.max(0, ...steps.filter(({ failure }) => !failure).map((step) => step.rate));
  const doubled = Array.from({ length: scale.doublings + 1 }, (_, index) => scale.rate * 2 ** index);
  const steps = await climb(site, doubled, scale);
  const refined = [1.25, 1.5, 1.75].map((factor) => factor * highestOf(steps));
  if (highestOf(steps) > 0) steps.push(...(await climb(site, refined, scale)));
  return { steps, highest: highestOf(steps), isLowerBound: steps.every(({ failure }) => !failure) };
}

export const parts = { retention, restart, rate };
