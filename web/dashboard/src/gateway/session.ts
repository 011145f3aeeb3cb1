// Binds the page to one user. When the token, the cookie or the proxy's login names another one, the page loads again,
// so no view has to forget anything. All tabs of a gateway share one token.

import { Observable } from "../dom/observable.js";
import { repeat } from "../dom/schedule.js";
import { replaceAddress } from "../route.js";
import { access, currentToken } from "./access.js";
import {
  ask,
  asksForToken,
  GatewayError,
  hasRecentRead,
  parseJson,
  type Reply,
  send,
} from "./rest.js";
import { isSignedOut, markSignOut, removeToken, storeToken, tokenKey } from "./token_storage.js";

/** It does not query the store, so a tab that stays open causes no load there. */
export const statusPath = "./streamld/status?quick=true";

type TabMessage = {
  readonly wantsToken?: true;
  readonly token?: string;
  readonly isSignedOut?: true;
};

const lifetime = new AbortController();
let tabs: BroadcastChannel | undefined;
let user: string | undefined;

/** Aborts when the user changes. */
export const session = lifetime.signal;

/** True while a proxy responds with its login instead of the gateway. */
export const needsLogin = new Observable(false);

export const hasUser = (): boolean => user !== undefined;

let noteIdentified = () => {};

/** Resolves when the gateway has first said who the user is. */
export const identified = new Promise<void>((resolve) => {
  noteIdentified = resolve;
});

/** Each entry of the browser's history records its user, because Back and a reload can lead to a previous user's. */
export const isAddressInherited = (): boolean => (history.state?.user ?? user) !== user;

export function claimAddress(): void {
  if (history.state?.user !== user) history.replaceState({ ...history.state, user }, "");
}

export function watchSession(view: HTMLElement): void {
  if (isSignedOut()) {
    leave();
    return;
  }
  shareToken();
  const check = async () => {
    const wasRestored = view.inert;
    if ((await checkUser()) && wasRestored) view.inert = false;
  };
  // A page in the back/forward cache misses every change, so it stays hidden until its user is known again.
  window.addEventListener("pagehide", ({ persisted }) => {
    view.inert ||= persisted && hasUser();
  });
  window.addEventListener("pageshow", ({ persisted }) => {
    if (persisted && isSignedOut()) leave();
    else if (persisted) void check();
  });
  void repeat(check, () => 2000, session, { evenHidden: true });
}

/** Returns true if the page still has the same user. */
async function checkUser(): Promise<boolean> {
  const token = await currentToken();
  try {
    const current = await userOf(await ask(statusPath), token);
    if (needsLogin.value) needsLogin.set(false);
    return access.value.token === token && continueAs(current);
  } catch (error) {
    // A proxy that blocks only this path needs no login.
    needsLogin.set(
      error instanceof GatewayError && error.code === "login-needed" && !hasRecentRead(),
    );
    return false;
  }
}

/** Returns undefined if the gateway does not distinguish users. */
async function userOf(status: Reply, token: string | undefined): Promise<string | undefined> {
  try {
    return (await parseJson<{ readonly user?: string }>(status)).user;
  } catch (error) {
    // A token that can only publish is valid, but may not read the status.
    if (error instanceof GatewayError && error.code === "forbidden") return checksumOf(token);
    throw error;
  }
}

/** The browser writes its history to disk, so the user must not be the token itself. */
const checksumOf = (token = ""): string =>
  `${[...token].reduce((sum, character) => (sum * 31 + character.charCodeAt(0)) | 0, 0)}`;

/** For another user, it restarts the page and returns false. */
function continueAs(current: string | undefined): boolean {
  user ??= current;
  if (current !== undefined && current !== user) restart();
  else if (!isAddressInherited()) claimAddress();
  noteIdentified();
  return !session.aborted;
}

/** Uses the token if the gateway accepts it, and says whether it does. */
export async function offerToken(token: string): Promise<boolean> {
  if (!/^[!-~]+$/.test(token)) return false; // No header could have it.
  const status = await send(statusPath, token);
  if (asksForToken(status.response)) return false;
  const current = await userOf(status, token);
  if (session.aborted) return true;
  storeToken(token);
  tell({ token });
  // The waiting requests of another user, including writes, must never get this token.
  if (continueAs(current)) access.set({ isWanted: false, token });
  return true;
}

/** Asks for a token to use instead of the cookie. The page then reloads, because its connections have the cookie's rights. */
export async function signIn(): Promise<void> {
  user = undefined;
  claimAddress();
  access.set({ isWanted: true });
  await currentToken();
  location.reload();
}

export function signOut(): void {
  markSignOut();
  tell({ isSignedOut: true });
  leave();
}

function leave(): void {
  removeToken();
  restart();
}

/** The query of the address has text that the user has typed. */
function restart(): void {
  lifetime.abort();
  tabs?.close();
  tabs = undefined;
  document.body.replaceChildren();
  replaceAddress(location.hash.split("?")[0] || "#/");
  location.reload();
}

const tell = (message: TabMessage): void => tabs?.postMessage(message);

function shareToken(): void {
  tabs = new BroadcastChannel(tokenKey());
  tabs.onmessage = ({ data }: MessageEvent<TabMessage>) => {
    const own = access.value.token;
    if (data.isSignedOut) leave();
    else if (data.wantsToken && own !== undefined) tell({ token: own });
    else if (data.token !== undefined && own === undefined) adoptToken(data.token);
  };
  access.watch(({ token }) => token === undefined && tell({ wantsToken: true }), session);
}

function adoptToken(token: string): void {
  const now = access.value;
  if (now.isWanted && now.refused === token) return;
  if (now.isWanted && hasUser()) {
    offerToken(token).catch(() => undefined); // The form remains.
    return;
  }
  storeToken(token);
  if (!hasUser()) {
    access.set({ isWanted: false, token });
    return;
  }
  // As in signIn().
  user = undefined;
  claimAddress();
  location.reload();
}
