// Gateways that copy from others, and the comparison of their stores.

import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { runToEnd, startGateway } from "./gateway.mjs";
import { call } from "./http.mjs";
import { metric } from "./metrics.mjs";
import { withoutPositions } from "./transfer.mjs";
import { until } from "./wait.mjs";

export const oftenSurveyed = ["--mirror-survey", "200ms"];
/** What arrives behind the first survey has come live. */
export const onceSurveyed = ["--mirror-survey", "3600s"];

export const startMirror = (t, upstream, args = oftenSurveyed, options = {}) =>
  startGateway(t, { ...options, args: ["--mirror", upstream.base, ...args] });

/** On its port, where its mirrors look for it. */
export const startAgain = (gateway) => gateway.start("--listen", `127.0.0.1:${gateway.port}`);

export const shows = (mirror, name, value) => until(async () => (await metric(mirror, `streamld_mirror_${name}`)) === value, `${name} is ${value}`);

export const logs = (gateway, words) => until(() => words.test(gateway.stderr), `${words} in the log`);

export const ready = (mirror) => until(async () => (await call(mirror, "GET", "/readyz")).status === 200, "the mirror is ready");

/** Backs up a SQLite store, and resolves to a function that restores it while its gateway runs. */
export async function backUp(gateway) {
  const copy = `${gateway.path}.backup`;
  await succeeds("backup", gateway.path, copy);
  return () => succeeds("restore", gateway.path, copy);
}

export async function succeeds(...args) {
  const { code, stdout, stderr } = await runToEnd(args);
  assert.equal(code, 0, stdout + stderr);
}

/** Waits until both list the same streams, with the same epochs, numbers, times and staleness. */
export async function level(mirror, upstream, prefix = "", { ignoresStaleness = false } = {}) {
  const compared = (stream) => (ignoresStaleness ? { ...stream, stale: undefined } : stream);
  const list = async (gateway) => (await call(gateway, "GET", `/streams?limit=1000&prefix=${prefix}`)).json.streams.map(compared);
  try {
    await until(async () => isDeepStrictEqual(await list(mirror), await list(upstream)), "the mirror is level");
  } catch {
    assert.deepEqual({ streams: await list(mirror), log: mirror.stderr }, { streams: await list(upstream) });
  }
}

/** The lines of its streams and events. */
export async function exported(gateway) {
  const { code, stdout, stderr } = await runToEnd(["export", gateway.store]);
  assert.equal(code, 0, stderr);
  return withoutPositions(stdout)
    .split("\n")
    .filter((line) => /^\{"(stream|sequence|attribute)"/.test(line));
}
