// The token of this tab. A request waits here until somebody has entered one, so views know nothing of tokens.

import { Observable } from "../dom/observable.js";
import { loadToken } from "./token_storage.js";

export type Access =
  /** Without a token as long as none was asked for. */
  | { readonly isWanted: false; readonly token: string | undefined }
  /** `refused` is the previous token, if there was one. Another tab may still have it. */
  | { readonly isWanted: true; readonly token?: undefined; readonly refused?: string | undefined };

export const access = new Observable<Access>({ isWanted: false, token: loadToken() });

/** True once the gateway has limited what this page may do, as it does for the cookie of an ordinary user. */
export const isRestricted = new Observable(false);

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
  access.set({ isWanted: true, refused: shown });
}
