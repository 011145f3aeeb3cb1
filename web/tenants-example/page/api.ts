// Calls the backend. The session is in sessionStorage, so that each tab can have its own user.

export const demoUsers = ["manager", "north-clerk", "south-clerk"];

export const isLoggedIn = () => sessionStorage.getItem("session") !== null;

export async function logIn(user: string) {
  sessionStorage.setItem("session", await api<string>("POST", ["login"], { user }));
  location.reload();
}

export function logOut() {
  sessionStorage.removeItem("session");
  location.reload();
}

/** Unlike `fetch`, rejects if the status is an error. A collection then rolls its change back. */
export async function api<Result>(method: string, path: string[], body?: object): Promise<Result> {
  const response = await fetch(`/api/${path.map(encodeURIComponent).join("/")}`, {
    method,
    headers: {
      Authorization: `Bearer ${sessionStorage.getItem("session")}`,
      "Content-Type": "application/json",
    },
    body: body ? JSON.stringify(body) : null,
  });
  if (response.redirected || response.status === 401) logOut();
  if (response.redirected) throw new Error(`The request was redirected to ${response.url}`);
  const result = response.status === 204 ? undefined : await response.json();
  if (!response.ok) throw new Error(result.message);
  return result;
}
