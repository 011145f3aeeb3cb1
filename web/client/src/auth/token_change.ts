// Decides what a new result of the token function means. docs/reference/client.md has the rules under "Changing users".

/** What the client remembers about the earlier results of its token function. */
export interface TokenHistory {
  /** The last result, even if the gateway has rejected it. */
  readonly result: string | undefined;
  /** The last result that was a token. A logout removes it. */
  readonly token?: string;
  /** The `sub` of the last JWT that had one. It outlasts a logout. */
  readonly sub?: string | undefined;
  readonly isLoggedOut?: boolean;
}

export interface TokenChange {
  /** The user has certainly left, so the unconfirmed writes must not use the new token. */
  readonly rejectsWrites: boolean;
  /** The user may be another one, so lists, tables and charts start empty. */
  readonly resetsViews: boolean;
  readonly refreshesWatches: boolean;
  /** `Authenticate` cannot withdraw a token, and the previous user's events would arrive until it takes effect. */
  readonly replacesLinks: boolean;
  readonly endsPresence: boolean;
}

/** `isRequested` is true if the page waits for `renewToken()`. There is no history before the first result. */
export function judgeToken(
  result: string | undefined,
  isRequested: boolean,
  history: TokenHistory = { result },
): [TokenChange, TokenHistory] {
  const { token, sub, isLoggedOut } = history;
  const newSub = subjectOf(result);
  const isReplaced = isRequested && !!token && result !== token;
  const rejectsWrites = result ? !!sub && !!newSub && sub !== newSub : isReplaced;
  const isUnknownUser = isLoggedOut ? !!result : isReplaced && !(newSub && subjectOf(token));
  const change = effectsOf(history.result, result, rejectsWrites, rejectsWrites || isUnknownUser);
  if (result) return [change, { result, token: result, sub: newSub ?? sub }];
  return [change, isReplaced ? { result, sub, isLoggedOut: true } : { ...history, result }];
}

/** The effects of a user who has left, or who cannot be told from the next one. */
export const departure: TokenChange = {
  rejectsWrites: true,
  resetsViews: true,
  refreshesWatches: true,
  replacesLinks: true,
  endsPresence: true,
};

/** True only if the tokens are equal, or are JWTs with the same `sub`. */
export const haveSameUser = (a: string | undefined, b: string | undefined): boolean =>
  a === b || (!!subjectOf(a) && subjectOf(a) === subjectOf(b));

function effectsOf(
  previous: string | undefined,
  result: string | undefined,
  rejectsWrites: boolean,
  resetsViews: boolean,
): TokenChange {
  const replacesLinks = identityOf(result) !== identityOf(previous);
  return {
    rejectsWrites,
    resetsViews,
    refreshesWatches: resetsViews || (replacesLinks && !previous),
    replacesLinks,
    endsPresence: replacesLinks && (!result || !!claimsOf(previous)),
  };
}

/** Returns undefined unless the token is a JWT with a `sub`. */
export function subjectOf(token: string | undefined): string | undefined {
  return `${claimsOf(token)?.sub ?? ""}` || undefined;
}

/** JWTs with the same `sub` have the same identity. Any other token is an identity of its own. */
export function identityOf(token: string | undefined): string | undefined {
  const claims = claimsOf(token);
  return claims ? ` ${claims.sub}` : token; // No token contains a space.
}

/** Returns undefined if the token is not a JWT. */
export function claimsOf(token = ""): { exp?: unknown; sub?: unknown } | undefined {
  try {
    return JSON.parse(atob(token.split(".")[1]?.replace(/-/g, "+").replace(/_/g, "/") ?? ""));
  } catch {
    return undefined;
  }
}
