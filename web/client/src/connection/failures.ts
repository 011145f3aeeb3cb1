// Decides what the client does about a failed subscription, write or read, on every transport.

/** `retry`: repeat after a delay. `renew`: repeat with a new token. `fail`: report the error. */
export type Verdict = "retry" | "renew" | "fail";

export interface Circumstances {
  readonly isSubscription?: boolean;
  /** The gateway has accepted this subscription before. */
  readonly wasAccepted?: boolean;
  /** The gateway has served this client before, so the URL is right. */
  readonly hasReachedGateway?: boolean;
  /** The time since a write began. */
  readonly ageMs?: number;
  /** The client can obtain another credential. */
  readonly canRenew?: boolean;
  /** The token was requested before the operation began, so a new one may permit more. */
  readonly hasOldToken?: boolean;
}

const temporary =
  /^(unreachable|store-unavailable|shutting-down|too-many-requests|http-4(08|25|29))$/;

/** A proxy may lack the route for writes permanently, so a write does not outwait its 404 or its own page forever. */
const missingRoutePatienceMs = 30_000;

/** `code` is that of a StreamldError. */
export function judgeFailure(
  code: string,
  {
    isSubscription,
    wasAccepted,
    hasReachedGateway,
    ageMs = 0,
    canRenew,
    hasOldToken,
  }: Circumstances,
): Verdict {
  if (code === "unauthorized") return canRenew ? "renew" : "fail";
  // A proxy's 401 asks for a new login, which only the page can arrange.
  if (code === "forbidden" || code === "http-401") return hasOldToken ? "renew" : "fail";
  const isTemporary =
    temporary.test(code) ||
    (isSubscription && code === "internal") ||
    (wasAccepted && isProxyError(code)) ||
    (hasReachedGateway && /^http-(200|404)$/.test(code) && ageMs < missingRoutePatienceMs);
  return isTemporary ? "retry" : "fail";
}

export const isProxyError = (code: string): boolean => code.startsWith("http-");
