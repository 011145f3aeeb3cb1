// Loads the buckets of a chart and keeps them current. After a gap, an error or a change of the defaults, it reloads.
// It drops them as soon as its token may no longer read them.

import { fetchToken } from "../auth/credentials.js";
import { onRestore, userCheckMs } from "../auth/page_restore.js";
import { afterRenewal, isRefusal, onTokenChange } from "../auth/renewals.js";
import { haveSameUser, identityOf } from "../auth/token_change.js";
import { retryDelay } from "../connection/backoff.js";
import { silenceMs, silenceTimeout } from "../connection/timeouts.js";
import { unreachable } from "../errors.js";
import type { GapError, StreamldError } from "../index.js";
import type { EventPage } from "../protocol/records.js";
import type { PatternReaderOptions } from "../readers/pattern_reader.js";
import type { StreamReaderOptions } from "../readers/stream_reader.js";
import { type Cancel, nextTask, watchdog, withTimeout } from "../scheduling/timers.js";
import type { Client, StreamEvent, SubscriptionState } from "../types.js";
import { advise, describeGuesses } from "./advice.js";
import { aggregates } from "./aggregates.js";
import { borrowClient, retireClient } from "./clients.js";
import { FeedClock } from "./clock.js";
import { type Choices, choose } from "./defaults.js";
import { loadTable } from "./load.js";
import { Palette } from "./palette.js";
import { type Access, Requests } from "./requests.js";
import { Sample } from "./sample.js";
import { compare, idOf } from "./scene.js";
import { resolveTime, type Settings } from "./settings.js";
import { type BucketsResponse, groupsMax, type Period, type Table } from "./table.js";
import type { ChartClient } from "./types.js";

/** A stream with fewer events is young, and its defaults can still change. */
const sampleSize = 500;
const connectingMaxMs = 3000;
/** The events of a transaction appear later than their time of storage. */
const commitDelayMaxMs = 60_000;
/** A client notices within this time that its connection carries no data. */
const silenceMaxMs = silenceMs + 10_000;
const feedStates = {
  "catching-up": "loading",
  recovering: "loading",
  live: "live",
  closed: "ended",
} as const;
/** After this many attempts in which the page's client had other permissions than the load, the feed uses its own. */
const mismatchesMax = 2;
const permanentError = /^(invalid-|forbidden$|closed$)/;

export class Feed {
  state: "loading" | "missing" | "live" | "ended" | "disconnected" | "retrying" | "stopped" =
    "loading";
  /** The cause of the states `retrying` and `stopped`. */
  error = "";
  table: Table | undefined;
  choices: Choices | undefined;
  guesses = "";
  advice: readonly string[] = [];
  palette = new Palette();
  /** The `sub` of the token with which the visible data was loaded, perhaps by the previous feed. */
  subject: string | undefined;
  readonly settings: Settings;
  readonly clock = new FeedClock();
  readonly #access: Access;
  readonly #requests: Requests;
  readonly #width: number;
  /** `mustClear` is true if the page must no longer show the previous data. */
  readonly #changed: (mustClear?: boolean) => void;
  /** Ends one load and its subscription. */
  #attempt = new AbortController();
  #borrowed: ChartClient | undefined;
  #cancelReopening: Cancel | undefined;
  #cancelFollowing: Cancel | undefined;
  #cancelChecking: Cancel | undefined;
  /** Undefined until the current attempt has loaded its table. */
  #loadedWith: { readonly token: string | undefined } | undefined;
  #mismatches = 0;
  #failures = 0;
  #received = 0;
  #loadedAt = 0;
  /** The start of the period cannot move back over the buckets that have been dropped. */
  #droppedBefore = -Infinity;
  /** How far ahead of the present a payload time can be without being a mistake. */
  #leadMs = Infinity;

