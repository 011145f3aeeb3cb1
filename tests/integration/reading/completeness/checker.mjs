// Compares a recorded read with the model. The comparison is pure, so a test can repeat it with a changed record.

import { filters, hasCursor, keepsTable } from "./model.mjs";

/**
 * @typedef {object} Read
 * @property {string} scenario
 * @property {import("./readers.mjs").Reader} reader
 * @property {import("./model.mjs").Request} request
 * @property {import("./model.mjs").Model} before The model when the read started.
 * @property {import("./model.mjs").Model} after The model when it had ended.
 * @property {import("./observation.mjs").Observation} seen
 * @property {boolean} isMirror
 */

export const reasons = ["trimmed", "compacted", "rows-lost", "snapshot-trimmed", "search-stopped", "stale"];
export const searchLimit = 100_000;

/** The part of a read that concerns one stream. */
class StreamRead {
  /** @param {Read} read @param {string} stream */
  constructor(read, stream) {
    Object.assign(this, read, { stream });
    const { reader, request, before, after, seen } = read;
    Object.assign(this, before.select(request, stream));
    this.passes = filters[request.filter].passes;
    this.later = after.eventsOf(stream).filter(({ id }) => id > before.lastId);
    this.received = seen.events.filter((event) => event.stream === stream);
    this.gaps = seen.gaps.filter((gap) => !gap.stream || gap.stream === stream);
    const origin = request.start === "resume" && !reader.lacksEpoch ? before.bookmark : before;
    this.hasNewEpoch = origin.streams[stream].epoch !== after.streams[stream].epoch;
    const hasCompacted = this.wanted.some(({ loss }) => loss === "compacted");
    this.readsKept = Boolean(reader.includesKept) && request.start === "oldest" && !request.match && hasCompacted;
    this.wasRestored = origin.restores !== after.restores;
  }

  lossAtStart = ({ id }) => this.before.lossOf(id);
  lossAtEnd = ({ id }) => this.after.lossOf(id);

  /** A WebSocket without a `ref` is not told that its history is short, but it is owed a gap if its cursor was trimmed. */
  wasTold(reason) {
    if (this.reader.lacksSignals && ["trimmed", "compacted"].includes(reason))
      return !hasCursor(this.request) && this.justifiesReason(reason, this.lossAtStart);
    return this.seen.reasons.includes(reason) || this.seen.laterReasons.includes(reason);
  }

  *faults() {
    const { reader, request, received, seen, stream } = this;
    if (this.hasNewEpoch) {
      const hasContinued = received.some(({ id }) => id > this.before.lastId);
      if (hasContinued && this.gaps.length === 0) yield "continued in a new epoch without a gap";
      // After a restore, sequence numbers repeat, and the reader has been told to discard its events.
      if (this.wasRestored && this.gaps.length > 0 && (request.match || reader.continuesAfterGap)) return;
    }
    yield* this.wrongEvents();
    const missing = (keepsTable(request) ? this.missingRows() : this.missingEvents()).filter((event) => !this.isExplained(event));
    if (missing.length > 0) yield `was not told that it missed ${missing.map((event) => `${event.sequence} (${this.lossAtEnd(event) ?? "stored"})`)}`;
    if (seen.hasStopped && received.length === 0) return;
    if (this.snapshot?.loss && !this.wasTold("snapshot-trimmed")) yield "was not told that the snapshot was trimmed";
    const { isStale } = (reader.follows ? this.after : this.before).streams[stream];
    if (isStale && !this.wasTold("stale")) yield "was not told that the stream is stale";
  }

  *wrongEvents() {
    const { request } = this;
    // In a pattern, older events of other streams take the place of lost ones among the last N.
    const hasSubstitutes = request.match && request.start === "last";
    const continuesAsLog = this.reader.continuesAfterGap && this.gaps.length > 0;
    const allowed = [...(hasSubstitutes || continuesAsLog ? this.possible : this.wanted), ...this.later];
    const getsRemovals = keepsTable(request) && filters[request.filter].options.where;
    let previous = 0;
    for (const { id, sequence } of this.received) {
      const event = allowed.find((one) => (id ? one.id === id : one.deleted || !this.passes(one)) && one.sequence === sequence);
      if (!event || !(this.passes(event) || (getsRemovals && !id))) yield `got the unexpected event ${sequence}`;
      // A pattern's table can repeat rows that compaction has moved into its load.
      const mayRepeat = request.match && request.start === "latest" && this.later.some(({ loss }) => loss);
      if (sequence <= previous && !mayRepeat) yield `got event ${sequence} after ${previous}`;
      previous = sequence;
    }
  }

  missingEvents() {
    const { reader, received } = this;
    const later = this.later.filter(({ id }) => reader.follows || received.some((event) => event.id > id));
    const due = [...this.wanted, ...later].filter((event) => this.passes(event) && !(event.deleted && reader.lacksTombstones));
    return due.filter((event) => !received.some(({ sequence }) => sequence === event.sequence));
  }

  /** A subscriber must end with the newest version of each row. Another reader may have any version since its start. */
  missingRows() {
    const shownId = (event) => (event && !event.deleted && this.passes(event) ? event.id : undefined);
    const keys = new Set([...this.wanted, ...this.later].map(({ key }) => key).filter(Boolean));
    return [...keys].flatMap((key) => {
      const hasKey = (event) => event.key === key;
      const versions = [this.wanted.findLast(hasKey), ...this.later.filter(hasKey)].slice(this.reader.follows ? -1 : 0);
      return versions.map(shownId).includes(this.received.findLast(hasKey)?.id) ? [] : [versions.find(Boolean)];
    });
  }

