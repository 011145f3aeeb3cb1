// Loads the samples of a period, keeps them current, and reports what is missing from them.

import type { Client, Gap, StreamEvent } from "@streamld/client";
import { count, moment } from "../dom/format.js";
import { retry } from "../dom/schedule.js";
import { GatewayError, readJson, streamPath } from "../gateway/rest.js";
import type { ChartRoute } from "../route.js";
import { LiveStatus } from "../streams/live_status.js";
import type { Activity } from "../streams/past_activity.js";
import { fieldsMax, Samples, samplesMax } from "./samples.js";

type Extent = Omit<Activity, "from" | "counts"> & {
  readonly head: number;
  readonly epoch?: string;
};

const causes = {
  limit: `the chart is limited to the stream's newest ${count(samplesMax)} events`,
  trimmed: "earlier events are no longer stored",
  replaced: "the stream was deleted or restored from a backup",
};

export class SampleFeed {
  readonly status: LiveStatus;
  samples: Samples;
  hasLoaded = false;
  wasDeleted = false;
  readonly #route: ChartRoute;
  readonly #periodSeconds: number;
  /** How many milliseconds the gateway's clock is ahead of the browser's. */
  #clockOffset = 0;
  /** Why the samples start late, and the time of the first event that was received. */
  #lateStart: { readonly cause: keyof typeof causes; at?: number } | undefined;

  constructor(route: ChartRoute, periodSeconds: number, signal: AbortSignal) {
    this.#route = route;
    this.#periodSeconds = periodSeconds;
    this.samples = new Samples(route.fields);
    this.status = new LiveStatus(signal);
  }

  get now(): number {
    return Math.max((Date.now() + this.#clockOffset) / 1000, this.samples.lastAt);
  }

  get periodStart(): number {
    return this.now - this.#periodSeconds;
  }

  get startsAfterTrim(): boolean {
    return this.#lateStart?.cause === "trimmed";
  }

  get notices(): readonly string[] {
    const { droppedAt, hasGap, hasMoreFields } = this.samples;
    const late = droppedAt > 0 ? { cause: "limit" as const, at: droppedAt } : this.#lateStart;
    const notices = [this.status.lossNotice].filter(Boolean);
    if (late?.at && late.at > this.periodStart)
      notices.push(`The data starts at ${moment(late.at)}, because ${causes[late.cause]}.`);
    else if (late?.cause === "limit" && !late.at)
      notices.push(`Earlier events were not searched, because ${causes.limit}.`);
    if (hasGap)
      notices.push("The chart has a gap: events were trimmed before this page received them.");
    if (hasMoreFields) notices.push(`Only the first ${fieldsMax} numeric fields are listed.`);
    return notices;
  }

  start(client: Client, changed: () => void, signal: AbortSignal): void {
    const { stream, key } = this.#route;
    const subscribe = async () => {
      const { until, after, head, epoch, oldestAvailable = head + 1 } = await this.#locate(signal);
      this.#clockOffset = until - Date.now();
      if (after > 0 && after < oldestAvailable) this.#lateStart = { cause: "trimmed" };
      const subscription = client.subscribe<string>(stream, {
        ...this.#limitBacklog(after, head),
        ...(epoch && { epoch }),
        ...(key && { key }),
        signal,
        gap: (gap) => this.#resumeAfter(gap),
        onEvent: (event) => {
          this.#add(event);
          changed();
        },
        onState: () => {
          this.hasLoaded ||= this.status.isCaughtUp;
          changed();
        },
        onStale: changed,
      });
      this.status.follow(subscription);
    };
    void retry(subscribe, 2000, signal);
  }

  /** Finds the period's first event without loading it. `since` alone could load any number of events. */
  async #locate(signal: AbortSignal): Promise<Extent> {
    const query = `?from=-${Math.ceil(this.#periodSeconds)}s&steps=1`;
    try {
      return await readJson<Extent>(streamPath(this.#route.stream, `/activity${query}`), signal);
    } catch (error) {
      if (!(error instanceof GatewayError && [400, 403, 404].includes(error.status ?? 0)))
        throw error;
      // The subscription then waits for the stream, or reports why it is refused.
      return { until: Date.now(), after: 0, head: 0 };
    }
  }

  #add(event: StreamEvent<string>): void {
    this.wasDeleted = false;
    if (this.#lateStart) this.#lateStart.at ??= event.createdAt;
    this.samples.add(event);
  }

  #limitBacklog(after: number, head: number): { readonly after: number } {
    if (head - after > samplesMax) this.#restart("limit");
    return { after: Math.max(after, head - samplesMax) };
  }

  #resumeAfter({ reason, deleted = false, head, oldestAvailable = head + 1 }: Gap) {
    this.wasDeleted = deleted;
    if (deleted || reason !== "trimmed") this.#restart("replaced");
    else if (this.samples.size > 0) this.samples.markGap();
    else this.#lateStart = { cause: "trimmed" };
    return this.#limitBacklog(oldestAvailable - 1, head);
  }

  #restart(cause: keyof typeof causes): void {
    this.samples = new Samples(this.#route.fields);
    this.#lateStart = { cause };
  }
}
