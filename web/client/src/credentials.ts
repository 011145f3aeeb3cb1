import { nextTask, withTimeout } from "./timers.js";
import type { ClientOptions } from "./types.js";

const renewalMargin = 30_000;
/** After this time, the client can call the token function again. */
const tokenTimeout = 30_000;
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

export interface CredentialsHost {
  /** The streams and patterns of all open subscriptions, presence keys and pending calls. */
  names(): string[];
  /** `previous` is the last result of the function, even if the gateway has rejected it. */
  onToken(token: Token, previous?: Token): void;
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
  readonly exist: boolean;
  readonly canRenew: boolean;
  readonly #options: Pick<ClientOptions, "token" | "authorize">;
  readonly #host: CredentialsHost;
  #running: (Pick<Token, "names"> & { readonly result: Promise<Token> }) | undefined;
  #next: Promise<Token> | undefined;
  #previous: Token | undefined;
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

  /** Returns a token from a later call than this one. By default, that call has not started yet. */
  async newerThan(call = this.calls): Promise<Token> {
    if (this.token && this.token.call > call) return this.token;
    if (this.#running && this.calls > call) return this.#running.result;
    // Waiting for the next task lets all subscriptions of one rendering share a call.
    this.#next ??= Promise.allSettled([this.#running?.result])
      .then(nextTask)
      .then(() => this.#call());
    return this.#next;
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

  #call(): Promise<Token> {
    const { token, authorize } = this.#options;
    this.#next = undefined;
    this.#host.closed.throwIfAborted();
    const call = ++this.calls;
    const names = authorize && this.#nextNames();
    const result = fetchToken(names ? () => authorize([...names].sort()) : token)
      .finally(() => {
        this.#running = undefined;
      })
      .then((text) => {
        this.#host.closed.throwIfAborted();
        const fetched = { text, call, names };
        if (!text || endsSession(fetched, this.#previous)) this.forgetNames();
        this.token = fetched;
        this.#host.onToken(fetched, this.#previous);
        this.#previous = fetched;
        return fetched;
      });
    result.catch(() => this.forgetNames()); // The backend may have rejected one of them.
    this.#running = { names, result };
    return result;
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

/** JWTs with the same `sub` have the same identity. Any other token is an identity of its own. */
export function identityOf(token: string | undefined): string | undefined {
  const claims = claimsOf(token);
  return claims ? ` ${claims.sub}` : token; // No token contains a space.
}

/** True for a logout and for another user's JWT, but not for a login or the rotation of a static token. */
export const endsSession = (token: Token, previous = token): boolean =>
  identityOf(token.text) !== identityOf(previous.text) &&
  (!token.text || !!claimsOf(previous.text));

/** Returns undefined if the token is not a JWT. */
export function claimsOf(token = ""): { exp?: unknown; sub?: unknown } | undefined {
  try {
    return JSON.parse(atob(token.split(".")[1]?.replace(/-/g, "+").replace(/_/g, "/") ?? ""));
  } catch {
    return undefined;
  }
}
