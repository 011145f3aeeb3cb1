import { retryDelay } from "./backoff.js";
import { type Credentials, renewalDelay } from "./credentials.js";
import { explain, StreamldError } from "./errors.js";
import { type HttpAccess, HttpLink } from "./http_link.js";
import type { Link, LinkEnd, LinkEvents } from "./link.js";
import { presenceRenewalMs } from "./presence.js";
import { Ranges } from "./ranges.js";
import { openSharedLink } from "./shared_link.js";
import { type Cancel, startRenewalTimer, startTimeout, startTimer } from "./timers.js";
import { Traffic, type TrafficHost } from "./traffic.js";
import type { ConnectionStatus } from "./types.js";
import { openWebSocket, type SocketClass } from "./websocket_link.js";
import type { Refusal, ServerMessage } from "./wire.js";

/** What links go over. `shared`: a worker that has the connection of several tabs. */
export type Way = "shared" | "websocket" | "sse";

export interface Settings extends HttpAccess {
  /** Tried one after the other, as long as nothing is heard on them. */
  readonly ways: readonly Way[];
  readonly Socket: SocketClass | undefined;
  /** Tabs with the same one share. */
  readonly workerName: string;
  readonly credentials: Credentials;
  /** Tells the shared worker that the gateway has rejected the credential, before any subscription fails. */
  readonly onRefused?: ((reason: string) => void) | undefined;
  readonly retry: TrafficHost["retry"];
}

