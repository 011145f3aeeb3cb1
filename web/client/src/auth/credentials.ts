import { type Deferred, deferred } from "../scheduling/callout.js";
import { nextTask, withTimeout } from "../scheduling/timers.js";
import type { ClientOptions } from "../types.js";
import {
  claimsOf,
  departure,
  haveSameUser,
  judgeToken,
  type TokenChange,
  type TokenHistory,
} from "./token_change.js";

const renewalMargin = 30_000;
/** After this time, the client can call the token function again. */
const tokenTimeout = 30_000;
/** After a write has failed to get a token, later writes leave the attempts to the connection for this time. */
const askingPause = 2000;
/** What setTimeout() can wait for. */
const delayMax = 2 ** 31 - 1;
/** `authorize` also receives this many recent names, so that a page which alternates between them keeps its token. */
const recentNamesMax = 16;

export interface Token {
  readonly text: string | undefined;
  /** The number of the call that returned it. A constant token is never outdated, so it has Infinity. */
  readonly call: number;
  /** The streams and patterns that `authorize` was asked for. */
  readonly names?: ReadonlySet<string> | undefined;
}

/** The user to whom a write belongs. */
export interface Author {
  /** The number of the call of the token function that returns this user. If that call fails, it is the last user. */
  call: number;
  /** Defined if the write has to wait for that call. It never rejects. */
  readonly identified?: Promise<unknown>;
}

interface Restore {
  /** The calls that had started before it. They can return the previous user, so their results are not used. */
  readonly calls: number;
  /** False if the page was left before a call had named its user. */
  readonly hadUser: boolean;
  readonly checked: Deferred<void>;
}

interface RunningCall extends Pick<Token, "names"> {
  readonly fetched: Promise<unknown>;
  /** After a restore, this is the result of the next call. */
  readonly result: Promise<Token>;
}

export interface CredentialsHost {
  /** The streams and patterns of all open subscriptions, presence keys and pending calls. */
  names(): string[];
  onToken(token: Token, change: TokenChange): void;
  /** After a logout has closed the client, its token function can return the next user's token. */
  readonly closed: AbortSignal;
}

/** False if `authorize` has yet to be asked for one of the names. */
export const covers = (token: Pick<Token, "names">, names: readonly string[]): boolean =>
  names.every((name) => token.names?.has(name) ?? true);

/** The current token of a client. One call of the token function runs at a time. */
export class Credentials {
  token: Token | undefined;
  /** The number of calls that have started. */
  calls = 0;
  /** The number of times that the page was restored from the back/forward cache for another user. */
  handovers = 0;
  /** Defined from the page's stay in that cache until the function has named the user. There is no token meanwhile. */
  restore: Restore | undefined;
  readonly exist: boolean;
  readonly canRenew: boolean;
  readonly #options: Pick<ClientOptions, "token" | "authorize">;
  readonly #host: CredentialsHost;
  #running: RunningCall | undefined;
  #next: Promise<Token> | undefined;
  #history: TokenHistory | undefined;
  /** The user whom the newest `renew` returns. */
  #renewal: Author = { call: 0 };
  /** The authors that wait for a call which their own write needs. */
  readonly #asking = new Set<Author>();
  #asksAfter = 0;
  /** The names of the last call of `authorize`. Those that were still in use come last. */
  #recent: readonly string[] = [];

  constructor(options: Pick<ClientOptions, "token" | "authorize">, host: CredentialsHost) {
    const source = options.authorize ?? options.token;
    this.#options = options;
    this.#host = host;
    this.exist = source !== undefined;
    this.canRenew = typeof source === "function";
    // HTTP ignores the line break of a token that was read from a file, but a WebSocket message does not.
    if (typeof source !== "function") this.token = { text: source?.trim(), call: Infinity };
  }

  /** Returns a token for these names, from the cache if possible. */
  async current(names: readonly string[] = []): Promise<Token> {
    if (this.token && covers(this.token, names)) return this.token;
    return this.#running && covers(this.#running, names) ? this.#running.result : this.newerThan();
  }

