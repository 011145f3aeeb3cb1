// Lets a view that the gateway has refused try again after `client.renewToken()`.

import type { Cancel } from "./timers.js";

/** The views are in other bundles than the client, and a client of the application's own making lacks this member. */
export interface RenewalSource {
  readonly renewalListeners?: Set<() => void>;
}

/** If the error is a refusal of the credential, calls `reopen` once, after the client's next successful renewal. */
export function reopenAfterRenewal(
  client: object | undefined,
  error: unknown,
  reopen: () => void,
): Cancel {
  const listeners = (client as RenewalSource | undefined)?.renewalListeners;
  if (/^(forbidden|unauthorized|http-401)$/.test(Object(error).code)) listeners?.add(reopen);
  return () => listeners?.delete(reopen);
}
