import { withTimeout } from "./timers.js";
import type { ClientOptions } from "./types.js";

const renewalMargin = 30_000;
/** After this time, the client can call the token function again. */
const tokenTimeout = 30_000;
/** What setTimeout() can wait for. */
const delayMax = 2 ** 31 - 1;

/** The token in use, and where the next one comes from. */
export class Credentials {
  readonly #source: ClientOptions["token"];
  #token: Promise<string | null | undefined> | undefined;

  constructor(source: ClientOptions["token"]) {
    this.#source = source;
  }

  get exist(): boolean {
    return this.#source !== undefined;
  }

  /** False where another try could only show the same token again. */
  get canRenew(): boolean {
    return typeof this.#source === "function";
  }

  /** True if the client has this token, and cannot get another. */
  isOnly(token: string | undefined): boolean {
    return typeof this.#source === "string" && token === this.#source.trim();
  }

  async current(): Promise<string | undefined> {
    const source = this.#source;
    // HTTP ignores the line break of a token that was read from a file, but a WebSocket message does not.
    if (typeof source !== "function") return source?.trim();
    this.#token ??= withTimeout(
      tokenTimeout,
      async () => source(),
      () => Promise.reject(new Error("the token function timed out")),
    );
    try {
      return (await this.#token)?.trim(); // Some SDKs return null after a logout.
    } catch (error) {
      this.#token = undefined;
      throw error;
    }
  }

  /** The next call of current() fetches a new one. */
  forget(): void {
    this.#token = undefined;
  }
}

/**
 * Milliseconds until a token should be renewed: some time before the `exp` of a JWT. Undefined where it does not say, and
 * where it seems over: the clocks may differ, so the gateway has the last word.
 */
export function renewalDelay(token: string | undefined, now: number): number | undefined {
  try {
    const claims = token?.split(".")[1]?.replace(/-/g, "+").replace(/_/g, "/") ?? "";
    const { exp } = JSON.parse(atob(claims)) as { readonly exp?: unknown };
    if (typeof exp !== "number") return undefined;
    const left = exp * 1000 - now;
    return left < 1000 ? undefined : Math.min(left - Math.min(renewalMargin, left / 4), delayMax);
  } catch {
    return undefined;
  }
}