  isRow({ id, key, deleted }) {
    return Boolean(key) && !deleted && this.after.eventsOf(this.stream).findLast((event) => event.key === key)?.id === id;
  }

  /** True if the reader was told of this missing event in a way that fits its loss. */
  isExplained(event) {
    const { reader, request, seen } = this;
    const isUnreached = this.received.every(({ id }) => !id || (reader.isBackward ? id > event.id : id < event.id));
    // A table that ends with a gap is discarded as a whole.
    if (seen.hasStopped && (isUnreached || keepsTable(request))) return true;
    const loss = this.lossAtEnd(event);
    if (!loss) return this.wasTold("search-stopped") && event.sequence <= this.before.streams[this.stream].head - searchLimit;
    if ((request.match || reader.continuesAfterGap) && this.gaps.length > 0) return true;
    if (request.start === "latest" && event.id <= this.before.lastId)
      return [this.lossAtStart(event), loss].includes("trimmed") && this.wasTold("rows-lost");
    // The reason `trimmed` covers what compaction has deleted, but not the rows that it has kept.
    if (this.readsKept && loss === "compacted") return this.wasTold("trimmed") && !this.isRow(event);
    const reasonFor = (kind) => (kind === "compacted" ? "compacted" : "trimmed");
    if (this.lossAtStart(event) && this.wasTold(reasonFor(this.lossAtStart(event)))) return true;
    // A backward reader stops at the first loss, and does not ask for older events.
    // So does the search for the last events of a pattern, because the journal has no entry for those events.
    if (request.match && request.start === "last" && this.lossAtStart(event) && this.wasTold("compacted")) return true;
    if (reader.isBackward && isUnreached && this.wasTold("compacted")) return true;
    // A reason at the start does not cover a later loss.
    return Boolean(reader.skips) && seen.laterReasons.includes(reasonFor(loss));
  }

  justifiesReason(reason, lossOf) {
    const { request, stream } = this;
    const losses = [...this.possible, ...this.later].map(lossOf);
    const hasLostEvents = losses.includes("trimmed") || losses.includes("deleted");
    switch (reason) {
      case "trimmed":
        return hasLostEvents || this.readsKept;
      case "compacted":
        // Compaction can pass a pattern's reader even after it has loaded its table.
        if (request.match && this.later.some((event) => lossOf(event) && event.wasCompacted)) return true;
        return losses.includes("compacted") && request.start !== "latest";
      case "rows-lost":
        return hasLostEvents && keepsTable(request);
      case "snapshot-trimmed":
        return request.start === "snapshot" && this.possible.some((event) => event.isSnapshot && event.loss);
      case "search-stopped":
        return !request.continuesSearch && this.before.streams[stream].head > searchLimit;
      case "stale":
        // A mirror copies a stream again if it has a new epoch.
        return (lossOf === this.lossAtStart ? this.before : this.after).streams[stream].isStale || (this.isMirror && this.hasNewEpoch);
      default:
        return false;
    }
  }

  /** A gap has no reason if the transport cannot give one, as with an aborted range. */
  justifiesGap({ stream, reason }) {
    const { request } = this;
    if (stream && stream !== this.stream) return false;
    if (this.hasNewEpoch && (reason !== "trimmed" || request.match || this.reader.lacksEpoch)) return true;
    // A pattern's log includes the deletions of its streams.
    if (request.match && !["live", "latest"].includes(request.start) && reason !== "trimmed" && this.before.streams[this.stream].epoch > 0)
      return true;
    if (reason && reason !== "trimmed") return false;
    const isLost = (event) => this.lossAtEnd(event) && (this.lossAtEnd(event) !== "compacted" || request.match || !keepsTable(request));
    if (this.later.some(isLost)) return true;
    if (request.start !== "latest") return this.possible.some(isLost);
    // A reader that knows of lost rows must be able to finish its load.
    return (
      !this.seen.reasons.includes("rows-lost") &&
      this.possible.some((event) => event.loss !== "trimmed" && ["trimmed", "deleted"].includes(this.lossAtEnd(event)))
    );
  }
}

/** @param {Read} read @returns {string[]} The ways in which the read breaks the rule. */
export function faultsOf(read) {
  const { seen } = read;
  if (seen.error) return [`failed: ${seen.error.message}`];
  const partsSince = (before) => read.request.streams.map((stream) => new StreamRead({ ...read, before }, stream));
  const parts = partsSince(read.before);
  const finalParts = read.reader.reloads ? partsSince(read.after) : parts;
  const falseAlarms = [
    ...seen.reasons.filter((reason) => !parts.some((part) => part.justifiesReason(reason, part.lossAtStart))),
    ...seen.laterReasons.filter((reason) => !parts.some((part) => [part.lossAtStart, part.lossAtEnd].some((at) => part.justifiesReason(reason, at)))),
    ...seen.gaps.filter((gap) => !parts.some((part) => part.justifiesGap(gap))).map((gap) => `of the gap ${JSON.stringify(gap)}`),
  ];
  return [
    ...finalParts.flatMap((part) => [...part.faults()].map((fault) => `${part.stream}: ${fault}`)),
    ...falseAlarms.map((alarm) => `was told ${alarm} without cause`),
  ];
}
