// Rules and deletions, and waits for what rules do.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { at, call, publish, streamInfo } from "./http.mjs";
import { psqlOk } from "./postgres.mjs";
import { sqliteOk } from "./process.mjs";
import { until } from "./wait.mjs";

/** Of a stream's rule, or with a `*` at the end of a prefix's. */
export const rulePath = (scope) => (scope.endsWith("*") ? `/retention?prefix=${encodeURIComponent(scope.slice(0, -1))}` : at(scope, "/retention"));

export async function setRule(gateway, scope, rule) {
  const answer = await call(gateway, "PUT", rulePath(scope), { body: JSON.stringify(rule) });
  assert.equal(answer.status, 200, answer.text);
  return answer.json;
}

export const ruleOf = async (gateway, stream) => (await call(gateway, "GET", rulePath(stream))).json;

export async function deleteStream(gateway, stream) {
  const answer = await call(gateway, "DELETE", at(stream));
  assert.equal(answer.status, 204, answer.text);
}

export async function saveOffset(gateway, stream, consumer, offset) {
  const answer = await call(gateway, "PUT", at(stream, `/consumers/${encodeURIComponent(consumer)}`), { body: JSON.stringify({ offset }) });
  assert.equal(answer.status, 200, answer.text);
}

export async function savePosition(gateway, match, consumer, position) {
  const path = `/consumers/${encodeURIComponent(consumer)}?match=${encodeURIComponent(match)}`;
  const answer = await call(gateway, "PUT", path, { body: JSON.stringify({ position }) });
  assert.equal(answer.status, 200, answer.text);
}

/** Lets the consumer of a pattern process its next events, and returns its new position. */
export async function consumePattern(gateway, match, consumer, limit) {
  const { next } = (await call(gateway, "GET", `/events?${new URLSearchParams({ match, consumer, limit })}`)).json;
  await savePosition(gateway, match, consumer, next);
  return next;
}

/** Runs the statement that is for the gateway's engine. */
export const bySql = (gateway, { sqlite, postgres }) =>
  gateway.engine === "postgres" ? psqlOk(gateway.store, postgres) : sqliteOk(gateway.path, sqlite);

export const countOf = async (gateway, stream) => (await streamInfo(gateway, stream)).count;

/** Waits until so many events are left, and not fewer. */
export async function trimmedTo(gateway, stream, count) {
  await until(async () => (await countOf(gateway, stream)) <= count, `${stream} has ${count} events`);
  assert.equal(await countOf(gateway, stream), count, stream);
}

export const expired = (gateway, stream) => until(async () => (await call(gateway, "GET", at(stream))).status === 404, `${stream} is deleted`);

/** Returns when a round of rules that began after the call has ended: what it has left was meant to stay. */
export async function afterRound(gateway) {
  const witness = `witness-${randomUUID()}`;
  await setRule(gateway, witness, { count: 0 });
  for (const round of [1, 2]) {
    await publish(gateway, witness, round);
    await trimmedTo(gateway, witness, 0);
  }
  await deleteStream(gateway, witness);
}
