// Keeps the token in session storage, and never on disk. A tab that shows another site hears of no sign-out, so each
// sign-out also leaves a mark in local storage, which invalidates all tokens that were stored before it.

/** One origin may have several gateways, each below a path. */
export const tokenKey = (): string =>
  `streamld token for ${new URL(".", document.baseURI).pathname}`;

const signOutKey = (): string => `${tokenKey()} signed out at`;

const lastSignOut = (): string | undefined =>
  ignoringBlockedStorage(() => localStorage.getItem(signOutKey())) ?? undefined;

export function loadToken(): string | undefined {
  if (isSignedOut()) return undefined;
  return ignoringBlockedStorage(() => sessionStorage.getItem(tokenKey())) ?? undefined;
}

export function storeToken(token: string): void {
  ignoringBlockedStorage(() => {
    sessionStorage.setItem(tokenKey(), token);
    sessionStorage.setItem(signOutKey(), lastSignOut() ?? "");
  });
}

export function removeToken(): void {
  for (const key of [tokenKey, signOutKey])
    ignoringBlockedStorage(() => sessionStorage.removeItem(key()));
}

export function markSignOut(): void {
  ignoringBlockedStorage(() => localStorage.setItem(signOutKey(), String(Date.now())));
}

/** True if a tab has signed out since this one stored its token. */
export function isSignedOut(): boolean {
  const isOutdated = () =>
    sessionStorage.getItem(tokenKey()) !== null &&
    (sessionStorage.getItem(signOutKey()) ?? "") !== (lastSignOut() ?? "");
  return ignoringBlockedStorage(isOutdated) ?? false;
}

/** A browser that keeps nothing for pages throws. */
function ignoringBlockedStorage<Result>(use: () => Result): Result | undefined {
  try {
    return use();
  } catch {
    return undefined;
  }
}
