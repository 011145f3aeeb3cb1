// Tells what a crash may do to a request (a broken connection, a 503) from what it may not: any other error is a finding.

import assert from "node:assert/strict";
import { call } from "../../support/http.mjs";
import { until } from "../../support/wait.mjs";

export class Interruption extends Error {}

const isInterruption = (error) =>
  error instanceof Interruption || error.status === 503 || ["ECONNRESET", "ECONNREFUSED", "EPIPE"].includes(error.code);

/** An answer that has one of these statuses. */
export async function ask(gateway, statuses, method, path, options) {
  const answer = await call(gateway, method, path, options);
  if (answer.status === 503) throw new Interruption(answer.text);
  if (!statuses.includes(answer.status)) assert.fail(`${method} ${path}: ${answer.status} ${answer.text}`);
  return answer;
}

/** Waits for all the work, and resolves to an interruption that has ended some of it, if any. */
export async function interruptionOf(work) {
  const errors = (await Promise.allSettled(work)).filter(({ status }) => status === "rejected").map(({ reason }) => reason);
  for (const error of errors) if (!isInterruption(error)) throw error;
  return errors[0];
}

/** Begins the work again until nothing interrupts it. */
export const insist = (work) => until(async () => !(await interruptionOf([work()])), "the store answers again");
