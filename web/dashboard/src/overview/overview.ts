// The response of GET /overview, and the event rates that successive responses report.

export interface BusyStream {
  readonly stream: string;
  readonly events: number;
  readonly head: number;
}

export interface LaggingConsumer {
  readonly stream: string;
  readonly consumer: string;
  readonly lag: number;
  readonly lost: number;
}

export interface Overview {
  readonly sampledAtMs: number;
  /** The period in which `events` were counted. 0 until the gateway has two samples to compare. */
  readonly windowMs: number;
  readonly events: number;
  readonly streams: number;
  readonly streamsTruncated: boolean;
  readonly consumers: number;
  readonly consumersTruncated: boolean;
  readonly filtered: boolean;
  readonly busiestStreams: readonly BusyStream[];
  readonly laggingConsumers: readonly LaggingConsumer[];
}

export interface RatePoint {
  /** Unix seconds, by the gateway's clock. */
  readonly at: number;
  /** Undefined if the rate is not known, which interrupts the chart's line. */
  readonly perSecond: number | undefined;
}

const secondsKept = 600;

export const perSecond = (events: number, { windowMs }: Overview): number | undefined =>
  windowMs > 0 ? (events * 1000) / windowMs : undefined;

/** Adds the rate of a response to the points of the last ten minutes. */
export function addRate(points: readonly RatePoint[], overview: Overview): readonly RatePoint[] {
  const at = overview.sampledAtMs / 1000;
  // A response can repeat the previous sample, and another gateway's sample can be older.
  const earlier = points.filter((point) => point.at < at && point.at > at - secondsKept);
  const windowStart = at - overview.windowMs / 1000;
  const wasAway = overview.windowMs > 0 && (earlier.at(-1)?.at ?? at) < windowStart - 1;
  const interruption = wasAway ? [{ at: windowStart, perSecond: undefined }] : [];
  return [...earlier, ...interruption, { at, perSecond: perSecond(overview.events, overview) }];
}
