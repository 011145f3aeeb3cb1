// @streamld/client as users get it, and what is asked of it in most tests.

import WebSocket from "ws";
import { createClient } from "../../web/client/dist/index.js";
import { until } from "./wait.mjs";

export const transports = ["websocket", "sse"];
/** A live event takes up to a second by polling, so only some suites use these. */
export const allTransports = ["websocket", "sse", "polling"];

/** Only an internal option forces polling. */
export const transportOptions = (transport) => (transport === "polling" ? { transports: [transport] } : { transport });

/** A client that tries again soon, and is closed with the test. `to`: a gateway, or a proxy before one. */
export function connect(t, to, { transport, ...options } = {}) {
  const client = createClient({ url: to.base, WebSocket, retry: { minimum: 20, maximum: 200 }, ...options, ...transportOptions(transport) });
  t.after(() => client.close());
  return client;
}

/** Subscribes with callbacks and writes down what they are told. */
export function record(client, stream, options = {}) {
  const seen = { numbers: [], events: [], states: [], gaps: [] };
  const subscription = client.subscribe(stream, {
    ...options,
    onEvent(event) {
      seen.numbers.push(event.sequence);
      seen.events.push(event);
    },
    onState: (state) => seen.states.push(state),
    onGap: (gap) => seen.gaps.push(gap),
  });
  return Object.assign(seen, {
    subscription,
    reached: (sequence, seconds) =>
      until(() => seen.numbers.at(-1) >= sequence, `event ${sequence} of ${stream}; now ${seen.numbers.at(-1)}`, seconds),
    /** For a state that may be over before anybody looks. */
    wasIn: (state, seconds) => until(() => seen.states.includes(state), `${stream} was ${state}`, seconds),
    isIn: (state, seconds) => until(() => subscription.state === state, `${stream} is ${state}`, seconds),
  });
}
