// Decides which subscription at the gateway serves a reader. The gateway allows one subscription to a stream or pattern
// per connection, so a reader that cannot share one needs another connection.

import type { Start, Subject, View } from "../protocol/wire.js";
import { unionOf } from "../readers/local_filter.js";
import { canAskAlong, canJoin, type Progress } from "../readers/subscription_state.js";

export interface ReaderFacts {
  readonly subject: Subject;
  readonly progress: Progress;
  readonly nextStart: Start;
  readonly view: View;
  /** Defined if the client can apply the view's filters. */
  readonly filter: object | undefined;
  /** True if the reader starts near the head, and accepts a wider subscription to save a connection. Charts do. */
  readonly sharesEagerly: boolean;
  /** Equal for readers that have received the same staleness signals. */
  readonly staleness: string;
}

export interface ConnectionFacts {
  /** The readers of the connection's subscription to this topic. Empty if it has none. */
  readonly readers: readonly ReaderFacts[];
  /** True if that subscription is wider than a reader's view, so that its readers filter locally. */
  readonly isMerged: boolean;
  readonly isFull: boolean;
  readonly usesHttp: boolean;
}

/**
 * - `join`: the reader shares the subscription of that connection as it is.
 * - `widen`: that subscription restarts with a cursor and a view that include the reader's.
 * - `connect`: the reader gets its own subscription on that connection, which may have to be created.
 * - `wait`: the reader stays where it is, or without a subscription.
 */
export type Placement = readonly [
  action: "join" | "widen" | "connect" | "wait",
  connection: number,
];

/** Views are merged once a stream uses this many connections. SSE competes for a browser's six HTTP/1.1 connections. */
const webSocketsPerTopic = 16;
const eventStreamsPerTopic = 4;
/** How many filtered readers of a stream catch up at once. */
const loadingMax = 16;

/** Places a new reader, or moves a live one to a subscription that it can share. */
export function place(reader: ReaderFacts, connections: readonly ConnectionFacts[]): Placement {
  const current = connections.findIndex(({ readers }) => readers.includes(reader));
  const rules =
    current < 0 ? startRules(reader, connections) : moveRules(reader, connections, current);
  for (const [action, applies] of rules) {
    const index = connections.findIndex(applies);
    if (index >= 0) return [action, index];
  }
  return current < 0 ? ["connect", connections.length] : ["wait", current];
}

/** The first rule that applies to any connection decides. */
type Rule = readonly [Placement[0], (connection: ConnectionFacts, index: number) => boolean];

function startRules(reader: ReaderFacts, connections: readonly ConnectionFacts[]): Rule[] {
  const loading = connections.filter(
    ({ readers: [peer] }) => peer && canMerge(peer) && !isLive(peer),
  );
  return [
    ["join", ({ readers: [peer] }) => !!peer && hasSameRequest(reader, peer)],
    ["widen", (connection) => reader.sharesEagerly && acceptsEagerly(reader, connection)],
    ["wait", () => canMerge(reader) && loading.length >= loadingMax],
    ["connect", ({ readers, isFull }) => readers.length === 0 && !isFull],
  ];
}

function moveRules(
  reader: ReaderFacts,
  connections: readonly ConnectionFacts[],
  current: number,
): Rule[] {
  const { isMerged, usesHttp } = connections[current] as ConnectionFacts;
  if (isMerged) return [];
  const hasManyViews =
    connections.some((connection) => connection.isMerged) ||
    connections.filter(({ readers }) => readers.length > 0).length >=
      (usesHttp ? eventStreamsPerTopic : webSocketsPerTopic);
  const canWiden = ({ readers }: ConnectionFacts, index: number) =>
    hasManyViews && index !== current && readers.length > 0 && canMergeAll(reader, readers);
  return [
    // Readers move only to earlier connections, so that two of them cannot swap places.
    [
      "join",
      ({ readers: [peer], isMerged }, index) =>
        index < current && !isMerged && !!peer && receivesSame(reader, peer),
    ],
    ["widen", (connection, index) => connection.isMerged && canWiden(connection, index)],
    ["widen", canWiden],
  ];
}

const isLive = ({ progress }: ReaderFacts): boolean => progress.state === "live";

const isTable = ({ progress }: ReaderFacts): boolean => progress.latestThrough !== undefined;

export const areEqual = (a: object, b: object): boolean => JSON.stringify(a) === JSON.stringify(b);

/** Removals include compacted events, which a subscription without `where` gets only if it reads a table. */
const canMerge = (reader: ReaderFacts): boolean =>
  !!reader.filter && (isTable(reader) || !reader.view.removals);

const hasSameRequest = (reader: ReaderFacts, peer: ReaderFacts): boolean =>
  canAskAlong(reader.progress, peer.progress) &&
  areEqual([reader.view, reader.nextStart], [peer.view, peer.nextStart]);

/** True if the reader misses nothing if it receives only what the peer does from now on. */
const receivesSame = (reader: ReaderFacts, peer: ReaderFacts): boolean =>
  canJoin(reader.progress, peer.progress) &&
  // The gateway omits a removal if the peer never received the row, but with conflation this reader may have.
  !(reader.view.conflate && reader.view.where) &&
  (!reader.subject.match || reader.progress.start.after === peer.progress.start.after) &&
  reader.staleness === peer.staleness &&
  areEqual(reader.view, peer.view);

function canMergeAll(reader: ReaderFacts, peers: readonly ReaderFacts[]): boolean {
  const all = [...peers, reader];
  const isCompatible = (one: ReaderFacts) =>
    canMerge(one) &&
    isLive(one) &&
    isTable(one) === isTable(reader) &&
    one.progress.epoch === reader.progress.epoch;
  return all.every(isCompatible) && !!unionOf(all.map(({ view }) => view));
}

const acceptsEagerly = (reader: ReaderFacts, { readers, isMerged }: ConnectionFacts): boolean =>
  readers.some((peer) => peer.sharesEagerly && peer.progress.epoch === reader.progress.epoch) &&
  ([...readers, reader].every(canMerge) ||
    (!isMerged && readers.every((peer) => areEqual(peer.view, reader.view))));
