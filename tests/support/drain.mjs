// A drain ends as soon as the last client has left, which may be at once. Whoever wants to look at one keeps it going.

import assert from "node:assert/strict";
import { at, call } from "./http.mjs";
import { RawConnection } from "./raw.mjs";
import { until } from "./wait.mjs";

/** Begins a publish whose body is yet to come: a gateway waits for it as long as --drain allows. Returns what ends it. */
export async function holdDrain(t, gateway) {
  const unfinished = await RawConnection.open(gateway.port);
  t.after(() => unfinished.destroy());
  unfinished.write(`POST ${at("unfinished", "/events")} HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n`);
  assert.equal((await unfinished.readHead()).status, 100);
  return () => unfinished.write("1");
}

/** SIGTERM; resolves once new work is refused. /readyz fails and keep-alive ends a moment before that. */
export async function beginDrain(gateway) {
  gateway.signal("SIGTERM");
  const ask = () => call(gateway, "GET", at("drain-probe", "/events?wait=0"), { fresh: true, headers: { connection: "close" } });
  await until(async () => (await ask()).status === 503, "the drain begins");
}

/** For whoever expects an end in order: the second that tests usually allow is over at the first halt of a busy machine. */
export const unhurriedDrain = ["--drain", "20s"];
