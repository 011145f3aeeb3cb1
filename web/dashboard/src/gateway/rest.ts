// What the gateway answers to plain requests. Addresses are relative to the page, which may lie behind a proxy's prefix.

import { isProxyError } from "../../../client/src/connection/failures.js";
import { uploadMs } from "../../../client/src/connection/timeouts.js";
import { Addresses } from "../../../client/src/protocol/addresses.js";
import {
  type Confirms,
  Http,
  readText as readBody,
  readRefusal,
} from "../../../client/src/protocol/http.js";
import { withTimeout } from "../../../client/src/scheduling/timers.js";
import { Observable } from "../dom/observable.js";
import { currentToken, isRestricted, refuseToken } from "./access.js";

const patience = 10_000; // Milliseconds without progress until a request is aborted.

/** Whether the gateway answered the last time that it was asked. */
export type Reach =
  | { readonly state: "unknown" }
  | { readonly state: "reached" }
  | { readonly state: "lost"; readonly since: number; readonly reason: string };

export const reach = new Observable<Reach>({ state: "unknown" });

/** An answer that is no success; the code is the problem's slug, `unreachable`, `login-needed` or `unknown`. */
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

export interface Reply {
  readonly response: Response;
  readonly text: string;
}

/** Throws a GatewayError unless the response is a success of that media type, which a login page is not. */
export async function requireType(response: Response, type: string): Promise<void> {
  const isExpected = response.ok && response.headers.get("Content-Type")?.startsWith(type);
  if (!isExpected) throw await problemOf(response);
  lastReadAt = performance.now();
}

let lastReadAt = -Infinity;

/** The page polls every two seconds. */
export const hasRecentRead = (): boolean => performance.now() - lastReadAt < 3000;

export async function readText(
  path: string,
  signal?: AbortSignal,
  type = "application/json",
): Promise<string> {
  const { response, text } = await ask(path, signal);
  await requireType(response, type);
  return text;
}

export async function parseJson<Body>({ response, text }: Reply): Promise<Body> {
  await requireType(response, "application/json");
  return JSON.parse(text) as Body;
}

export const readJson = async <Body>(path: string, signal?: AbortSignal): Promise<Body> =>
  parseJson(await ask(path, signal));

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
  if (confirmation) return confirmation as Body;
  const problem = await problemOf(response);
  if (response.status < 400)
    problem.message = `The gateway did not confirm the change. ${problem.message}`;
  throw problem;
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
export function asksForToken({ status, headers }: Response): boolean {
  return status === 401 && /^Bearer\b/i.test(headers.get("WWW-Authenticate") ?? "");
}

function httpWith(token?: string): Http {
  const addresses = new Addresses(addressOf("."));
  return new Http({ addresses, fetch: fetch.bind(globalThis), parse: JSON.parse }, token);
}

/** The response to a write or to a failed request keeps its body. */
export async function send(
  path: string,
  token: string | undefined,
  signal?: AbortSignal,
  { isEndless = false, ...request }: RequestOptions = {},
): Promise<Reply> {
  const attempt = async (timeout: AbortSignal, onProgress: () => void) => {
    // The signal of withTimeout() also aborts when this function returns.
    const init = {
      cache: "default" as const,
      // A redirect to the login of another origin would look like a network failure.
      redirect: "manual" as const,
      ...request,
      signal: (isEndless && signal) || timeout,
    };
    const response = await httpWith(token).send(addressOf(path), init);
    const text = isEndless ? "" : await readBody(response, onProgress);
    if (isEndless || isRedirect(response) || (response.ok && !request.method))
      return { response, text };
    // A clone would lose its body when the request's signal aborts.
    return { response: new Response(text || null, response), text };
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

const isRedirect = ({ type }: Response): boolean => type === "opaqueredirect";

async function problemOf(response: Response): Promise<GatewayError> {
  const { ok, status } = response;
  const refusal = await readRefusal(response, 0).catch(() => undefined);
  if (refusal && !isProxyError(refusal.type))
    return new GatewayError(refusal.type, refusal.detail, status);
  const fact = `The server returned ${isRedirect(response) ? "a redirect" : `HTTP ${status}`}`;
  if (!(ok || isRedirect(response) || status === 401 || status === 403))
    return new GatewayError("unknown", `${fact}.`, status);
  const advice = "If your session at a proxy has ended, reload the page to log in again.";
  return new GatewayError(
    "login-needed",
    `${fact} instead of the gateway's response. ${advice}`,
    status,
  );
}
