// The only writer of a stream, with a subscriber on each transport. It takes one step at a time, so it knows exactly what the
// store may hold after a crash: the state that was acknowledged, or that behind the one step whose answer is missing.

import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { at } from "../../support/http.mjs";
import { liveTransports } from "../../support/transports.mjs";
import { until } from "../../support/wait.mjs";
import { ask } from "./interruption.mjs";
import { absent, horizonOf } from "./steps.mjs";
import { Subscriber } from "./subscriber.mjs";

const outline = (state) => JSON.stringify({ ...state, events: state.events.length });

export class Author {
  state = absent(0);
  /** Steps that were acknowledged; of those without an answer, how many were found done, and how many not. */
  tally = { acknowledged: 0, done: 0, undone: 0 };
  #unanswered = null;
  #epoch = null;
  #subscribers = [];
  #pattern = { position: 0, cursor: 0 };

  constructor(stream) {
    this.stream = stream;
  }

  /** Resolves when it is acknowledged and every subscriber has it. */
  async take(gateway, step) {
    for (const subscriber of this.#subscribers) await subscriber.attend(gateway, this.state);
    this.#unanswered = step(this.state, this.stream);
    await this.#send(gateway);
    await this.#letSubscribersCatchUp(gateway);
  }

  /** After a crash: judges the store, repeats what has no answer, and lets the subscribers resume. It may itself be interrupted. */
  async audit(gateway) {
    const furthest = this.#unanswered?.next ?? this.state;
    for (const subscriber of this.#subscribers) await subscriber.hearOut(gateway, furthest);
    const stored = await this.#readState(gateway);
    const isDone = isDeepStrictEqual(stored, furthest);
    assert.ok(isDone || isDeepStrictEqual(stored, this.state), `${this.stream}: acknowledged ${outline(this.state)}, stored ${outline(stored)}`);
    for (const subscriber of this.#subscribers) subscriber.assertSawNoMoreThan(stored);
    this.state = stored; // It was read, so it must stay.
    if (this.#unanswered) {
      await this.#send(gateway);
      this.tally[isDone ? "done" : "undone"] += 1;
    }
    await this.#letSubscribersCatchUp(gateway);
    await this.#resumePattern(gateway);
  }

  leave() {
    for (const subscriber of this.#subscribers) subscriber.leave();
  }

  async #send(gateway) {
    const { method, path, headers, body, statuses, next } = this.#unanswered;
    const answer = await ask(gateway, statuses, method, at(this.stream, path), { headers, body });
    if (headers?.["idempotency-key"]) assert.equal(answer.json.last ?? answer.json.sequence, next.head, `${this.stream}: stored exactly once`);
    this.state = next;
    this.#unanswered = null;
    this.tally.acknowledged += 1;
  }

  async #letSubscribersCatchUp(gateway) {
    if (this.state.exists && !this.#epoch) {
      this.#epoch = (await ask(gateway, [200], "GET", at(this.stream))).json.epoch;
      const place = { after: horizonOf(this.state), epoch: this.#epoch };
      this.#subscribers = liveTransports.map((transport) => new Subscriber(transport, this.stream, place));
    }
    for (const subscriber of this.#subscribers) await subscriber.catchUp(gateway, this.state);
    if (this.state.exists) return;
    this.leave();
    this.#subscribers = [];
    this.#epoch = null;
  }

  async #readState(gateway) {
    const info = await ask(gateway, [200, 404], "GET", at(this.stream));
    if (info.status === 404) return absent(this.state.head);
    const { head, epoch, closed = false } = info.json;
    assert.equal(epoch, this.#epoch ?? epoch, `${this.stream}: a crash changes no epoch`);
    const range = await ask(gateway, [200], "GET", at(this.stream, "/events"), { headers: { accept: "application/x-ndjson" } });
    const events = (range.text.match(/.+/g) ?? []).map((line) => JSON.parse(line));
    for (const [i, { sequence }] of events.entries()) assert.equal(sequence, head - events.length + 1 + i, `${this.stream}: dense numbers`);
    const { offset } = (await ask(gateway, [200], "GET", at(this.stream, "/consumers/c"))).json;
    return { exists: true, head, events: events.map(({ payload }) => payload), closed, offset };
  }

  /** A reader of a pattern goes on from the position that it had at the audit before. */
  #resumePattern(gateway) {
    const reader = this.#pattern;
    reader.cursor = Math.max(reader.cursor, horizonOf(this.state));
    return until(async () => {
      const page = (await ask(gateway, [200], "GET", `/events?prefix=${this.stream}&after=${reader.position}&limit=1000`)).json;
      for (const { sequence } of page.events) {
        assert.equal(sequence, reader.cursor + 1, `${this.stream}: a pattern's reader got ${sequence} behind ${reader.cursor}`);
        reader.cursor = sequence;
      }
      reader.position = page.next;
      return reader.cursor === this.state.head;
    }, `a pattern's reader has all of ${this.stream}`);
  }
}

/** What these authors went through, for a test's report. */
export function report(tallies) {
  const sum = (name) => tallies.reduce((total, tally) => total + tally[name], 0);
  return `${sum("acknowledged")} steps acknowledged; of those without an answer ${sum("done")} were stored and ${sum("undone")} not`;
}