  /** As `current`, but a write must not use the token that an unfinished `renew` replaces. */
  async currentForWrite(names: readonly string[]): Promise<Token> {
    if (this.#renewal.call > this.#finishedCalls) await this.#renewal.identified;
    return this.current(names);
  }

  /** Returns a token from a later call than this one. By default, that call has not started yet. */
  async newerThan(call = this.calls): Promise<Token> {
    if (this.token && this.token.call > call) return this.token;
    if (this.#running && this.calls > call) return this.#running.result;
    // Waiting for the next task lets all subscriptions of one rendering share a call.
    this.#next ??= Promise.allSettled([this.#running?.fetched])
      .then(nextTask)
      .then(() => this.#call());
    return this.#next;
  }

  /** Calls the function at the request of the page, whose user may have changed. */
  renew(): Promise<Token> {
    this.forgetNames(); // They may be those of the previous user.
    // These writes precede the change, although the calls that they wait for can return the next user.
    for (const author of this.#asking) author.call = Math.min(author.call, this.#finishedCalls);
    const result = this.newerThan();
    if (this.canRenew) this.#renewal = { call: this.calls + 1, identified: result.catch(() => {}) };
    return result;
  }

  /** Drops the token of a cached page, and sets `restore` if the client has ever asked for one. */
  suspend(): void {
    if (!this.canRenew || !(this.calls || this.#next)) return;
    const isRenewing = this.#renewal.call > this.#finishedCalls;
    const hadUser = !!this.#history && !isRenewing && this.restore?.hadUser !== false;
    // The writes that wait for an unfinished `renew` precede the restore.
    if (isRenewing) this.#renewal.call = this.#finishedCalls;
    this.restore = { calls: this.calls, hadUser, checked: this.restore?.checked ?? deferred() };
    this.token = undefined;
  }

  /**
   * Returns the author of a write that begins now. A write that needs a token asks at once, because a later token may be
   * another user's. Without `mayAsk`, it can only share a call that is already due.
   */
  authorOf(names: readonly string[], mayAsk: boolean, needsNewToken?: boolean): Author {
    if (this.#renewal.call > this.#finishedCalls) return this.#renewal;
    const suffices = (token?: Pick<Token, "names">) =>
      !needsNewToken && token && covers(token, names);
    const isRunning = suffices(this.#running);
    const asks = mayAsk && Date.now() >= this.#asksAfter;
    if (!this.canRenew || suffices(this.token) || !(asks || isRunning || this.#next))
      return { call: this.#finishedCalls };
    const call = this.calls + (isRunning ? 0 : 1);
    const finish = () => this.#asking.delete(author);
    const fail = () => {
      this.#asksAfter = Date.now() + askingPause;
      finish();
    };
    const author: Author = { call, identified: this.newerThan(call - 1).then(finish, fail) };
    this.#asking.add(author);
    return author;
  }

  /** Forgets a token that the gateway has rejected, unless it has been replaced or cannot be. */
  discard(token: Token | undefined): void {
    if (this.canRenew && token === this.token) this.token = undefined;
    this.forgetNames();
  }

  /** Omits these names from later calls of `authorize` unless they are in use. By default, that applies to all names. */
  forgetNames(names?: readonly string[]): void {
    this.#recent = names ? this.#recent.filter((name) => !names.includes(name)) : [];
  }

  get #finishedCalls(): number {
    return this.calls - (this.#running ? 1 : 0);
  }

  #call(): Promise<Token> {
    const { token, authorize } = this.#options;
    this.#next = undefined;
    this.#host.closed.throwIfAborted();
    const call = ++this.calls;
    const names = authorize && this.#nextNames();
    const fetched = fetchToken(names ? () => authorize([...names].sort()) : token);
    const isOutdated = () => call <= (this.restore?.calls ?? 0);
    const result = fetched.then(
      (text) => {
        this.#running = undefined;
        this.#host.closed.throwIfAborted();
        return isOutdated() ? this.newerThan() : this.#adopt({ text, call, names });
      },
      (error) => {
        this.#running = undefined;
        this.forgetNames(); // The backend may have rejected one of them.
        throw error;
      },
    );
    this.#running = { names, fetched, result };
    return result;
  }

  #adopt(token: Token): Token {
    const { text, call } = token;
    const { restore } = this;
    const previous = this.#history?.token;
    const isRequested = !!restore || call <= this.#renewal.call;
    const [judged, history] = judgeToken(text, isRequested, this.#history);
    // A cached page has missed any logout, so a token that may be another user's counts as one.
    const isHandover = restore && (!restore.hadUser || (previous && !haveSameUser(previous, text)));
    const change = isHandover ? departure : judged;
    if (isHandover) this.handovers += 1;
    if (!text || change.endsPresence) this.forgetNames();
    restore?.checked.resolve();
    this.restore = undefined;
    this.#history = history;
    this.token = token;
    this.#asksAfter = 0;
    this.#host.onToken(token, change);
    return token;
  }

  #nextNames(): Set<string> {
    const used = new Set(this.#host.names());
    const unused = this.#recent.filter((name) => !used.has(name));
    this.#recent = [...unused.slice(-recentNamesMax), ...used];
    return new Set(this.#recent);
  }
}

/** Rejects if a token function throws, takes too long, or returns something else than a token, such as an error page. */
export async function fetchToken(source: ClientOptions["token"]): Promise<string | undefined> {
  if (typeof source !== "function") return source;
  const result = await withTimeout(
    tokenTimeout,
    async () => source(),
    () => Promise.reject(new Error("the token function timed out")),
  );
  const text = (result?.trim?.() ?? result) || undefined; // Some SDKs return null or "" after a logout.
  if (/^[!-~]{0,16384}$/.test(text ?? "")) return text;
  throw new Error("the token function did not return a token");
}

/**
 * Milliseconds until a token should be renewed: some time before the `exp` of a JWT. Undefined where it does not say, and
 * where it seems over: the clocks may differ, so the gateway has the last word.
 */
export function renewalDelay(token: string | undefined, now: number): number | undefined {
  const exp = claimsOf(token)?.exp;
  if (typeof exp !== "number") return undefined;
  const left = exp * 1000 - now;
  return left < 1000 ? undefined : Math.min(left - Math.min(renewalMargin, left / 4), delayMax);
}
