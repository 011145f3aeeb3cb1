import { retryDelay } from "../backoff.js";
import { claimsOf, identityOf, renewalDelay, type Token } from "../credentials.js";
import { explain, StreamldError } from "../errors.js";
import { judgeFailure } from "../failures.js";
import { isFromProxy } from "../http.js";
import type { Link, LinkEnd } from "../link.js";
import { presenceRenewalMs } from "../presence.js";
import { Ranges } from "../ranges.js";
import {
  fallbackMs,
  openingMs,
  openingTimeout,
  probeAfterMs,
  silenceMs,
  silenceTimeout,
  TransferAllowance,
} from "../timeouts.js";
import { type Cancel, startRenewalTimer, startTimeout, startTimer } from "../timers.js";
import { delivers, prepareLink, type Settings, type Transport, usesHttp } from "../transports.js";
import type { ConnectionStatus } from "../types.js";
import type { Refusal, ServerMessage } from "../wire.js";
import { Traffic, type TrafficHost } from "./traffic.js";

const watchEvery = 5000;
/** The client keeps to a transport that has worked for this many failures, because the gateway may just be restarting. */
const toleratedFailures = 3;
/** The pauses before each test of the better transports. After these, it is `upgradeIntervalMs`. */
const upgradeDelaysMs = [1000, 30_000, 120_000];
const upgradeIntervalMs = 600_000;
/** How long a connection without anything to do is kept. */
const lingering = 5000;

/** What only a gateway at work gives. One that lets us in and sends us away again is not tried more often for it. */
const proofs: readonly string[] = ["Subscribed", "Published", "OffsetSaved"];

/** A way to the gateway that is kept up as long as there is something to do: one link after the other. */
export class Connection {
  status: ConnectionStatus = { state: "idle" };
  readonly requests: Traffic["requests"];
  readonly subscriptions: Traffic["subscriptions"];
  readonly #traffic: Traffic;
  readonly #allowance = new TransferAllowance(this);
  readonly #settings: Settings;
  readonly #onStatus: () => void;
  readonly #timers = new Map<string | symbol, Cancel>();
  #link: Link | undefined;
  #ranges: Ranges | undefined;
  /** Counts links, so that what was begun for one is not done to the next. */
  #attempt = 0;
  #transport: Transport = "sse";
  #failures = 0;
  #upgradeTests = 0;
  /** The gateway has served a request on this link. */
  #wasAdmitted = false;
  #heardAt = 0;

