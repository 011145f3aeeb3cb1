// A gateway whose clock the test controls, through preloaded/test_clock.cpp. Its timers run at a tenth of their speed, so they do not
// expire while the machine is busy, and advance() makes them expire at once. It does not affect Postgres, the kernel's timers, or
// the calendar, on which the times of events, retention by age and the expiry of tokens depend.

import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";
import { env } from "node:process";
import { setTimeout as pause } from "node:timers/promises";
import { operatorFile } from "./credentials.mjs";
import { program, startGateway } from "./gateway.mjs";
import { call } from "./http.mjs";

const library = env.STREAMLD_TEST_CLOCK ?? join(dirname(program), "tests/libtest_clock.so");
const libraryWaitMs = 10;

const wordsOf = (...numbers) => BigInt64Array.from(numbers, (number) => BigInt(Math.round(number)));

/**
 * Like startGateway(), but the gateway has `advance(seconds)`. With one shard, that returns when the due timers have run. With `date`,
 * the calendar starts at that time, and the timers have their usual speed.
 *
 * A static executable loads no library. It has `hasTestClock` false, and advance() then takes real time.
 */
export async function startWithClock(t, { date, ...options } = {}) {
  const file = operatorFile("", t);
  const descriptor = openSync(file, "r+");
  const write = (...words) => writeSync(descriptor, wordsOf(...words), { position: 0 });
  let advancedMs = 0;
  write(0, date ? 1 : 10, date ? (date - Date.now()) / 1000 : 0);
  t.after(() => {
    write(advancedMs, 1); // The gateway's shutdown, which follows, has the usual speed.
    closeSync(descriptor);
  });
  const variables = [
    `LD_PRELOAD=${library} ${env.LD_PRELOAD ?? ""}`,
    `TEST_CLOCK_FILE=${file}`,
    `ASAN_OPTIONS=${env.ASAN_OPTIONS ?? ""}:verify_asan_link_order=0`,
  ];
  const gateway = await startGateway(t, { ...options, under: ["env", ...variables] });
  gateway.hasTestClock = readFileSync(`/proc/${gateway.pid}/maps`, "utf8").includes("libtest_clock");
  gateway.advance = async (seconds) => {
    if (!gateway.hasTestClock) return pause(1000 * seconds);
    advancedMs += 1000 * seconds;
    write(advancedMs);
    // After this pause, the kernel has woken each event loop. The shard runs its timers at the latest after the first request.
    await pause(libraryWaitMs + 2);
    for (const _ of [1, 2]) await call(gateway, "GET", "/healthz", { fresh: true });
  };
  return gateway;
}

/** Advances the clock in steps until `promise` settles, and returns its result. After `seconds`, it only waits. */
export async function advanceUntil(gateway, promise, seconds) {
  let isSettled = false;
  const settled = promise.finally(() => (isSettled = true));
  settled.catch(() => {}); // The caller gets the error below.
  for (let passed = 0; !isSettled && passed < seconds; passed += 0.25) await gateway.advance(0.25);
  return settled;
}
