// Starts the application in web/tenants-example/ as `./dev example` does, and calls its backend and its gateway.

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { bearer } from "../../support/credentials.mjs";
import { until } from "../../support/wait.mjs";

export const guide = "docs/guides/multi-tenant.md";
const root = fileURLToPath(new URL("../../../", import.meta.url));
const example = `${root}web/tenants-example`;

export const command = (url, store = "") => `exec env PORT=${new URL(url).port} '${example}/start' '${store}'`;

/** Returns the application's URL, which is also the name of its process. */
export async function start(manual, port, store) {
  const url = manual.url(port);
  await manual.start(url, command(url, store));
  await until(() => manual.output(url).includes(`Open ${url}`), "the example").catch(() => assert.fail(manual.output(url)));
  return url;
}

/** Returns a function that calls the backend as this user. */
export async function apiOf(url, user) {
  const headers = { "content-type": "application/json" };
  const api = (method, path, body) => fetch(`${url}/api/${path}`, { method, headers, body: JSON.stringify(body) });
  if (user) Object.assign(headers, bearer(await (await api("POST", "login", { user })).json()));
  return api;
}

export const tokenOf = async (api, ...names) => (await api("POST", "token", { names })).json();
export const read = (gatewayUrl, stream, token) => fetch(`${gatewayUrl}/streams/${stream}/events?after=0`, { headers: bearer(token) });
