import { isProxyError } from "../connection/failures.js";
import { GapError, reasonOf, StreamldError } from "../errors.js";
import { withTimeout } from "../scheduling/timers.js";
import type { Parse } from "../transports/link.js";
import type { Addresses } from "./addresses.js";
import { type Refusal, type ServerMessage, toGap } from "./wire.js";

export interface HttpSettings {
  readonly addresses: Addresses;
  readonly fetch: typeof fetch;
  readonly parse: Parse;
}

/** Runs `work` with a token, and repeats it once if a new token can help. */
export type Ask = <Result>(work: (http: Http) => Promise<Result>) => Promise<Result>;

/** Recognizes the JSON with which the gateway confirms a write. It may throw for any other value. */
export type Confirms = (body: Record<string, unknown>) => unknown;

/** A request with a `method` is a write. Without `confirms`, its confirmation is status 204. */
export type RequestOptions = RequestInit & { readonly confirms?: Confirms | undefined };

/** The gateway over plain requests, with the token that is good at the time. */
export class Http {
  token: string | undefined;
  readonly addresses: Addresses;
  readonly parse: Parse;
  readonly #fetch: typeof fetch;

  constructor(settings: HttpSettings, token?: string) {
    this.token = token;
    this.addresses = settings.addresses;
    this.parse = settings.parse;
    this.#fetch = settings.fetch;
  }

  send(url: string, init: RequestInit & { readonly signal: AbortSignal }): Promise<Response> {
    const headers = new Headers(init.headers);
    if (this.token !== undefined) headers.set("Authorization", `Bearer ${this.token}`);
    return this.#fetch(url, { cache: "no-store", ...init, headers }).then((response) => {
      this.addresses.learn(response, url);
      return response;
    });
  }

  /** Makes one attempt, and returns the JSON of the response. Throws for a refusal or an unconfirmed write. */
  async ask<Body = void>(
    url: string,
    signal?: AbortSignal,
    init: RequestOptions = {},
    onProgress?: () => void,
  ): Promise<Body> {
    if (!signal)
      return withTimeout(30_000, (timeout, restart) => this.ask(url, timeout, init, restart));
    try {
      const response = await this.send(url, { ...init, signal });
      if (response.ok && !init.method) return JSON.parse(await readText(response, onProgress));
      const confirmation = await this.readConfirmation(response, signal, init.confirms);
      if (confirmation) return confirmation as Body;
      if (response.status === 409 && !init.method) throw new GapError(toGap(await response.json()));
      const { type, detail, errors, stored, results } = await readRefusal(response, 0);
      throw Object.assign(
        new StreamldError(type, detail, errors),
        stored && { stored },
        results && { results },
      );
    } catch (error) {
      if (signal.aborted || error instanceof StreamldError) throw error;
      throw new StreamldError("unreachable", reasonOf(error));
    }
  }

  /**
   * Returns the body of the response to a write if it is the gateway's confirmation. The status is not enough:
   * a login page has status 200, and so does the GET that fetch sends after most redirects.
   */
  async readConfirmation(
    response: Response,
    signal: AbortSignal,
    confirms?: Confirms,
  ): Promise<object | false> {
    if (!response.ok) return false;
    const text = await response.text();
    try {
      if (confirms) {
        const body = JSON.parse(text);
        return (confirms(body) as boolean) && body;
      }
      // Nothing identifies the gateway's 204, so rule out a server that gives this response to every request.
      const url = `${this.addresses.base}openapi.json`;
      return (
        response.status === 204 &&
        (await this.send(url, { method: "HEAD", signal })).status !== 204 &&
        {}
      );
    } catch {
      return !confirms && {}; // If the probe fails, the gateway may have stopped after its 204.
    }
  }
}

/** Yields the text of a body as it arrives. */
export async function* readChunks(response: Response): AsyncGenerator<string> {
  // The responses of React Native and node-fetch have no web stream.
  const reader = response.body?.getReader?.();
  if (!reader) return yield response.text();
  const decoder = new TextDecoder();
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    yield decoder.decode(value, { stream: true });
  }
}

export async function readText(response: Response, onProgress?: () => void): Promise<string> {
  let text = "";
  for await (const chunk of readChunks(response)) {
    onProgress?.();
    text += chunk;
  }
  return text;
}

/** Omits undefined values, and repeats a parameter for each element of an array. */
export function queryOf(parameters: object): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, values] of Object.entries(parameters))
    for (const value of [values].flat())
      if (value !== undefined) query.append(name === "keyPrefix" ? "key-prefix" : name, value);
  return query;
}

/** The `each` parameter that stores a body as one event. By default, the gateway splits SSE into its messages. */
export const eachForOneEvent = (contentType = ""): "body" | undefined =>
  /^text\/event-stream/i.test(contentType) ? "body" : undefined;

/** What the gateway refuses it explains. Any other answer is a proxy's: it refuses itself, or cannot reach the gateway. */
export async function readRefusal(
  response: Response,
  ref: number,
): Promise<Refusal & Pick<StreamldError, "stored" | "results">> {
  const { ok, status, headers, redirected, url } = response;
  // The query can contain a ticket.
  const redirect = redirected ? ` (redirected to ${url.split("?")[0]})` : "";
  const hasProblem = !ok && headers.get("Content-Type")?.startsWith("application/problem+json");
  const problem: Partial<Refusal> = hasProblem ? await response.json() : {};
  // A proxy can use the same format with types of its own.
  if (!problem.type?.startsWith("/problems/")) {
    const detail = `a proxy responded with HTTP status ${status}${redirect}`;
    if (status >= 500) throw new Error(detail);
    return { "@type": "Error", type: `http-${status}`, detail, ref };
  }
  return {
    ...(problem as Refusal),
    "@type": "Error",
    type: problem.type.replace("/problems/", ""),
    detail: problem.detail + redirect,
    ref,
  };
}

export const isFromProxy = (message: ServerMessage): boolean =>
  message["@type"] === "Error" && isProxyError(message.type);