/** Milliseconds. The gateway writes to an event stream at least every 15 s; a WebSocket is asked for a sign of life. */
const openingMax = 10_000;
const silenceProbed = 20_000;
const probeTimeout = 16_000;
const watchEvery = 5000;
/** So often a way that worked before is tried alone: a gateway that starts again is no reason to change it. */
const faithful = 3;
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
  readonly #settings: Settings;
  readonly #onStatus: () => void;
  readonly #timers = new Map<string, Cancel>();
  #link: Link | undefined;
  #ranges: Ranges | undefined;
  /** Counts links, so that what was begun for one is not done to the next. */
  #attempt = 0;
  #way: Way = "sse";
  #failures = 0;
  #hasWorked = false;
  /** The gateway has served a request on this link. */
  #wasAdmitted = false;
  #heardAt = 0;

  constructor(settings: Settings, onStatus: () => void, onLive: TrafficHost["onLive"]) {
    this.#settings = settings;
    this.#onStatus = onStatus;
    this.#traffic = new Traffic({
      retry: settings.retry,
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
    if (!this.#link && (state === "waiting" || state === "offline")) void this.#open();
    else if (this.#link?.probe()) this.#expectResponse(watchEvery);
  }

  /** Without an error the user wanted it so. */
  close(error?: StreamldError): void {
    this.#shut();
    this.#tell({ state: "closed", ...(error && { reason: error.message }) });
    this.#traffic.end(error);
  }

  get #ways(): readonly Way[] {
    return this.#settings.ways.filter((way) => way !== "shared" || this.requests.canShare);
  }

  #start(): void {
    this.#cancel("rest");
    const { state } = this.status;
    const mustLeaveWorker = this.#way === "shared" && !this.requests.canShare && state !== "closed";
    if (mustLeaveWorker || (!this.#link && state === "idle")) void this.#open();
  }

  #rest(): void {
    if (this.status.state === "closed") return;
    this.#after("rest", lingering, () => {
      this.#shut();
      this.#tell({ state: "idle" });
    });
  }

  // ---- links

  async #open(way = this.#ways[0] ?? "sse"): Promise<void> {
    this.#shut();
    const attempt = this.#attempt;
    this.#heardAt = 0;
    this.#wasAdmitted = false;
    this.#way = way;
    const giveUp = () => this.#lose({ reason: "the connection attempt timed out" });
    this.#after("watch", openingMax, giveUp, startTimeout);
    this.#tell({ state: "connecting", ...(way !== "shared" && { transport: way }) });
    try {
      const { credentials, ticket } = this.#settings;
      const token = way === "shared" ? undefined : await credentials.current();
      const seat =
        way === "websocket" && ticket ? `?ticket=${encodeURIComponent(await ticket())}` : "";
      if (attempt !== this.#attempt) return;
      this.#link = this.#openLink(seat, {
        onReady: () => this.#begin(token),
        onAlive: () => this.#hear(),
        onMessage: (message, size) => this.#take(message, size),
        onEnd: (end) => this.#lose(end),
      });
    } catch (error) {
      if (attempt === this.#attempt) this.#lose({ reason: String(error) });
    }
  }

  #openLink(seat: string, events: LinkEvents): Link {
    const { addresses, Socket, workerName } = this.#settings;
    if (this.#way === "shared")
      return openSharedLink(`${addresses.base}streamld/worker.js`, workerName, events);
    if (this.#way === "sse" || !Socket) return new HttpLink(this.#settings, events);
    const url = addresses.find("websocket-replication").replace(/^http/, "ws");
    return openWebSocket(url + seat, Socket, events);
  }

  #begin(token: string | undefined): void {
    const { addresses, fetch, ticket } = this.#settings;
    // A ticket authorizes no other request.
    this.#ranges = this.#way === "websocket" && !ticket ? new Ranges(addresses, fetch) : undefined;
    if (token !== undefined) this.#authenticate(token);
    this.#traffic.begin((message) => this.#link?.send(message), this.#ranges);
    if (this.#way === "sse") this.#renewPresenceLater();
  }

  #renewPresenceLater(): void {
    const renew = () => {
      // A restart of the gateway can cause a needless fallback. Presence works better on a WebSocket, so try it once more.
      if (!this.requests.canShare && this.#hasWorked && this.#ways[0] === "websocket") {
        this.#hasWorked = false;
        void this.#open();
        return;
      }
      this.#renewPresenceLater();
      this.requests.renewPresence();
    };
    this.#after("presence", presenceRenewalMs, renew, startRenewalTimer);
  }

  /** Shows the token, and the next one before it expires. */
  #authenticate(token: string | undefined): void {
    const { credentials } = this.#settings;
    this.#link?.send({ "@type": "Authenticate", token, ref: 0 });
    if (this.#ranges) this.#ranges.token = token;
    const delay = credentials.canRenew && renewalDelay(token, Date.now());
    if (delay) this.#after("renewal", delay, () => this.#renewToken(), startRenewalTimer);
  }

  async #renewToken(): Promise<void> {
    const { credentials } = this.#settings;
    const attempt = this.#attempt;
    credentials.forget();
    try {
      const token = await credentials.current();
      if (attempt === this.#attempt) this.#authenticate(token);
    } catch {
      // The old one is good for a while; when it is refused, there is another try.
    }
  }

  #hear(): void {
    const isFirst = this.#heardAt === 0;
    this.#heardAt = Date.now();
    this.#cancel("probe");
    if (!isFirst) return;
    this.#hasWorked ||= this.#way === this.#ways[0];
    this.#watch();
    if (this.#way !== "shared") this.#tell({ state: "open", transport: this.#way });
  }

  /** Silence alone proves nothing, because this timer can be minutes late. Only an unanswered probe ends the link. */
  #watch(): void {
    this.#after("watch", watchEvery, () => {
      const silence = Math.abs(Date.now() - this.#heardAt); // A clock may be set back.
      if (silence >= silenceProbed && !this.#timers.has("probe")) {
        this.#link?.probe();
        this.#expectResponse(probeTimeout);
      }
      this.#watch();
    });
  }

  #expectResponse(timeout: number): void {
    const giveUp = () => this.#lose({ reason: "the gateway stopped responding" });
    this.#after("probe", timeout, giveUp, startTimeout);
  }

  #take(message: ServerMessage, size: number): void {
    const { "@type": type } = message;
    if (proofs.includes(type)) {
      this.#failures = 0;
      this.#wasAdmitted = true;
    }
    if (type === "Status") this.#tell(message.status);
    else if (type === "TokenWanted" && this.#settings.credentials.isOnly(message.refused))
      this.#lose({ reason: "the gateway refused the token", isRefused: true });
    else if (type === "TokenWanted") void this.#renewToken();
    else if (type === "Error" && this.#isRefusal(message))
      this.#lose({ reason: message.detail, isRefused: true });
    else this.#traffic.take(message, size);
  }

  /** A request without a token fails alone: a ticket or anonymous access may be enough for the others. */
  #isRefusal({ type, ref, anonymous }: Refusal): boolean {
    const isAlone = anonymous || (!this.#settings.credentials.exist && this.requests.has(ref));
    return type === "unauthorized" && !isAlone;
  }

  #lose(end: LinkEnd): void {
    const { ways } = this.#settings;
    const isDeaf = this.#link && this.#heardAt === 0;
    const isGivenUp = isDeaf && !(this.#hasWorked && this.#failures < faithful);
    const next = isGivenUp && ways[ways.indexOf(this.#way) + 1];
    this.#shut();
    if (end.isRefused) this.#settings.onRefused?.(end.reason);
    if (this.status.state === "closed") return; // A callback has closed the client.
    if (end.isTooLarge) this.requests.refuseLargest();
    if (end.isRefused && !this.#dropCredential())
      this.close(new StreamldError("unauthorized", end.reason));
    else if (this.#traffic.isIdle) this.#tell({ state: "idle" });
    else if (next) void this.#open(next);
    else this.#wait(end);
  }

  /** Forgets the credential that the gateway has refused. Returns false if the next attempt would have the same one. */
  #dropCredential(): boolean {
    const { credentials, ticket } = this.#settings;
    credentials.forget();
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
      : Math.max(
          Math.min(retryAfter, retry.maximum),
          retryDelay(this.#failures, retry, Math.random()),
        );
    this.#failures += 1;
    this.#after("retry", delay, () => this.#open());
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
  #after(purpose: string, delay: number, act: () => void, start = startTimer): void {
    this.#cancel(purpose);
    this.#timers.set(purpose, start(delay, act));
  }

  #cancel(purpose: string): void {
    this.#timers.get(purpose)?.();
    this.#timers.delete(purpose);
  }

  /** Comes last: who is told may close the client. */
  #tell(status: ConnectionStatus): void {
    this.status = status;
    this.#onStatus();
  }
}
