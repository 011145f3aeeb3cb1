// engines: sqlite
// builds: release
// extended: sqlite
// tools: proxies
// load: light
//
// Unmodified EventSources behind nginx, cut off a thousand times, and a gateway that dies and stays away for a while:
// each reader sees every event once, in order.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { at, publish } from "../support/http.mjs";
import { plainNginx, shippedNginx } from "../support/proxies.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";
import { Reader } from "./support/reader.mjs";

const readers = 200;
const stream = "orders";

const total = (all, count) => all.reduce((sum, one) => sum + count(one), 0);

/** Publishes events one after the other and returns the last one's number. */
async function publishSome(gateway, count = 5) {
  let number;
  for (let i = 0; i < count; i += 1) number = await publish(gateway, stream, { i });
  return number;
}

async function readThrough(t, gateway, proxy, disconnects, trouble = async () => {}) {
  const cutting = await CutProxy.open(t, proxy);
  const all = Array.from({ length: readers }, () => new Reader(`${cutting.base}${at(stream, "/events")}?after=0`));
  const allAreBack = () => until(() => all.every((one) => one.isOpen), "every reader is back", 100);
  let last = 0;
  try {
    await allAreBack();
    while (total(all, (one) => one.lost) < disconnects) {
      // Some readers have got them all when they are cut off, some a few, some none.
      const underWay = publishSome(gateway);
      await until(() => all.some((one) => one.numbers.length > last), "the first reader has one");
      const lostBefore = all.map((one) => one.lost);
      cutting.cut();
      await underWay;
      await until(() => all.every((one, i) => one.lost > lostBefore[i]), "every reader has noticed");
      last = await publishSome(gateway);
      await allAreBack();
    }
    const cuts = total(all, (one) => one.lost);

    await trouble(all);
    await allAreBack();

    last = await publishSome(gateway);
    await until(() => all.every((one) => one.numbers.length >= last), `every reader has ${last} events`, 100);
    const expected = Array.from({ length: last }, (_, i) => i + 1);
    for (const one of all) assert.deepEqual(one.numbers, expected, "every event once, in order");
    t.diagnostic(`${cuts} forced disconnects of ${readers} readers; ${last} events to each, none lost, none repeated`);
  } finally {
    for (const one of all) one.source.close();
  }
}

describe("new EventSource(url), unmodified", { concurrency: true }, () => {
  test("behind an nginx with nothing but proxy_pass", async (t) => {
    const gateway = await startGateway(t, { args: ["--insecure-open"] });
    const nginx = await plainNginx(t, gateway);

    await readThrough(t, gateway, nginx, 200);
  });

  test("behind docker/nginx.conf, and the gateway is killed and comes back late", async (t) => {
    const gateway = await startGateway(t);
    const nginx = await shippedNginx(t, [gateway]);

    await readThrough(t, gateway, nginx, 1000, async (all) => {
      const lostBefore = all.map((one) => one.lost);
      await gateway.kill9();
      // Nobody is there for so long that each reader has asked in vain: nginx has told it to come back.
      await until(() => all.every((one, i) => one.lost >= lostBefore[i] + 2), "every reader has asked in vain", 100);
      await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
    });
  });
});
