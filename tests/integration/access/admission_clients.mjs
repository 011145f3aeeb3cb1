// Clients that report the outcome of a request in the same form on every transport, for admission.test.mjs.
//
// A client has `send(gateway, cell)`, which resolves to {result, text}. `text` is everything that the gateway sent. `result` is the
// type of the error, or else one of the constants below. `hold(gateway, cell)` starts the same request and resolves when the gateway
// has admitted it, to a function that completes the request and resolves to its outcome.

import { once } from "node:events";
import { bearer } from "../../support/credentials.mjs";
import { Answer, assertProblem, call } from "../../support/http.mjs";
import { openRequest } from "../../support/protocol.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

/** The write succeeded, or the response has an event. */
export const served = "served";
/** The response has a successful status, and ended without an event. */
export const empty = "ended without events";
/** The response has a successful status, and was aborted without an event. */
export const aborted = "aborted without events";

/** The text of every event that a cell looks for starts with this. A client stops reading when it has received one. */
export const marker = "marked-";

const statuses = {
  unauthorized: 401,
  forbidden: 403,
  "schema-violation": 422,
  "too-many-requests": 429,
  "store-unavailable": 503,
  "shutting-down": 503,
};
const closeCodes = { 4401: "unauthorized", 1012: "shutting-down" };

const credentialOf = ({ token }) => (token ? bearer(token) : {});

async function outcomeOf(pendingResponse, isWrite) {
  const response = await pendingResponse;
  let text = "";
  try {
    for await (const bytes of response) {
      text += bytes;
      if (response.statusCode === 200 && text.includes(marker)) return { result: served, text };
    }
  } catch (error) {
    if (response.statusCode !== 200) throw error;
    return { result: aborted, text };
  }
  if (response.statusCode < 300) return { result: isWrite ? served : empty, text };
  const answer = new Answer(response, Buffer.from(text));
  const result = answer.json.type.replace("/problems/", "");
  assertProblem(answer, statuses[result], result);
  return { result, text };
}

/** Holds a read until the gateway lists it as a subscription. */
const holdSubscription = (send) => async (gateway, cell) => {
  const outcome = send(gateway, cell);
  outcome.catch(() => {}); // The caller awaits it later.
  await until(async () => (await call(gateway, "GET", "/subscriptions?limit=1000")).text.includes(cell.prefix), `a reader of ${cell.prefix}`);
  return () => outcome;
};

/** `describe(cell)` returns {path, headers, body}. A request with a body is held by withholding the body. */
export function httpClient(method, describe, { isWrite = false } = {}) {
  function open(gateway, cell, { headers, ...options } = {}) {
    const described = describe(cell);
    // A gateway that drains closes idle connections, so each request has its own.
    const request = { method, fresh: true, ...described, ...options, headers: { ...credentialOf(cell), ...described.headers, ...headers } };
    const opened = openRequest(gateway, request);
    return { request: opened.request, outcome: outcomeOf(opened.response, isWrite).finally(opened.cancel) };
  }
  async function holdBody(gateway, cell) {
    const { request, outcome } = open(gateway, cell, { headers: { expect: "100-continue" }, body: undefined, isStreaming: true });
    outcome.catch(() => {}); // The caller awaits it later.
    await within(once(request, "continue"), "100 Continue");
    return () => {
      request.end(describe(cell).body);
      return outcome;
    };
  }
  const send = (gateway, cell) => open(gateway, cell).outcome;
  return { send, hold: method === "GET" ? holdSubscription(send) : holdBody };
}

/** `describe(cell)` returns {query, message}. A write is held by opening the connection and withholding the message. */
export function webSocketClient(describe, { isWrite = false } = {}) {
  async function connect(gateway, cell) {
    const { query = "", message } = describe(cell);
    const socket = await WsClient.open(gateway, query, { headers: credentialOf(cell) });
    return async () => {
      if (message) socket.send(message);
      // Without a token, the gateway waits 10 seconds for Authenticate, unless another message comes first.
      else if (!cell.token) socket.send({ "@type": "Unsubscribe", stream: "none" });
      const isLast = (received) => ["Error", "Published"].includes(received["@type"]) || JSON.stringify(received).includes(marker);
      const last = await socket.take(isLast, "a reply or an event").catch((error) => {
        if (!socket.inbox.isEnded) throw error;
      });
      socket.terminate();
      const text = JSON.stringify([...socket.inbox.peek(), last]);
      if (last) return { result: last["@type"] === "Error" ? last.type : served, text };
      const code = await socket.closeCode();
      return { result: closeCodes[code] ?? `close code ${code}`, text };
    };
  }
  function refusedHandshake(error) {
    if (!error.status) throw error;
    const result = error.json.type.replace("/problems/", "");
    assertProblem(error, statuses[result], result);
    return { result, text: error.text };
  }
  const send = (gateway, cell) => connect(gateway, cell).then((finish) => finish(), refusedHandshake);
  return { send, hold: isWrite ? connect : holdSubscription(send) };
}
