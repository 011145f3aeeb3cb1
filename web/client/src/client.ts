import type { Author, Credentials, Token } from "./auth/credentials.js";
import { onRestore, userCheckMs } from "./auth/page_restore.js";
import type { RenewalSource } from "./auth/renewals.js";
import { departure, type TokenChange } from "./auth/token_change.js";
import type { Connection } from "./connection/connection.js";
import { judgeFailure } from "./connection/failures.js";
import { settingsOf } from "./connection/settings.js";
import { handedOver, StreamldError, userChanged } from "./errors.js";
import { type Ask, Http } from "./protocol/http.js";
import { type Answer, type Request, toJson } from "./protocol/wire.js";
import { Deliveries } from "./readers/deliveries.js";
import { readEvents, readMatching } from "./readers/pages.js";
import { PatternReader } from "./readers/pattern_reader.js";
import type { Carrier, Reader } from "./readers/reader.js";
import { StreamReader } from "./readers/stream_reader.js";
import { callOut } from "./scheduling/callout.js";
import { nextTask, withTimeout } from "./scheduling/timers.js";
import { ConnectionSet } from "./subscriptions/connection_set.js";
import type { Settings } from "./transports/transports.js";
import type {
  AddressedEvent,
  AnyStreams,
  Client,
  ClientOptions,
  ConnectionStatus,
  DeleteOptions,
  OffsetSaved,
  PatternOptions,
  PatternPage,
  PatternReadOptions,
  PatternSubscription,
  PositionSaved,
  PublishEachOptions,
  Published,
  PublishManyOptions,
  PublishOptions,
  ReadOptions,
  ReadResult,
  Retention,
  RetentionRule,
  RetentionTarget,
  StreamClosed,
  SubscribeOptions,
  Subscription,
} from "./types.js";
import { publishMany } from "./writes/publish_many.js";
import { type PublishSource, publishEach } from "./writes/streaming_publish.js";
import { deleteStream, listRules, ruleName, ruleUrl, setRule, streamUrl } from "./writes/upkeep.js";

type Told<Type> = Extract<Answer, { readonly "@type": Type }>;

/** Creates a client of one gateway. The client connects when you first subscribe, publish or save an offset. */
export function createClient<Streams extends object = AnyStreams>(
  options: ClientOptions = {},
): Client<Streams> {
  return new StreamldClient(options) as Client as Client<Streams>;
}

class StreamldClient implements Client, Carrier, RenewalSource {
  readonly renewalListeners = new Set<() => void>();
  readonly tokenListeners = new Set<(change: TokenChange) => void>();
  readonly deliveries = new Deliveries();
  generation = 0;
  readonly #settings: Settings;
  readonly #connections: ConnectionSet;
  readonly #main: Connection;
  /** Until they are over: one that is full, or behind a gap, is on no connection. */
  readonly #readers = new Set<Reader>();
  /** The names of each pending call that makes plain requests. */
  readonly #calls = new Set<readonly string[]>();
  /** The pending writes that make plain requests. The main connection has the others. */
  readonly #httpWrites = new Map<AbortController, Author>();
  readonly #listeners = new Set<(status: ConnectionStatus) => void>();
  readonly #over = new AbortController();
  readonly #name = `${Date.now().toString(36)}-${Math.random().toString(36).slice(2)}`;
  #published = 0;
  #told: ConnectionStatus | undefined;

  constructor(options: ClientOptions) {
    this.#settings = settingsOf(options, {
      names: () => [
        ...[...this.#readers].map(({ name }) => name),
        ...[...this.#calls].flat(),
        ...this.#main.requests.names,
      ],
      onToken: (token, change) => this.#setToken(token, change),
      closed: this.#over.signal,
    });
    this.#connections = new ConnectionSet(this.#settings, () => this.#tellStatus());
    this.#main = this.#connections.main;
    this.#watchSurroundings();
  }

  /** Vue does not wrap an object with its own tag in a proxy, which would lack the private members. */
  get [Symbol.toStringTag](): string {
    return "Client";
  }

  subscribe<Payload = unknown>(
    stream: string,
    options: SubscribeOptions<Payload> = {},
  ): Subscription<Payload> {
    const reader = new StreamReader(stream, options as SubscribeOptions, this);
    return this.#begin(reader, options.signal) as Subscription<Payload>;
  }

