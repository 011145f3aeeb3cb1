import { renewalDelay, type Token } from "../auth/credentials.js";
import type { TokenChange } from "../auth/token_change.js";
import { explain, StreamldError } from "../errors.js";
import { isFromProxy } from "../protocol/http.js";
import type { Refusal, ServerMessage } from "../protocol/wire.js";
import { type Cancel, startRenewalTimer, startTimeout, startTimer } from "../scheduling/timers.js";
import type { Link, LinkEnd } from "../transports/link.js";
import { Ranges } from "../transports/ranges.js";
import {
  delivers,
  prepareLink,
  type Settings,
  type Transport,
  usesHttp,
} from "../transports/transports.js";
import type { ConnectionStatus } from "../types.js";
import { presenceRenewalMs } from "../writes/presence.js";
import { retryDelay } from "./backoff.js";
import {
  fallbackMs,
  openingMs,
  openingTimeout,
  probeAfterMs,
  silenceMs,
  silenceTimeout,
  TransferAllowance,
} from "./timeouts.js";
import { Traffic, type TrafficHost } from "./traffic.js";
import {
  chooseTransport,
  fallbackOf,
  type TransportEvent,
  type TransportState,
} from "./transport_choice.js";

const watchEvery = 5000;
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
  /** Counts links, so that what was begun for one is not done to the next. */
  #attempt = 0;
  #choice: TransportState = { transport: "sse", failures: 0, tests: 0 };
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

  /** Ends the link at once, so that nothing more arrives with its credential. */
  disconnect(reason: string): void {
    this.#lose({ reason });
  }

  setToken(token: Token, change: TokenChange): void {
    if (change.endsPresence) this.requests.forgetPresence();
    if (change.replacesLinks) {
      this.disconnect("the token changed");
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

  get #transport(): Transport {
    return this.#choice.transport;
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
    this.#decide({ type: "start" });
  }

  /** Performs the action that `chooseTransport` returns for the event. */
  #decide(event: TransportEvent): void {
    const isOffline = globalThis.navigator?.onLine === false;
    const [choice, action] = chooseTransport(this.#choice, event, {
      ...this.#settings,
      canShare: this.requests.canShare,
      canRenew: this.#canRenew,
      isIdle: this.#traffic.isIdle,
      isOffline,
      random: Math.random(),
    });
    const { reason = "", isTimeout } = event as Partial<LinkEnd>;
    this.#choice = choice;
    if (isTimeout && action.type !== "open") this.#allowance.grow();
    switch (action.type) {
      case "open":
        void this.#open();
        break;
      case "test":
        this.#testLater(action.delayMs, action.transports);
        break;
      case "idle":
        this.#tell({ state: "idle" });
        break;
      case "close":
        this.close(new StreamldError("unauthorized", reason));
        break;
      case "wait":
        this.#after("retry", action.delayMs, () => this.#connect());
        this.#tell({
          state: isOffline ? "offline" : "waiting",
          retryAt: Date.now() + action.delayMs,
          reason: explain(reason, this.#settings.addresses.base, globalThis.location?.origin),
        });
    }
  }

  async #open(): Promise<void> {
    this.#shut();
    const attempt = this.#attempt;
    this.#heardAt = 0;
    this.#wasAdmitted = false;
    const transport = this.#transport;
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
      const canFallBack = !!fallbackOf(transport, this.#settings.transports);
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
        onUnsent: (ref) => this.requests.repeat(ref),
        onEnd: (end) => this.#lose({ mayBeBlocked, ...end }),
      });
    } catch (error) {
      if (attempt === this.#attempt) this.#lose({ reason: String(error), mayBeBlocked });
    }
  }

  #begin(token: Token): void {
    const isWebSocket = this.#transport === "websocket";
    // A ticket authorizes no other request.
    this.#traffic.ranges =
      isWebSocket && !this.#settings.ticket ? new Ranges(this.#settings) : undefined;
    // The first response must not wait for a large publish or for the store.
    if (token.text !== undefined) this.#authenticate(token.text);
    else if (isWebSocket) this.#link?.probe?.();
    this.#renewLater(token);
    this.#traffic.begin(this.#link, token);
    if (usesHttp(this.#transport)) this.#renewPresenceLater();
  }

  #testLater(delayMs: number, transports: readonly Transport[]): void {
    const over = new AbortController();
    this.#timers.set("trial", () => over.abort());
    this.#after("upgrade", delayMs, async () => {
      for (const transport of transports) {
        const works = await delivers(
          transport,
          this.#settings,
          this.subscriptions.readers[0]?.subject,
          this.#allowance,
          over.signal,
        ).catch(() => false);
        if (over.signal.aborted) return;
        if (!works) continue;
        this.#settings.lastTransport = transport;
        this.#decide({ type: "tested", transport });
        return this.#traffic.onLoad(); // An idle connection must still end.
      }
      this.#decide({ type: "tested" });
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
    if (this.#traffic.ranges) this.#traffic.ranges.token = token;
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
    if (!this.#wasAdmitted && proofs.includes(message["@type"])) {
      this.#wasAdmitted = true;
      this.#settings.lastTransport = this.#transport;
      this.#decide({ type: "served" });
    }
    if (this.status.state !== "open" && this.#provesTransport(message)) this.#tellTransport("open");
    if (this.#link) this.#dispatch(message, size); // A status listener may have closed the client.
  }

  /** Only a message opens a link, because a proxy can block everything after the handshake. */
  #provesTransport(message: ServerMessage): boolean {
    if (this.#transport !== "sse" || this.subscriptions.size === 0)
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
    if (end.isRefused) this.#settings.credentials.discard(this.#traffic.token);
    this.#shut();
    if (end.isRefused) this.#settings.onRefused?.(end.reason);
    if (this.status.state === "closed") return; // A callback has closed the client.
    if (end.isTooLarge) this.requests.refuseLargest();
    this.#decide({ type: "lost", ...end });
  }

  get #canRenew(): boolean {
    const { credentials, ticket } = this.#settings;
    // A browser sends its cookie only when it connects, and may have a newer one by now.
    const mayHaveNewCookie = !credentials.exist && this.#wasAdmitted;
    return credentials.canRenew || ticket !== undefined || mayHaveNewCookie;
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
