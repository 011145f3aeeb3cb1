// What the gateway answers to plain requests. Addresses are relative to the page, which may lie behind a proxy's prefix.

import { uploadMs } from "../../../client/src/timeouts.js";
import { watchdog } from "../../../client/src/timers.js";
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

export async function readText(path: string, signal?: AbortSignal): Promise<string> {
  const answer = await ask(path, signal);
  const text = await answer.text();
  if (!answer.ok) throw problemOf(answer.status, text);
  return text;
}

export async function readJson<Body>(path: string, signal?: AbortSignal): Promise<Body> {
  return JSON.parse(await readText(path, signal)) as Body;
}

/** Keeps the token if the gateway takes it, and says whether it does. */
export async function offerToken(token: string): Promise<boolean> {
  if (!/^[!-~]+$/.test(token)) return false; // No header could have it.
  const answer = await send("./streamld/status", token); // It responds even if the store is down.
  if (asksForToken(answer)) return false;
  // A token that can only publish is valid, but may not read the status.
  if (!answer.ok && answer.status !== 403) throw problemOf(answer.status, await answer.text());
  keepToken(token);
  return true;
}

/**
 * What is refused for want of a token is asked again when there is one. `isEndless`: only its beginning has to come in
 * time.
 */
export async function ask(
  path: string,
  signal?: AbortSignal,
  request?: RequestInit & { readonly isEndless?: boolean },
): Promise<Response> {
  for (;;) {
    const token = await currentToken();
    const answer = await send(path, token, signal, request);
    if (answer.status === 403) isRestricted.set(true);
    if (!asksForToken(answer)) return answer;
    refuseToken(token);
  }
}

/** A proxy's own 401 is no business of ours. */
function asksForToken({ status, headers }: Response): boolean {
  return status === 401 && /^Bearer\b/i.test(headers.get("WWW-Authenticate") ?? "");
}

async function send(
  path: string,
  token: string | undefined,
  signal?: AbortSignal,
  { isEndless = false, ...request }: RequestInit & { readonly isEndless?: boolean } = {},
): Promise<Response> {
  const late = new AbortController();
  const watch = watchdog(() => late.abort());
  watch(patience + uploadMs(request.body?.toString()));
  const ending = signal ? AbortSignal.any([signal, late.signal]) : late.signal;
  const headers = new Headers(request.headers);
  if (token !== undefined) headers.set("Authorization", `Bearer ${token}`);
  try {
    const answer = await fetch(addressOf(path), { ...request, headers, signal: ending });
    if (isEndless) watch();
    // A proxy answers 502 or 504 for a gateway that is away.
    if (answer.status === 502 || answer.status === 504)
      lose(`the proxy returned HTTP ${answer.status}`);
    else if (reach.value.state !== "reached") reach.set({ state: "reached" });
    return isEndless ? answer : reportProgress(answer, () => watch(patience));
  } catch (error) {
    if (signal?.aborted) throw error;
    const reason = late.signal.aborted ? "the request timed out" : "no connection";
    lose(reason);
    throw new GatewayError("unreachable", `The gateway cannot be reached: ${reason}.`);
  }
}

function reportProgress(response: Response, onProgress: () => void): Response {
  if (response.status !== 200) return response;
  const observer = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, output) {
      onProgress();
      output.enqueue(chunk);
    },
  });
  return new Response(response.body?.pipeThrough(observer), response);
}

function lose(reason: string): void {
  const since = reach.value.state === "lost" ? reach.value.since : Date.now();
  reach.set({ state: "lost", since, reason });
}

export function problemOf(status: number, text: string): GatewayError {
  try {
    const problem = JSON.parse(text) as { readonly type?: string; readonly detail?: string };
    const code = (problem.type ?? "").replace(/^.*\//, "");
    return new GatewayError(code || "unknown", problem.detail ?? `HTTP ${status}`, status);
  } catch {
    return new GatewayError("unknown", `The server returned HTTP ${status}.`, status);
  }
}
