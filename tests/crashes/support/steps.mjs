// What can be done to a stream. A step is a request that may be repeated, and the state that it leads to.

import { oneOf } from "./choices.mjs";

/** Of a stream that does not exist. `events` are the payloads that are left, `offset` is the consumer's. */
export const absent = (head) => ({ exists: false, head, events: [], closed: false, offset: 0 });

export const horizonOf = (state) => state.head - state.events.length;

/** Each part of it says whose it is, so that no sector can pass for another. */
const payloadOf = (stream, sequence, bytes) => `${stream}:${sequence};`.padEnd(bytes, `${sequence}@${stream} `);

export const create = (state) => ({ method: "PUT", path: "", statuses: [200, 201], next: { ...state, exists: true } });

export const publish =
  ({ count = 1, bytes = 40, closes = false } = {}) =>
  (state, stream) => {
    const payloads = Array.from({ length: count }, (_, i) => payloadOf(stream, state.head + 1 + i, bytes));
    return {
      method: "POST",
      path: `/events?key=k${state.head % 3}&close=${closes}`,
      headers: { "idempotency-key": `after-${state.head}`, "content-type": count > 1 ? "application/x-ndjson" : "application/json" },
      body: payloads.map((payload) => `"${payload}"`).join("\n"),
      statuses: [201],
      next: { ...state, exists: true, head: state.head + count, events: [...state.events, ...payloads], closed: closes },
    };
  };

export const close = (state) => ({ method: "POST", path: "/events?close=true", statuses: [200], next: { ...state, closed: true } });

export const saveOffset = (state) => ({
  method: "PUT",
  path: "/consumers/c",
  body: `{"offset":${state.head}}`,
  statuses: [200],
  next: { ...state, offset: state.head },
});

/** The older half. */
export function trim(state) {
  const count = Math.ceil(state.events.length / 2);
  return {
    method: "DELETE",
    path: `/events?through=${horizonOf(state) + count}`,
    statuses: [200],
    next: { ...state, events: state.events.slice(count) },
  };
}

export const remove = (state) => ({ method: "DELETE", path: "", statuses: [204, 404], next: absent(state.head) });

/** Any step that the state allows, mostly a publish. */
export const anyStep = (chance) => (state, stream) => {
  const one = publish({ bytes: chance.between(1, chance.chance(0.1) ? 100_000 : 3000) });
  const batch = publish({ count: chance.between(2, 20), bytes: chance.between(1, 1000) });
  let allowed = [one, one, one, batch, batch, saveOffset, trim];
  if (!state.exists) allowed = [create, one, batch];
  else if (state.closed) allowed = [saveOffset, trim, remove];
  else if (chance.chance(0.06)) allowed = [close, publish({ closes: true }), remove];
  return oneOf(chance, allowed)(state, stream);
};
