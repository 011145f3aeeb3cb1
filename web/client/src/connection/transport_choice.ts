// Decides when a connection falls back to another transport, retries, or returns to a better transport. The state
// machine is pure: the connection performs the actions, and reports their outcomes as events.

import type { LinkEnd } from "../transports/link.js";
import { type Transport, usesHttp } from "../transports/transports.js";
import { type Backoff, retryDelay } from "./backoff.js";

export interface TransportState {
  /** The transport of the current or last link. */
  readonly transport: Transport;
  /** How many times in a row the connection has had to wait. */
  readonly failures: number;
  /** How many times the better transports have been tested. */
  readonly tests: number;
}

export interface TransportContext {
  /** In the order of preference. */
  readonly transports: readonly Transport[];
  /** The transport that last worked for any connection of the client. */
  readonly lastTransport?: Transport;
  readonly retry: Backoff;
  readonly canShare: boolean;
  /** False if the next attempt would have the same credential. */
  readonly canRenew: boolean;
  readonly isIdle: boolean;
  readonly isOffline: boolean;
  /** In [0, 1). */
  readonly random: number;
}

export type TransportEvent =
  | { readonly type: "start" }
  /** The gateway has served its first request on this link. */
  | { readonly type: "served" }
  /** `transport` is the best one that has passed the test. */
  | { readonly type: "tested"; readonly transport?: Transport | undefined }
  | ({ readonly type: "lost" } & LinkEnd);

export type TransportAction =
  /** `open` opens a link on the transport of the new state. */
  | { readonly type: "open" | "keep" | "idle" | "close" }
  | { readonly type: "wait"; readonly delayMs: number }
  | { readonly type: "test"; readonly delayMs: number; readonly transports: readonly Transport[] };

type Transition = readonly [TransportState, TransportAction];

/** The client keeps to a transport that has worked for this many failures, because the gateway may just be restarting. */
const toleratedFailures = 3;
/** The pauses before each test of the better transports. After these, it is `testIntervalMs`. */
const testDelaysMs = [1000, 30_000, 120_000];
const testIntervalMs = 600_000;

export const fallbackOf = (
  transport: Transport,
  transports: readonly Transport[],
): Transport | undefined => transports[transports.indexOf(transport) + 1];

export function chooseTransport(
  state: TransportState,
  event: TransportEvent,
  context: TransportContext,
): Transition {
  const proven = state.failures < toleratedFailures ? context.lastTransport : undefined;
  switch (event.type) {
    case "start": {
      const best = context.transports.find((one) => one !== "shared" || context.canShare) ?? "sse";
      return open({ ...state, tests: 0 }, best !== "shared" && usesHttp(proven) ? proven : best);
    }
    case "served":
      return testLater({ ...state, failures: 0 }, context);
    case "tested": {
      const tested = { ...state, tests: state.tests + 1 };
      return event.transport ? open(tested, event.transport) : testLater(tested, context);
    }
    case "lost":
      // A successful publish can have proven an HTTP link whose event streams are blocked.
      return recover(state, event, context, state.transport === proven && !usesHttp(proven));
  }
}

const open = (state: TransportState, transport: Transport): Transition => [
  { ...state, transport },
  { type: "open" },
];

/** An outage of the gateway looks like a blocked transport, so the better ones are tested again once it is serving. */
function testLater(state: TransportState, context: TransportContext): Transition {
  const transports = context.transports
    .slice(0, context.transports.indexOf(state.transport))
    .filter((one) => one !== "shared");
  const delayMs = testDelaysMs[state.tests] ?? testIntervalMs;
  return [state, transports.length > 0 ? { type: "test", delayMs, transports } : { type: "keep" }];
}

function recover(
  state: TransportState,
  { mayBeBlocked, isRefused, retryAfter }: LinkEnd,
  { transports, retry, canRenew, isIdle, isOffline, random }: TransportContext,
  isProven: boolean,
): Transition {
  if (isRefused && !canRenew) return [state, { type: "close" }];
  if (isIdle) return [state, { type: "idle" }];
  const hasReachedGateway = isRefused || retryAfter !== undefined;
  const fallback = fallbackOf(state.transport, transports);
  if (fallback && mayBeBlocked && !hasReachedGateway && !isProven) return open(state, fallback);
  // A browser can be wrong about the network, and a gateway on the same machine needs none, so the client still retries.
  const wanted = isOffline ? Infinity : (retryAfter ?? 0);
  const delayMs = Math.max(
    Math.min(wanted, retry.maximum),
    retryDelay(state.failures, retry, random),
  );
  return [
    { ...state, failures: state.failures + 1 },
    { type: "wait", delayMs },
  ];
}