  constructor(
    access: Access,
    settings: Settings,
    width: number,
    changed: (mustClear?: boolean) => void,
  ) {
    this.#access = access;
    this.settings = settings;
    this.#requests = new Requests(access, settings);
    this.#width = width;
    this.#changed = changed;
    this.error = findMistake(settings) ?? "";
    if (this.error) {
      this.state = "stopped";
      return;
    }
    this.#cancelFollowing = onTokenChange(access.client, "resetsViews", () => this.#startEmpty());
    this.#cancelChecking = onRestore(() => {
      this.clock.resume();
      if (typeof access.token === "function") void this.#checkUser();
    });
    this.#start(0);
  }

  /** A period without an end slides with the gateway's clock while the feed is live. A missing bound is infinite. */
  get period(): Period {
    const now = this.clock.knownUntil;
    const { until } = this.settings;
    const since = resolveTime(this.choices?.since, until ? this.#loadedAt : now) ?? -Infinity;
    return {
      now,
      since: Math.max(since, this.#droppedBefore),
      until: resolveTime(until, this.#loadedAt) ?? Infinity,
    };
  }

  close(): void {
    this.#cancelFollowing?.();
    this.#cancelChecking?.();
    this.#cancelChecking = undefined;
    this.#endAttempt();
  }

  /** Slides the period. After the machine has slept or its clock has been set, the feed loads again. */
  advance(): void {
    if (!this.clock.tick() && this.table && this.state !== "stopped") {
      this.#start(0);
      this.#setState("loading");
    }
    this.#droppedBefore = this.period.since;
    this.table?.dropBefore(this.#droppedBefore);
  }

  #endAttempt(): void {
    this.#attempt.abort();
    this.#cancelReopening?.();
    this.clock.isLive = false;
  }

  #clear(): void {
    this.table = this.choices = undefined;
    this.palette = new Palette();
    this.#changed(true);
  }

  #startEmpty(): void {
    this.#failures = this.#mismatches = 0;
    this.#start(0);
    this.state = "loading";
    this.#clear();
  }

  /** After a restore, the feed cannot rely on a client, because a past period has no subscription. */
  async #checkUser(): Promise<void> {
    const { table } = this;
    const loaded = this.#loadedWith;
    if (!loaded) return this.#startEmpty(); // A running load can have the previous user's token.
    await nextTask(); // The page's own listeners may first have to update its user.
    const isSame = await withTimeout(userCheckMs, () => fetchToken(this.#access.token)).then(
      (token) => haveSameUser(loaded.token, token),
      () => false,
    );
    if (!isSame && this.#cancelChecking && table === this.table) this.#startEmpty();
  }

  /** Without a subscription through the page's client, only a load shows what its new token may read. */
  #reloadAfterRenewal(): void {
    this.#cancelReopening?.();
    this.#cancelReopening = afterRenewal(this.#access.client, () => {
      this.#mismatches = 0;
      this.#start(0);
      this.#setState("loading");
    });
  }

  #start(delayMs: number): void {
    this.#endAttempt();
    if (this.settings.until) this.#reloadAfterRenewal();
    this.#attempt = new AbortController();
    this.#received = 0;
    this.#loadedWith = undefined;
    const { signal } = this.#attempt;
    const run = async () => {
      await pause(delayMs, signal);
      const sample = await this.#readSample(signal);
      const { subject } = this.#requests;
      if (this.subject && subject !== this.subject) this.#clear();
      this.subject = subject;
      await this.#load(sample, choose(this.settings, sample), signal);
      await this.#watchDefaults(sample, signal);
    };
    run().catch((error) => this.#fail(error, signal));
  }

  async #readSample(signal: AbortSignal): Promise<Sample> {
    const read = (search?: string) =>
      this.#requests.get<EventPage>(
        "events",
        { last: sampleSize, limit: sampleSize, search },
        signal,
      );
    let { events, search } = await read();
    while (search && events.length === 0) ({ events, search } = await read(search));
    return new Sample(events.map((event) => ({ ...event, stream: event.streamId })));
  }

  async #load(sample: Sample, choices: Choices, signal: AbortSignal): Promise<void> {
    const loaded = await loadTable(
      this.#requests,
      this.settings,
      sample,
      choices,
      this.#width,
      signal,
    );
    const { response, table } = loaded;
    if (
      response.series.length === 0 &&
      sample.storedAt.length > 0 &&
      choices.since !== "all" &&
      !this.settings.since
    )
      return this.#load(sample, { ...choices, since: "all" }, signal);
    signal.throwIfAborted();
    this.#loadedWith = { token: this.#requests.token };
    this.#loadedAt = response.nowMs;
    this.clock.set(response.nowMs);
    this.#droppedBefore = -Infinity;
    this.choices = choices;
    this.guesses = describeGuesses(this.settings, choices);
    this.advice = advise(this.settings, sample, choices);
    this.#reserveStyles(sample, choices.by);
    this.#leadMs = loaded.leadMs;
    this.table = table;
    // The cursor of a past period is at its end, so a subscription would download all later events.
    const isPast =
      choices.time === "stored" && this.period.until < response.nowMs - commitDelayMaxMs;
    this.#setState(isPast ? "live" : "loading");
    if (!isPast) this.#follow(table, response, signal);
  }

  /** The sample does not depend on the period, so its series get the same colors in every chart of the stream. */
  #reserveStyles(sample: Sample, by: readonly string[]): void {
    const groups = sample
      .groups(by)
      .slice(0, groupsMax)
      .map(([row = 0]) => ({ labels: by.map((name) => sample.column(name)[row]) }))
      .sort((a, b) => compare(idOf(a), idOf(b)));
    this.palette.assign(groups.map(({ labels }) => JSON.stringify(labels)));
  }

  #follow(table: Table, { next, epoch = "", access }: BucketsResponse, signal: AbortSignal): void {
    const { stream, match, filter } = this.settings;
    const client =
      (this.#mismatches < mismatchesMax && this.#access.client) || this.#borrowClient(signal);
    const options = {
      ...filter,
      gap: "stop" as const,
      signal,
      onEvent: (event: StreamEvent) => {
        const { since, until } = this.period;
        table.add(event, since, until, this.clock.now + this.#leadMs);
        this.clock.confirm(event.createdAtMs);
        this.#received += 1;
        this.#changed();
      },
      onState: this.#watchState(client, signal),
      onStale: (isStale: boolean) => table.incomplete[isStale ? "add" : "delete"]("stale"),
    };
    table.incomplete.delete("stale"); // The subscription reports it again if it still applies.
    const start: StreamReaderOptions = { after: Number(next), epoch, sharesEagerly: true };
    const patternStart: PatternReaderOptions = { after: `${next}`, access, followsAccess: true };
    const subscription = match
      ? client.subscribeMatching(match, { ...options, ...patternStart })
      : client.subscribe(stream, { ...options, ...start });
    subscription.closed.catch((error) => this.#fail(error, signal));
  }

  #borrowClient(signal: AbortSignal): ChartClient {
    const client = borrowClient(this.#access, identityOf(this.#requests.token), signal);
    this.#borrowed = client;
    signal.addEventListener(
      "abort",
      onTokenChange(client, "resetsViews", () => this.#startEmpty()),
    );
    this.#reloadAfterRenewal();
    return client;
  }

  /** Returns the listener for a new subscription. Connecting counts as a lost connection only if it lasts. */
  #watchState(client: Partial<Client>, signal: AbortSignal): (state: SubscriptionState) => void {
    const watch = watchdog(() => signal.aborted || this.#setState("disconnected"));
    watch(connectingMaxMs);
    return (state) => {
      watch(state === "connecting" ? connectingMaxMs : undefined);
      if (signal.aborted) return;
      // The client reports the reason for a loss after it has told its subscriptions.
      if (state === "connecting" && this.clock.isLive)
        queueMicrotask(() => {
          if (client.status?.reason === silenceTimeout.reason) this.clock.retract(silenceMaxMs);
        });
      this.clock.isLive = state === "live" || state === "closed";
      if (state === "connecting") return;
      this.#enter(feedStates[state], client);
    };
  }

  #enter(state: Feed["state"], client: object): void {
    if (state === "live") this.#failures = 0;
    if (state === "live" && client === this.#access.client) this.#mismatches = 0;
    if (state === "ended") this.#reloadAfterRenewal();
    this.#setState(state);
  }

  /** Reads the sample again after the load, and then whenever a young stream has grown by a quarter. */
  async #watchDefaults(first: Sample, signal: AbortSignal): Promise<void> {
    const outcomeOf = (sample: Sample) =>
      JSON.stringify([choose(this.settings, sample), sample.storedAt.length > 0]);
    // A function that invents a `sub` for each token must not cause one load after another.
    const hasOneUser = this.#requests.subject === this.subject;
    let size = first.storedAt.length;
    for (let due = 0; size < sampleSize && due < sampleSize;) {
      await pause(250, signal);
      if (this.#received < due) continue;
      const received = this.#received;
      const sample = await this.#readSample(signal);
      if (hasOneUser && this.#requests.subject !== this.subject) return this.#startEmpty();
      if (outcomeOf(sample) !== outcomeOf(first)) return this.#start(0);
      if (this.choices) this.advice = advise(this.settings, sample, this.choices);
      size = sample.storedAt.length;
      due = received + Math.max(1, size / 4, received / 4);
    }
  }

  #fail(error: unknown, signal: AbortSignal): void {
    if (signal.aborted) return;
    this.#endAttempt();
    const { code = "", message = `${error}` } = Object(error) as Partial<StreamldError>;
    this.error = message;
    if (code === "unknown-stream") {
      this.table = undefined;
      this.#setState("missing");
    } else if (code === "gap") this.#setState("loading");
    else if (message === unreachable) this.#setState("disconnected");
    else this.#setState(permanentError.test(code) ? "stopped" : "retrying");
    const maximum = this.state === "missing" ? 3000 : 15_000;
    if (this.state !== "stopped")
      this.#start(retryDelay(this.#failures++, { minimum: 500, maximum }, Math.random()));
    this.#clearIfDenied(error);
  }

  #clearIfDenied(error: unknown): void {
    const { gap } = Object(error) as Partial<GapError>;
    // A gap of a whole pattern means other permissions, unless the store was restored.
    const hasOtherAccess = !!gap?.match && !gap.stream;
    if (hasOtherAccess) {
      this.#mismatches += 1;
      retireClient(this.#borrowed);
    }
    if (isRefusal(error)) this.#reloadAfterRenewal();
    if (isRefusal(error) || hasOtherAccess) this.#clear();
  }

  #setState(state: Feed["state"]): void {
    this.state = state;
    this.#changed();
  }
}

function findMistake({ stream, match, aggregate }: Settings): string | undefined {
  if (!stream === !match) return "set either the attribute stream or match";
  if (aggregate && !Object.hasOwn(aggregates, aggregate))
    return "the attribute aggregate must be mean, sum, min or max";
  return undefined;
}

async function pause(delayMs: number, signal: AbortSignal): Promise<void> {
  await new Promise((resume) => setTimeout(resume, delayMs));
  signal.throwIfAborted();
}