  subscribeMatching<Payload = unknown>(match: string, options: PatternOptions<Payload> = {}) {
    const reader = new PatternReader(match, options as PatternOptions, this);
    return this.#begin(reader, options.signal) as PatternSubscription<Payload>;
  }

  read(stream: string, options: ReadOptions = {}): Promise<ReadResult> {
    return this.#read(stream, (http) => readEvents(http, stream, options, this.deliveries));
  }

  readMatching<Payload = unknown>(match: string, options: PatternReadOptions = {}) {
    return this.#read(match, (http) => readMatching(http, match, options)) as Promise<
      PatternPage<Payload>
    >;
  }

  async sync(stream: string, { signal }: Pick<ReadOptions, "signal"> = {}): Promise<number> {
    const info = await this.#ask([stream], (http) =>
      http.ask<{ head: number }>(`${streamUrl(http, stream)}?sync=true`, signal),
    );
    return info.head;
  }

  async publish(
    stream: string,
    payload: unknown,
    options: PublishOptions = {},
  ): Promise<Published> {
    const { sequence, replayed = false } = await this.#write(stream, toJson(payload), options);
    return { stream, sequence, replayed };
  }

  async publishMany(
    events: Iterable<AddressedEvent>,
    { idempotencyKey = this.#newKey(), signal }: PublishManyOptions = {},
  ) {
    this.#requireUrl();
    return publishMany(events, idempotencyKey, {
      write: (streams, run) => this.#writeOverHttp(streams, run),
      hold: (streams) => this.#hold(streams),
      settings: this.#settings,
      signals: [signal, this.#over.signal],
    });
  }

  publishEach(stream: string, source: PublishSource, options: PublishEachOptions = {}) {
    const started = this.#hold([stream]);
    const publish = (ask: Ask, left: AbortSignal) =>
      ask(async (http) => {
        await started;
        return publishEach(http, stream, source, options, [this.#over.signal, left]);
      });
    return this.#writeOverHttp([stream], publish, false);
  }

  async closeStream(
    stream: string,
    options?: Pick<PublishOptions, "signal">,
  ): Promise<StreamClosed> {
    const told = await this.#write(stream, undefined, { ...options, close: true });
    return { stream, head: told.head ?? told.sequence };
  }

  async deleteKey(stream: string, key: string, options?: PublishOptions): Promise<Published> {
    const tombstone = { ...options, key, tombstone: true };
    const { sequence, replayed = false } = await this.#write(stream, undefined, tombstone);
    return { stream, sequence, replayed };
  }

  async deleteStream(stream: string, options: DeleteOptions = {}): Promise<boolean> {
    const existed = await this.#administer(stream, (http) => deleteStream(http, stream, options));
    this.#main.requests.forgetPresence(stream);
    return existed;
  }

  async setRetention(target: RetentionTarget, retention: Retention): Promise<void> {
    await this.#administer(ruleName(target), (http) => setRule(http, target, retention));
  }

  async removeRetention(target: RetentionTarget): Promise<void> {
    await this.#administer(ruleName(target), (http) =>
      http.ask(ruleUrl(http, target), undefined, { method: "DELETE" }),
    );
  }

  async getRetention(stream: string): Promise<RetentionRule | undefined> {
    const rule = await this.#ask([stream], (http) =>
      http.ask<RetentionRule>(ruleUrl(http, stream)),
    );
    return "source" in rule ? rule : undefined;
  }

  listRetention(): Promise<RetentionRule[]> {
    return this.#ask([], listRules);
  }

  saveOffset(stream: string, consumer: string, offset: number): Promise<OffsetSaved> {
    return this.saveInEpoch(
      stream,
      consumer,
      offset,
      this.deliveries.epochOf(stream, consumer, offset),
    );
  }

  /** The shared worker calls this with the epoch that a tab has chosen. */
  async saveInEpoch(stream: string, consumer: string, offset: number, epoch: string | undefined) {
    this.#requireUrl();
    const request = {
      "@type": "SaveOffset",
      stream,
      consumer,
      offset,
      ...(epoch && { epoch }),
    } as const;
    const saved = (await this.#send(stream, request)) as OffsetSaved;
    return { offset: saved.offset, advanced: saved.advanced };
  }

  async savePosition(match: string, consumer: string, position: string): Promise<PositionSaved> {
    this.#requireUrl();
    const request = { "@type": "SaveOffset", match, consumer, position } as const;
    const saved = (await this.#send(match, request)) as PositionSaved;
    return { position: saved.position, advanced: saved.advanced };
  }

  async renewToken(): Promise<void> {
    const { credentials } = this.#settings;
    await credentials.renew();
    if (!credentials.canRenew) return;
    for (const listener of [...this.renewalListeners])
      if (this.renewalListeners.delete(listener)) callOut(listener, undefined);
    await nextTask(); // This gives the tables time to roll back their rejected changes.
  }

  /** That of the first connection with something to do; there is seldom another. */
  get status(): ConnectionStatus {
    const busy = this.#connections.all.find(({ status }) => status.state !== "idle");
    return (busy ?? this.#main).status;
  }

  onStatus(listener: (status: ConnectionStatus) => void): () => void {
    this.#listeners.add(listener);
    callOut(listener, this.status);
    return () => this.#listeners.delete(listener);
  }

  close(): void {
    this.#over.abort(new StreamldError("closed", "the client was closed"));
    for (const connection of this.#connections.all) connection.close();
    for (const reader of this.#readers) reader.close();
  }

  get credentials(): Credentials {
    return this.#settings.credentials;
  }

  enter(reader: Reader): void {
    this.#connections.enter(reader);
  }

  leave(reader: Reader): void {
    this.#connections.leave(reader);
  }

  #setToken(token: Token, change: TokenChange): void {
    if (change.resetsViews) this.generation += 1;
    if (change.rejectsWrites) {
      this.#main.requests.rejectBefore(token.call);
      for (const [write, { call }] of this.#httpWrites)
        if (call < token.call) write.abort(userChanged());
    }
    for (const connection of this.#connections.all) connection.setToken(token, change);
    this.#tellViews(change);
  }

  /** No link of a cached page is used again, because it has the credential of the user who left. */
  #suspend(): void {
    this.credentials.suspend();
    for (const connection of this.#connections.all) connection.disconnect("the page was left");
  }

  #checkUser(): void {
    this.#suspend(); // Not every browser reports a freeze.
    const { restore } = this.credentials;
    const check = restore && this.credentials.renew();
    for (const connection of this.#connections.all) connection.wake();
    if (!check) return;
    // Many token functions throw after a logout. The writes still wait for a token, which decides about them.
    withTimeout(userCheckMs, () => check).catch(() => {
      if (restore !== this.credentials.restore || this.#over.signal.aborted) return;
      this.generation += 1;
      this.#tellViews({ ...departure, rejectsWrites: false });
    });
  }

  #tellViews(change: TokenChange): void {
    // A listener can add and remove others.
    for (const listener of [...this.tokenListeners])
      if (this.tokenListeners.has(listener)) callOut(listener, change);
  }

  #begin<Kind extends Reader>(reader: Kind, signal: AbortSignal | undefined): Kind {
    this.#throwIfUnusable();
    const forget = () => this.#readers.delete(reader);
    this.#readers.add(reader);
    reader.over.then(forget, forget);
    reader.tokenCalls = this.#settings.credentials.calls;
    if (signal?.aborted) reader.close();
    else this.enter(reader);
    return reader;
  }

  /** The response to a read can arrive after the page has been restored for another user. */
  #read<Result>(name: string, work: (http: Http) => Promise<Result>): Promise<Result> {
    const { credentials } = this;
    return this.#ask([name], async (http) => {
      const { handovers } = credentials;
      const result = await work(http);
      if (credentials.restore) await credentials.current();
      if (handovers !== credentials.handovers) throw handedOver();
      return result;
    });
  }

  /** Makes plain requests, and repeats them once if a new token can help. */
  async #ask<Result>(
    names: readonly string[],
    work: (http: Http) => Promise<Result>,
    getToken = () => this.#settings.credentials.current(names),
    canRepeat = true,
  ): Promise<Result> {
    this.#throwIfUnusable();
    const { credentials } = this.#settings;
    const { calls, canRenew } = credentials;
    const attempt = ({ text }: Token) => work(new Http(this.#settings, text));
    this.#calls.add(names);
    try {
      const token = await getToken();
      return await attempt(token).catch(async (error: StreamldError) => {
        const hasOldToken = token.call <= calls;
        if (judgeFailure(`${error?.code}`, { canRenew, hasOldToken }) !== "renew") throw error;
        const isRejected = error.code === "unauthorized";
        if (isRejected) credentials.discard(token);
        if (!canRepeat || this.#over.signal.aborted) throw error;
        const renewal = credentials.newerThan(Math.max(calls, token.call));
        const next = await (isRejected ? renewal : renewal.catch(() => token));
        if (next.text === token.text) throw error;
        return attempt(next);
      });
    } catch (error) {
      credentials.forgetNames(names);
      throw error;
    } finally {
      this.#calls.delete(names);
    }
  }

  /** Runs a write that makes plain requests with `ask`. If its user leaves, it rejects, and `left` aborts. */
  async #writeOverHttp<Result>(
    names: readonly string[],
    run: (ask: Ask, left: AbortSignal) => Promise<Result>,
    canRepeat = true,
  ): Promise<Result> {
    this.#throwIfUnusable();
    const { credentials } = this.#settings;
    const write = new AbortController();
    const { signal } = write;
    const ask: Ask = (work) =>
      this.#ask(
        names,
        (http) => (signal.aborted ? Promise.reject(signal.reason) : work(http)),
        // A request that cannot be repeated must not use a cached token, which may have expired.
        () => (canRepeat ? credentials.currentForWrite(names) : credentials.newerThan()),
        canRepeat,
      );
    this.#httpWrites.set(write, credentials.authorOf(names, true, !canRepeat));
    return new Promise<Result>((resolve, reject) => {
      signal.onabort = () => reject(signal.reason);
      run(ask, signal).then(resolve, reject);
    }).finally(() => this.#httpWrites.delete(write));
  }

  #administer<Result>(name: string, work: (http: Http) => Promise<Result>): Promise<Result> {
    return this.#writeOverHttp([name], (ask) => ask(work));
  }

  /** Sends a write over the main connection. */
  #send(name: string, request: Request, signal?: AbortSignal, hold?: Promise<unknown>) {
    const { requests, status } = this.#main;
    // During an outage, only the first write may bypass the delay between attempts.
    const mayAsk = requests.isEmpty || (status.state === "open" && !status.reason);
    const author = this.#settings.credentials.authorOf([name], mayAsk);
    const { identified } = author;
    const ready = hold && identified ? Promise.all([hold, identified]) : (hold ?? identified);
    return requests.send(request, signal, ready, author);
  }

  /** Returns what a publish to these streams has to wait for, so that the earlier subscriptions receive it. */
  #hold(streams: readonly string[]): Promise<unknown> | undefined {
    const starting = [...this.#readers].filter((reader) => reader.couldMiss(streams));
    return starting[0] && Promise.all(starting.map((reader) => reader.waitForStart()));
  }

  #newKey(): string {
    return `${this.#name}-${++this.#published}`;
  }

  async #write(stream: string, payload: string | undefined, options: PublishOptions) {
    this.#requireUrl();
    const { signal, close, idempotencyKey = this.#newKey(), ...rest } = options;
    if (
      rest.untilDisconnect &&
      (rest.key === undefined || rest.ttl !== undefined || rest.onExpiry !== undefined)
    )
      throw new TypeError(
        "untilDisconnect needs a key, and cannot be combined with ttl or onExpiry",
      );
    // Only a gateway that knows of ends must hear of them.
    const end = close && { close };
    // A replayed publish would not tie the key to the new connection.
    const once = !rest.untilDisconnect && { idempotencyKey };
    return (await this.#send(
      stream,
      { "@type": "Publish", stream, payload, ...rest, ...end, ...once },
      signal,
      this.#hold([stream]),
    )) as Told<"Published">;
  }

  #tellStatus(): void {
    const { status } = this;
    if (status === this.#told) return;
    this.#told = status;
    for (const listener of this.#listeners) callOut(listener, status);
  }

  #requireUrl(): void {
    if (!this.#settings.addresses.base)
      throw new TypeError(
        "outside a page, the url option must be the gateway's http:// or https:// URL",
      );
  }

  #throwIfUnusable(): void {
    this.#requireUrl();
    if (this.#over.signal.aborted) throw new StreamldError("closed", "the client was closed");
  }

  /** In a page: when it is looked at again, and when the network is back. */
  #watchSurroundings(): void {
    const wake = () => {
      if (globalThis.document?.visibilityState === "hidden") return;
      for (const connection of this.#connections.all) connection.wake();
    };
    const { signal } = this.#over;
    signal.addEventListener(
      "abort",
      onRestore(
        () => this.#checkUser(),
        () => this.#suspend(),
      ),
    );
    for (const type of ["online", "offline", "pageshow"])
      globalThis.addEventListener?.(type, wake, { signal });
    globalThis.document?.addEventListener("visibilitychange", wake, { signal });
  }
}
