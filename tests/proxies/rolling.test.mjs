// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// Two gateways on one log behind each proxy of docker/, restarted one after the other while clients publish and read: each
// event is stored once, and every reader sees all of them in order. Nobody outside notices.

import assert from "node:assert/strict";
import { env } from "node:process";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { connect, record, transports } from "../support/client.mjs";
import { beginDrain, holdDrain } from "../support/drain.mjs";
import { startGateway } from "../support/gateway.mjs";
import { assertDense, at, call, readAll } from "../support/http.mjs";
import { metric } from "../support/metrics.mjs";
import { shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { until, within } from "../support/wait.mjs";
import { Reader } from "./support/reader.mjs";

const stream = "orders";

/** Publishes one event after the other until it is stopped, which gives their names. */
function publishOn(client, name) {
  const stored = [];
  let isOver = false;
  const work = (async () => {
    while (!isOver) {
      const event = `${name} ${stored.length}`;
      await client.publish(stream, event);
      stored.push(event);
    }
  })();
  work.catch(() => {}); // stop() tells it.
  const stop = async () => {
    isOver = true;
    await within(work, `the last answer to ${name}`);
    return stored;
  };
  return { stored, stop };
}

describe("gateways are restarted one after the other", () => {
  for (const start of [shippedNginx, shippedHaproxy, shippedCaddy]) {
    test(start.name.replace("shipped", ""), async (t) => {
      const first = await startGateway(t);
      const second = await startGateway(t, { store: first.store });
      const proxy = await start(t, [first, second]);
      const clients = transports.map((transport) => connect(t, proxy, { transport }));
      const readers = clients.map((client) => record(client, stream, { after: 0 }));
      const publishers = clients.map((client, i) => publishOn(client, transports[i]));
      const goOn = async (when) => {
        const goals = publishers.map(({ stored }) => stored.length + 20);
        await until(() => publishers.every(({ stored }, i) => stored.length >= goals[i]), `publishes ${when}`);
      };

      await goOn("before");
      for (const gateway of [first, second]) {
        await gateway.stop();
        await goOn("with one gateway");
        await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
        // The proxy may not know yet that it is back.
        await until(async () => /"status":"ready"/.test(await (await fetch(`${gateway.base}/readyz`)).text()), "a ready gateway");
        await goOn("with both");
      }
      const published = (await Promise.all(publishers.map(({ stop }) => stop()))).flat();

      const log = await readAll(first, stream, { after: 0 });
      assert.deepEqual(log.map(({ payload }) => payload).sort(), published.sort());
      for (const reader of readers) {
        await reader.reached(log.length);
        assertDense(reader.numbers, 1, log.length);
        assert.deepEqual(reader.gaps, []);
      }
    });
  }
});

/** Publishes as curl does, each on a connection of its own, without an Idempotency-Key and never again. */
function publishOnce(proxy) {
  const answers = []; // The status of each, by its payload.
  const client = {
    publish: async (_, event) => {
      const body = JSON.stringify(event);
      const { status } = await call(proxy, "POST", at(stream, "/events"), { body, fresh: true });
      answers.push({ event, status });
    },
  };
  return { ...publishOn(client, "curl"), answers };
}

describe("who publishes with curl hears nothing of it", () => {
  // Caddy cannot send a body again: until it has heard of a drain, publishes are refused.
  for (const [start, refusedMax] of [
    [shippedNginx, 0],
    [shippedHaproxy, 0],
    [shippedCaddy, Infinity],
  ]) {
    test(start.name.replace("shipped", ""), async (t) => {
      const args = ["--drain", "40s"];
      const first = await startGateway(t, { args });
      const second = await startGateway(t, { args, store: first.store });
      const proxy = await start(t, [first, second]);
      const { answers, stop } = publishOnce(proxy);
      const goOn = async (when) => {
        const goal = answers.length + 50;
        await until(() => answers.length >= goal, `publishes ${when}`);
      };

      await goOn("before");
      for (const gateway of [first, second]) {
        const letGo = await holdDrain(t, gateway);
        await beginDrain(gateway);
        await goOn("during the drain");
        letGo();
        assert.equal((await within(gateway.exited, "the end of the drain")).code, 0, gateway.stderr);
        await goOn("with one gateway");
        await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
        await until(async () => (await metric(gateway, "streamld_events_published_total")) > 0, "publishes through it again");
      }
      await stop();

      const refused = answers.filter(({ status }) => status !== 201);
      assert.ok(refused.length <= refusedMax, `refused: ${JSON.stringify(refused)}`);
      const published = answers.filter(({ status }) => status === 201).map(({ event }) => event);
      const log = await readAll(first, stream, { after: 0 });
      assert.deepEqual(
        log.map(({ payload }) => payload),
        published,
      );
    });
  }
});

// STREAMLD_READERS=5000 is the size that is promised; it takes a minute.
const crowd = Number(env.STREAMLD_READERS ?? 100);

test(`${crowd} event streams behind nginx miss nothing while two gateways are restarted`, async (t) => {
  const args = ["--drain", "10s"];
  const first = await startGateway(t, { args });
  const second = await startGateway(t, { args, store: first.store });
  const nginx = await shippedNginx(t, [first, second]);
  const readers = Array.from({ length: crowd }, () => new Reader(`${nginx.base}${at(stream, "/events")}?after=0`));
  t.after(() => {
    for (const { source } of readers) source.close();
  });
  const allRead = () => until(() => readers.every((one) => one.isOpen), "every reader has its stream", 100);
  await allRead();
  const client = connect(t, nginx);
  const unhurried = {
    publish: async (...event) => {
      await client.publish(...event);
      await pause(crowd / 50); // All readers live in this process, which can take no more.
    },
  };
  const publisher = publishOn(unhurried, "to all");

  const begin = Date.now();
  for (const gateway of [first, second]) {
    await gateway.stop();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
    await until(async () => (await call(gateway, "GET", "/readyz", { fresh: true })).status === 200, "a ready gateway");
  }
  await allRead();
  const events = (await publisher.stop()).length;

  await until(() => readers.every(({ numbers }) => numbers.length >= events), `${events} events everywhere`, 100);
  for (const { numbers } of readers) assertDense(numbers, 1, events);
  const lost = readers.reduce((sum, one) => sum + one.lost, 0);
  t.diagnostic(`${crowd} readers, cut off ${lost} times in ${Date.now() - begin} ms; ${events} events to each, none lost, none repeated`);
});
