// Calls the backend. The session is in sessionStorage, so that each tab can have its own user.

export const demoUsers = ["manager", "north-clerk", "south-clerk"];

export const isLoggedIn = () => sessionStorage.getItem("session") !== null;

export async function logIn(user: string) {
  sessionStorage.setItem("session", await api<string>("POST", ["login"], { user }));
  location.reload();
}

/** The tab forgets the session at once, even if the backend cannot be reached. */
export function logOut() {
  const ended = api("POST", ["logout"]);
  sessionStorage.removeItem("session");
  return ended;
}

/** The backend may still have carried out the request. */
export class NoResponseError extends Error {}

/** Unlike `fetch`, rejects if the status is an error. A collection then rolls its change back. */
export async function api<Result>(method: string, path: string[], body?: object): Promise<Result> {
  const signal = AbortSignal.timeout(10_000);
  const fail = (cause: unknown) => {
    const reason = signal.aborted ? "did not respond within 10 seconds" : "is unavailable";
    throw new NoResponseError(`The backend ${reason}.`, { cause });
  };
  const response = await fetch(`/api/${path.map(encodeURIComponent).join("/")}`, {
    method,
    headers: {
      Authorization: `Bearer ${sessionStorage.getItem("session")}`,
      "Content-Type": "application/json",
    },
    body: body ? JSON.stringify(body) : null,
    keepalive: true, // A logout must reach the backend even if the user closes the tab.
    signal,
  }).catch(fail);
  if (response.redirected || response.status === 401) {
    sessionStorage.removeItem("session");
    location.reload();
    throw new Error("Your session has ended.");
  }
  const result = response.status === 204 ? undefined : await response.json().catch(fail);
  if (!response.ok) throw new Error(result.message);
  return result;
}
