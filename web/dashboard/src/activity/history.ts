// The gateway's figures over time, from one reading of its metrics to the next.

import { type Metrics, quantile, total } from "./metrics.js";

/** Undefined where nothing was measured, or where the gateway was started anew in between. */
export interface Point {
  /** Unix seconds. */
  readonly at: number;
  readonly published: number | undefined;
  readonly delivered: number | undefined;
  readonly publishMedian: number | undefined;
  readonly publishSlow: number | undefined;
  readonly deliveryMedian: number | undefined;
  readonly deliverySlow: number | undefined;
  readonly websocket: number;
  readonly sse: number;
  readonly longpoll: number;
  readonly ndjson: number;
}

export interface History {
  readonly points: readonly Point[];
  readonly latest: Metrics | undefined;
  /** Why there are no figures, for people. */
  readonly fault: string | undefined;
  /** True if the user may not read the metrics. */
  readonly isForbidden?: boolean;
}

export const noHistory: History = { points: [], latest: undefined, fault: undefined };

const pointsKept = 900; // Half an hour.

export function record(history: History, now: Metrics, at: number): History {
  const points = [...history.points.slice(1 - pointsKept), pointOf(history, now, at)];
  return { points, latest: now, fault: undefined };
}

function pointOf({ latest, points }: History, now: Metrics, at: number): Point {
  const seconds = at - (points.at(-1)?.at ?? at);
  const isSameProcess =
    latest !== undefined &&
    total(latest, "connections_opened_total") <= total(now, "connections_opened_total");
  const before = isSameProcess && seconds > 0 ? latest : undefined;
  const perSecond = (name: string) => before && (total(now, name) - total(before, name)) / seconds;
  const time = (histogram: string, share: number) =>
    before && quantile(before, now, histogram, share);
  const readers = (transport: string) => now.get(`readers{transport="${transport}"}`) ?? 0;
  return {
    at,
    published: perSecond("events_published_total"),
    delivered: perSecond("events_delivered_total"),
    publishMedian: time("publish_duration_seconds", 0.5),
    publishSlow: time("publish_duration_seconds", 0.99),
    deliveryMedian: time("commit_to_wire_seconds", 0.5),
    deliverySlow: time("commit_to_wire_seconds", 0.99),
    websocket: readers("websocket"),
    sse: readers("sse"),
    longpoll: readers("longpoll"),
    ndjson: readers("ndjson"),
  };
}
