// The token that the gateway asks for, where it does. Whoever needs it waits here until somebody has typed one, so views
// know nothing of tokens. It is kept as long as a tab of the gateway is open, and never on disk.

import { Observable } from "../dom/observable.js";

export type Access =
  /** Without a token as long as none was asked for. */
  | { readonly isWanted: false; readonly token: string | undefined }
  /** `reason`: what has become of the one before, if there was one. */
  | { readonly isWanted: true; readonly token?: undefined; readonly reason: string };

export const access = new Observable<Access>({
  isWanted: false,
  token: inStorage((storage, key) => storage.getItem(key)) ?? undefined,
});

/** True once the gateway has limited what this page may do, as it does for the cookie of an ordinary user. */
export const isRestricted = new Observable(false);

let refused: string | undefined; // Another tab may still have it.

/** The token to show, if any. While one is wanted, this waits for it. */
export function currentToken(): Promise<string | undefined> {
  return new Promise((resolve) => {
    const over = new AbortController();
    const look = ({ isWanted, token }: Access) => {
      if (isWanted) return;
      resolve(token);
      over.abort();
    };
    access.watch(look, over.signal);
  });
}

/** Waits until the page no longer uses this token or cookie. */
export function tokenChange(before: Access): Promise<void> {
  return new Promise((resolve) => {
    const over = new AbortController();
    access.watch((now) => {
      if (now === before) return;
      resolve();
      over.abort();
    }, over.signal);
  });
}

/** The gateway did not take what was shown. Many requests may have shown it: the first to come back asks for another. */
export function refuseToken(shown: string | undefined): void {
  const { isWanted, token } = access.value;
  if (isWanted || token !== shown) return;
  refused = shown;
  const reason = shown === undefined ? "" : "The token has expired or was revoked.";
  access.set({ isWanted: true, reason });
}

export function keepToken(token: string): void {
  inStorage((storage, key) => storage.setItem(key, token));
  access.set({ isWanted: false, token });
}

/** Asks for a token to use instead of the cookie. The page then reloads, because its connections have the cookie's rights. */
export async function signIn(): Promise<void> {
  access.set({ isWanted: true, reason: "" });
  await currentToken();
  location.reload();
}

/** What was read with it goes, too. */
export function forgetToken(): void {
  tabs?.postMessage({ isForgotten: true });
  leave();
}

function leave(): void {
  inStorage((storage, key) => storage.removeItem(key));
  access.set({ isWanted: false, token: undefined }); // No tab is told it any more.
  location.reload();
}

/** What tabs of one gateway tell each other. */
type Message = { readonly isWanted?: true; readonly token?: string; readonly isForgotten?: true };

let tabs: BroadcastChannel | undefined;

/** The token is typed in one tab, and good for all: who has none asks the others. */
export function shareToken(signal: AbortSignal): void {
  if (!("BroadcastChannel" in globalThis)) return;
  const channel = new BroadcastChannel(placeInStorage());
  tabs = channel;
  channel.onmessage = ({ data }: MessageEvent<Message>) => {
    const own = access.value.token;
    if (data.isForgotten && own !== undefined) leave();
    else if (data.isWanted && own !== undefined) channel.postMessage({ token: own });
    else if (data.token !== undefined && own === undefined && data.token !== refused)
      keepToken(data.token);
  };
  let told = access.value.token;
  if (told === undefined) channel.postMessage({ isWanted: true });
  access.watch(({ isWanted, token }) => {
    if (isWanted) channel.postMessage({ isWanted });
    else if (token !== undefined && token !== told) channel.postMessage({ token });
    told = token;
  }, signal);
}

/** One origin may have several gateways, each below a path. */
function placeInStorage(): string {
  return `streamld token for ${new URL(".", document.baseURI).pathname}`;
}

/** A browser that keeps nothing for pages throws. */
function inStorage<Result>(use: (storage: Storage, key: string) => Result): Result | undefined {
  try {
    return use(sessionStorage, placeInStorage());
  } catch {
    return undefined;
  }
}
