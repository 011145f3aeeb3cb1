// Lets views follow the token of their client: after a change of user, and after `client.renewToken()`.

import type { Cancel } from "../scheduling/timers.js";
import type { TokenChange } from "./token_change.js";

/** The views are in other bundles than the client, and a client of the application's own making lacks these members. */
export interface RenewalSource {
  readonly renewalListeners?: Set<() => void>;
  readonly tokenListeners?: Set<(change: TokenChange) => void>;
  /** Counts the tokens that have reset the views. A view without listeners compares it when it is used again. */
  readonly generation?: number;
}

export const generationOf = (client: object | undefined): number | undefined =>
  (client as RenewalSource | undefined)?.generation;

export const isRefusal = (error: unknown): boolean =>
  /^(forbidden|unauthorized|http-401)$/.test(Object(error).code);

/** Calls `listener` for each new token that has this effect. The client's connections already have that token. */
export function onTokenChange(
  client: object | undefined,
  effect: "rejectsWrites" | "resetsViews" | "refreshesWatches", // build.mjs shortens the other names.
  listener: () => void,
): Cancel {
  const listeners = (client as RenewalSource | undefined)?.tokenListeners;
  const notify = (change: TokenChange) => change[effect] && listener();
  listeners?.add(notify);
  return () => listeners?.delete(notify);
}

/** Calls `listener` once, after the next successful `renewToken()`. */
export function afterRenewal(client: object | undefined, listener: () => void): Cancel {
  const listeners = (client as RenewalSource | undefined)?.renewalListeners;
  listeners?.add(listener);
  return () => listeners?.delete(listener);
}