  constructor(settings: Settings, onStatus: () => void, onLive: TrafficHost["onLive"]) {
    this.#settings = settings;
    this.#onStatus = onStatus;
    this.#traffic = new Traffic(settings, {
      retryLater: (failures, act, reason) => this.#retryLater(failures, act, reason),
      onLoad: (isIdle) => (isIdle ? this.#rest() : this.#start()),
      onFault: (reason) => this.#lose({ reason }),
      onLive,
    });
    this.requests = this.#traffic.requests;
    this.subscriptions = this.#traffic.subscriptions;
  }

  /** The page came back, or the network: what seems alive is asked, and what waits is tried now. */
  wake(): void {
    const { state } = this.status;
    this.#link?.wake?.();
    if (!this.#link?.wake && (state === "waiting" || state === "offline")) this.#connect();
    else if (this.#link?.probe && this.#heardAt) {
      this.#link.probe();
      this.#expectResponse(watchEvery);
    }
  }

  /**
   * A link serves one identity, so another identity gets a new link. `Authenticate` cannot withdraw a token, and the
   * previous user's events would continue to arrive until it takes effect.
   */
  setToken(token: Token, previous = token): void {
    if (identityOf(token.text) !== identityOf(previous.text)) {
      // Presence ends with its user, but survives a login and the rotation of a static token.
      if (!token.text || claimsOf(previous.text)) this.requests.forgetPresence();
      this.#lose({ reason: "the token changed" });
      this.wake();
    } else if (this.#traffic.token) {
      if (token.text !== this.#traffic.token.text) this.#authenticate(token.text);
      this.#renewLater(token);
      this.#traffic.resume(token);
    }
  }

  /** Without an error the user wanted it so. */
  close(error?: StreamldError): void {
    this.#shut();
    this.#tell({ state: "closed", ...(error && { reason: error.message }) });
    this.#traffic.end(error);
  }

  get #provenTransport(): Transport | undefined {
    return this.#failures < toleratedFailures ? this.#settings.lastTransport : undefined;
  }

  get #nextTransport(): Transport | undefined {
    const { transports } = this.#settings;
    return transports[transports.indexOf(this.#transport) + 1];
  }

  #start(): void {
    this.#cancel("rest");
    const { state } = this.status;
    const mustLeaveWorker =
      this.#transport === "shared" && !this.requests.canShare && state !== "closed";
    if (mustLeaveWorker || (!this.#link && state === "idle")) this.#connect();
  }

  #rest(): void {
    if (this.status.state === "closed") return;
    this.#after("rest", lingering, () => {
      this.#shut();
      this.#tell({ state: "idle" });
    });
  }

  // ---- links

  #connect(): void {
    const best =
      this.#settings.transports.find((one) => one !== "shared" || this.requests.canShare) ?? "sse";
    const proven = this.#provenTransport;
    this.#upgradeTests = 0;
    void this.#open(best !== "shared" && usesHttp(proven) ? proven : best);
  }

  async #open(transport: Transport): Promise<void> {
    this.#shut();
    const attempt = this.#attempt;
    this.#heardAt = 0;
    this.#wasAdmitted = false;
    this.#transport = transport;
    // A failure of the token or ticket function says nothing about the transport.
    let mayBeBlocked = false;
    const limit = (timeout: number) =>
      this.#after(
        "watch",
        timeout,
        () => this.#lose({ ...openingTimeout, mayBeBlocked }),
        startTimeout,
      );
    limit(openingMs);
    this.#tellTransport("connecting");
    try {
      const { token, open } = await prepareLink(transport, this.#settings);
      if (attempt !== this.#attempt) return;
      // An HTTP link itself reports whether SSE is blocked. Its writes are the same while it polls.
      mayBeBlocked = !usesHttp(transport);
      const canFallBack = !!this.#nextTransport;
      if (transport === "websocket") limit(canFallBack ? fallbackMs : openingMs);
      else limit(openingMs + this.#allowance.forUpload());
      this.#link = open({
        canFallBack,
        allowance: this.#allowance,
        onReady: () => this.#begin(this.#settings.credentials.token ?? token),
        onAlive: () => attempt === this.#attempt && this.#hear(),
        onMessage: (message, size) => {
          mayBeBlocked = false;
          this.#take(message, size);
        },
        onEnd: (end) => this.#lose({ mayBeBlocked, ...end }),
      });
    } catch (error) {
      if (attempt === this.#attempt) this.#lose({ reason: String(error), mayBeBlocked });
    }
  }

  #begin(token: Token): void {
    const isWebSocket = this.#transport === "websocket";
    // A ticket authorizes no other request.
    this.#ranges = isWebSocket && !this.#settings.ticket ? new Ranges(this.#settings) : undefined;
    // The first response must not wait for a large publish or for the store.
    if (token.text !== undefined) this.#authenticate(token.text);
    else if (isWebSocket) this.#link?.probe?.();
    this.#renewLater(token);
    this.#traffic.begin(this.#link, token, this.#ranges);
    if (usesHttp(this.#transport)) this.#renewPresenceLater();
  }

  /** An outage of the gateway looks like a blocked transport, so the better ones are tested again once it is serving. */
  #upgradeLater(): void {
    const { transports } = this.#settings;
    const better = transports
      .slice(0, transports.indexOf(this.#transport))
      .filter((one) => one !== "shared");
    if (better.length === 0) return;
    const over = new AbortController();
    this.#timers.set("trial", () => over.abort());
    this.#after("upgrade", upgradeDelaysMs[this.#upgradeTests] ?? upgradeIntervalMs, async () => {
      this.#upgradeTests += 1;
      for (const transport of better) {
        const works = await delivers(
          transport,
          this.#settings,
          this.subscriptions.anySubject,
          this.#allowance,
          over.signal,
        ).catch(() => false);
        if (over.signal.aborted) return;
        if (!works) continue;
        this.#settings.lastTransport = transport;
        void this.#open(transport);
        return this.#traffic.onLoad(); // An idle connection must still end.
      }
      this.#upgradeLater();
    });
  }

  #renewPresenceLater(): void {
    const renew = () => {
      this.#renewPresenceLater();
      this.requests.renewPresence();
    };
    this.#after("presence", presenceRenewalMs, renew, startRenewalTimer);
  }

  #authenticate(token: string | undefined): void {
    this.#link?.send({ "@type": "Authenticate", token, ref: 0 });
    if (this.#ranges) this.#ranges.token = token;
  }

  /** The timers of all connections share one call. After a failure, the remaining lifetime sets the next delay. */
  #renewLater(token: Token): void {
    const { credentials } = this.#settings;
    const delay = credentials.canRenew && renewalDelay(token.text, Date.now());
    const renew = () =>
      credentials
        .newerThan(token.call)
        .catch(() => token === this.#traffic.token && this.#renewLater(token));
    if (delay) this.#after("renewal", delay, renew, startRenewalTimer);
    else this.#cancel("renewal");
  }

  /** The shared worker asks again if it gets no reply. */
  #sendTokenToWorker(refused: string | undefined): void {
    const { credentials } = this.#settings;
    const { token, link } = this.#traffic;
    if (refused === token?.text && !credentials.canRenew) {
      this.#lose({ reason: "the gateway refused the token", isRefused: true });
      return;
    }
    if (refused === token?.text) credentials.discard(token);
    credentials.current().then(
      ({ text }) => link === this.#link && this.#authenticate(text),
      () => {},
    );
  }

  /** One subscription or request has failed, but the link stays. */
  #retryLater(failures: number, act: () => void, reason?: string): void {
    const delay = retryDelay(failures, this.#settings.retry);
    this.#after(Symbol(), delay, act);
    if (!reason) return;
    const isStalled = usesHttp(this.#transport) && this.subscriptions.areAll("connecting");
    this.#tell({
      ...(isStalled ? { state: "waiting", retryAt: Date.now() + delay } : this.status),
      reason,
    });
  }

  #hear(): void {
    const isFirst = this.#heardAt === 0;
    this.#heardAt = Date.now();
    this.#cancel("probe");
    if (!isFirst) return;
    if (this.#link?.probe) this.#watch();
    else this.#cancel("watch");
  }

  /** Silence alone proves nothing, because this timer can be minutes late. Only an unanswered probe ends the link. */
  #watch(): void {
    this.#after("watch", watchEvery, () => {
      const silence = Math.abs(Date.now() - this.#heardAt); // A clock may be set back.
      if (silence >= probeAfterMs) {
        // Repeated probes replace the pongs, because the gateway's pings can be queued behind a large event.
        this.#link?.probe?.();
        if (!this.#timers.has("probe")) this.#expectResponse(silenceMs - probeAfterMs);
      }
      this.#watch();
    });
  }

  #expectResponse(timeout: number): void {
    const giveUp = () => this.#lose(silenceTimeout);
    this.#after("probe", timeout + this.#allowance.total(), giveUp, startTimeout);
  }

  #take(message: ServerMessage, size: number): void {
    this.#hear();
    if (proofs.includes(message["@type"])) {
      if (!this.#wasAdmitted) {
        this.#settings.lastTransport = this.#transport;
        this.#upgradeLater();
      }
      this.#failures = 0;
      this.#wasAdmitted = true;
    }
    if (this.status.state !== "open" && this.#provesTransport(message)) this.#tellTransport("open");
    if (this.#link) this.#dispatch(message, size); // A status listener may have closed the client.
  }

  /** Only a message opens a link, because a proxy can block everything after the handshake. */
  #provesTransport(message: ServerMessage): boolean {
    if (this.#transport !== "sse" || this.subscriptions.isEmpty)
      return this.#transport !== "shared" && !isFromProxy(message);
    // Writes and errors are complete responses, which also pass a proxy that blocks event streams.
    return message["@type"] === "Subscribed";
  }

  #dispatch(message: ServerMessage, size: number): void {
    const { "@type": type } = message;
    if (type === "Status") this.#tell(message.status);
    else if (type === "TokenWanted") this.#sendTokenToWorker(message.refused);
    else if (type === "Error" && this.#isRefusal(message))
      this.#lose({ reason: message.detail, isRefused: true });
    else this.#traffic.take(message, size);
    if (type === "CaughtUp") this.#allowance.resetIfDone();
  }

  /** A request without a token fails alone: a ticket or anonymous access may be enough for the others. */
  #isRefusal({ type, ref, anonymous }: Refusal): boolean {
    const isAlone = anonymous || (!this.#settings.credentials.exist && this.requests.has(ref));
    return type === "unauthorized" && !isAlone;
  }

  #lose(end: LinkEnd): void {
    const next = this.#shouldFallBack(end) && this.#nextTransport;
    if (end.isTimeout && !next) this.#allowance.grow();
    if (end.isRefused) this.#settings.credentials.discard(this.#traffic.token);
    this.#shut();
    if (end.isRefused) this.#settings.onRefused?.(end.reason);
    if (this.status.state === "closed") return; // A callback has closed the client.
    if (end.isTooLarge) this.requests.refuseLargest();
    if (end.isRefused && judgeFailure("unauthorized", { canRenew: this.#canRenew }) === "fail")
      this.close(new StreamldError("unauthorized", end.reason));
    else if (this.#traffic.isIdle) this.#tell({ state: "idle" });
    else if (next) void this.#open(next);
    else this.#wait(end);
  }

  #shouldFallBack({ mayBeBlocked = false, isRefused, retryAfter }: LinkEnd): boolean {
    const hasReachedGateway = isRefused || retryAfter !== undefined;
    // A successful publish can have proven an HTTP link whose event streams are blocked.
    const isProven = this.#transport === this.#provenTransport && !usesHttp(this.#transport);
    return mayBeBlocked && !hasReachedGateway && !isProven;
  }

  /** False if the next attempt would have the same credential. */
  get #canRenew(): boolean {
    const { credentials, ticket } = this.#settings;
    // A browser sends its cookie only when it connects, and may have a newer one by now.
    const mayHaveNewCookie = !credentials.exist && this.#wasAdmitted;
    return credentials.canRenew || ticket !== undefined || mayHaveNewCookie;
  }

  /** A browser may be wrong about the network, and a gateway on the same machine needs none: it is tried all the same. */
  #wait({ reason: cause, retryAfter = 0 }: LinkEnd): void {
    const { retry, addresses } = this.#settings;
    const reason = explain(cause, addresses.base, globalThis.location?.origin);
    const isOffline = globalThis.navigator?.onLine === false;
    const delay = isOffline
      ? retry.maximum
      : Math.max(Math.min(retryAfter, retry.maximum), retryDelay(this.#failures, retry));
    this.#failures += 1;
    this.#after("retry", delay, () => this.#connect());
    this.#tell({ state: isOffline ? "offline" : "waiting", retryAt: Date.now() + delay, reason });
  }

  #shut(): void {
    this.#attempt += 1;
    this.#link?.close();
    this.#link = undefined;
    for (const cancel of this.#timers.values()) cancel();
    this.#timers.clear();
    this.#traffic.interrupt();
  }

  /** One timer for each purpose, and none outlives its link. */
  #after(purpose: string | symbol, delay: number, act: () => void, start = startTimer): void {
    this.#cancel(purpose);
    this.#timers.set(
      purpose,
      start(delay, () => {
        this.#timers.delete(purpose);
        act();
      }),
    );
  }

  #cancel(purpose: string | symbol): void {
    this.#timers.get(purpose)?.();
    this.#timers.delete(purpose);
  }

  #tellTransport(state: "connecting" | "open"): void {
    const transport = this.#transport;
    if (transport === "polling") this.#tell({ state, transport: "sse", polling: true });
    else this.#tell({ state, ...(transport !== "shared" && { transport }) });
  }

  /** Comes last: who is told may close the client. */
  #tell(status: ConnectionStatus): void {
    this.status = status;
    this.#onStatus();
  }
}
