// What the gateway answers to plain requests. Addresses are relative to the page, which may lie behind a proxy's prefix.

import { Addresses } from "../../../client/src/addresses.js";
import { isProxyError } from "../../../client/src/failures.js";
import {
  type Confirms,
  Http,
  readText as readBody,
  readRefusal,
} from "../../../client/src/http.js";
import { uploadMs } from "../../../client/src/timeouts.js";
import { withTimeout } from "../../../client/src/timers.js";
import { Observable } from "../dom/observable.js";
import { currentToken, isRestricted, keepToken, refuseToken } from "./access.js";

const patience = 10_000; // Milliseconds without progress until a request is aborted.

/** Whether the gateway answered the last time that it was asked. */
export type Reach =
  | { readonly state: "unknown" }
  | { readonly state: "reached" }
  | { readonly state: "lost"; readonly since: number; readonly reason: string };

export const reach = new Observable<Reach>({ state: "unknown" });

/** An answer that is no success; the code is the problem's slug, or `unreachable`. */
export class GatewayError extends Error {
  override readonly name = "GatewayError";

  constructor(
    readonly code: string,
    message: string,
    readonly status?: number,
  ) {
    super(message);
  }
}

/** What a view says about it in its place; nothing where the gateway is away, which is said for the whole page. */
export const complaintOf = (error: unknown): string =>
  error instanceof GatewayError && error.code !== "unreachable" ? error.message : "";

export const addressOf = (path: string): string => new URL(path, document.baseURI).href;

export const streamPath = (stream: string, rest = ""): string =>
  `./streams/${encodeURIComponent(stream)}${rest}`;

/** Throws a GatewayError unless the request succeeds. */
export async function readText(path: string, signal?: AbortSignal): Promise<string> {
  const { response, text } = await ask(path, signal);
  if (!response.ok) throw await problemOf(response);
  return text;
}

export async function readJson<Body>(path: string, signal?: AbortSignal): Promise<Body> {
  return JSON.parse(await readText(path, signal)) as Body;
}

/** Throws a GatewayError unless the gateway confirms the write. Without `confirms`, it expects status 204. */
export async function write<Body>(
  method: string,
  path: string,
  confirms?: Confirms,
  request: RequestInit = {},
): Promise<Body> {
  const { response } = await ask(path, undefined, { ...request, method });
  const timeout = AbortSignal.timeout(patience);
  const confirmation = await httpWith().readConfirmation(response, timeout, confirms);
  if (!confirmation) throw await problemOf(response);
  return confirmation as Body;
}

/** Keeps the token if the gateway takes it, and says whether it does. */
export async function offerToken(token: string): Promise<boolean> {
  if (!/^[!-~]+$/.test(token)) return false; // No header could have it.
  const { response } = await send("./streamld/status", token); // It responds even if the store is down.
  if (asksForToken(response)) return false;
  // A token that can only publish is valid, but may not read the status.
  if (!response.ok && response.status !== 403) throw await problemOf(response);
  keepToken(token);
  return true;
}

/** With `isEndless`, the caller reads the body, and only the headers have a timeout. */
type RequestOptions = RequestInit & { readonly isEndless?: boolean };

/** What is refused for want of a token is asked again when there is one. */
export async function ask(path: string, signal?: AbortSignal, request?: RequestOptions) {
  for (;;) {
    const token = await currentToken();
    const result = await send(path, token, signal, request);
    if (result.response.status === 403) isRestricted.set(true);
    if (!asksForToken(result.response)) return result;
    refuseToken(token);
  }
}

/** A proxy's own 401 is no business of ours. */
function asksForToken({ status, headers }: Response): boolean {
  return status === 401 && /^Bearer\b/i.test(headers.get("WWW-Authenticate") ?? "");
}

function httpWith(token?: string): Http {
  const addresses = new Addresses(addressOf("."));
  return new Http({ addresses, fetch: fetch.bind(globalThis), parse: JSON.parse }, token);
}

/** The response to a write or to a failed request keeps its body. */
async function send(
  path: string,
  token: string | undefined,
  signal?: AbortSignal,
  { isEndless = false, ...request }: RequestOptions = {},
): Promise<{ readonly response: Response; readonly text: string }> {
  const attempt = async (timeout: AbortSignal, onProgress: () => void) => {
    // The signal of withTimeout() also aborts when this function returns.
    const init = {
      cache: "default" as const,
      ...request,
      signal: (isEndless && signal) || timeout,
    };
    const response = await httpWith(token).send(addressOf(path), init);
    const text = isEndless ? "" : await readBody(response, onProgress);
    if (isEndless || (response.ok && !request.method)) return { response, text };
    // A clone would lose its body when the request's signal aborts.
    const { redirected, url } = response;
    const copy = Object.defineProperties(new Response(text || null, response), {
      redirected: { value: redirected },
      url: { value: url },
    });
    return { response: copy, text };
  };
  try {
    const result = await withTimeout(
      patience + uploadMs(request.body?.toString()),
      attempt,
      undefined,
      [signal],
    );
    const { status } = result.response;
    // A proxy answers 502 or 504 for a gateway that is away.
    if (status === 502 || status === 504) lose(`the proxy returned HTTP ${status}`);
    else if (reach.value.state !== "reached") reach.set({ state: "reached" });
    return result;
  } catch (error) {
    if (signal?.aborted) throw error;
    const reason = error instanceof TypeError ? "no connection" : "the request timed out";
    lose(reason);
    throw new GatewayError("unreachable", `The gateway cannot be reached: ${reason}.`);
  }
}

function lose(reason: string): void {
  const since = reach.value.state === "lost" ? reach.value.since : Date.now();
  reach.set({ state: "lost", since, reason });
}

export async function problemOf(response: Response): Promise<GatewayError> {
  const { ok, status, redirected, url } = response;
  const refusal = await readRefusal(response, 0).catch(() => undefined);
  if (refusal && !isProxyError(refusal.type))
    return new GatewayError(refusal.type, refusal.detail, status);
  const outcome = ok ? "The gateway did not confirm the change. " : "";
  const redirect = redirected ? ` after a redirect to ${url.split("?")[0]}` : "";
  return new GatewayError(
    "unknown",
    `${outcome}The server returned HTTP ${status}${redirect}.`,
    status,
  );
}
