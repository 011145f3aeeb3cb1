// engines: sqlite postgres
// builds: broad asan
//
// What a reader is told on each transport when its stream was deleted, expired, made again or trimmed by a rule.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Gateway, sharedGateway } from "../../support/gateway.mjs";
import { fill, publish, streamInfo, subscriptionCount } from "../../support/http.mjs";
import { bySql, deleteStream, expired, ruleOf, setRule } from "../../support/retention.mjs";
import { liveTransports, openReader, transports } from "../../support/transports.mjs";
import { until } from "../../support/wait.mjs";

/** The number of the first event, 404, or what the gap says. */
async function firstNews(reader) {
  const item = await reader.next().finally(reader.close);
  if (!item.gap) return item.event?.sequence ?? item.status ?? item;
  const { "@type": _type, stream: _stream, ref: _ref, ...told } = item.gap;
  return told;
}

const endings = {
  "by a request": deleteStream,
  "by expiry": async (gateway, stream) => {
    await setRule(gateway, stream, { expireAfter: 0 });
    await expired(gateway, stream);
  },
  "by SQL": (gateway, stream) =>
    bySql(gateway, { sqlite: `INSERT INTO streamld_delete (stream) VALUES ('${stream}');`, postgres: `SELECT streamld.delete_stream('${stream}');` }),
  "by another gateway": async (gateway, stream) => {
    const other = await new Gateway({ store: gateway.store }).start("--apply-retention", "off");
    await deleteStream(other, stream).finally(() => other.discard());
  },
};

describe("a reader and events that are gone", { concurrency: true }, () => {
  const gateway = sharedGateway();

  async function filled(stream) {
    await fill(gateway, stream, 5);
    return (await streamInfo(gateway, stream)).epoch;
  }

  async function expectOnReturn(stream, place, { read, subscription = read }) {
    for (const name of transports) {
      const news = await firstNews(await openReader(gateway, name, { stream, ...place }));
      assert.deepEqual({ name, place, news }, { name, place, news: liveTransports.includes(name) ? subscription : read });
    }
  }

  const subscribeAll = (stream, place) => Promise.all(liveTransports.map((name) => openReader(gateway, name, { stream, ...place })));

  for (const [how, end] of Object.entries(endings)) {
    test(`away while the stream was deleted ${how}, and made again`, async () => {
      const stream = `away ${how}`;
      const old = await filled(stream);

      await end(gateway, stream);
      await expectOnReturn(stream, { after: 2 }, { read: 404, subscription: { reason: "trimmed", head: 5, deleted: true } });
      for (const after of [2, 5])
        await expectOnReturn(stream, { after, epoch: old }, { read: 404, subscription: { reason: "epoch", head: 5, deleted: true } });

      assert.equal(await publish(gateway, stream, {}), 6);
      const { epoch } = await streamInfo(gateway, stream);
      const now = { epoch, head: 6, oldestAvailable: 6 };
      await expectOnReturn(stream, { after: 2 }, { read: { reason: "trimmed", ...now } });
      for (const after of [2, 5]) await expectOnReturn(stream, { after, epoch: old }, { read: { reason: "epoch", ...now } });
      await expectOnReturn(stream, { after: 5, epoch }, { read: 6 });
    });

    test(`connected while the stream is deleted ${how}, and waiting for its next life`, async () => {
      const stream = `connected ${how}`;
      const epoch = await filled(stream);
      const readers = await subscribeAll(stream, { after: 5, epoch });
      await until(async () => (await subscriptionCount(gateway, stream)) === readers.length, "all have subscribed");

      await end(gateway, stream);
      for (const reader of readers) assert.deepEqual(await firstNews(reader), { reason: "epoch", head: 5, deleted: true });

      const waiting = await subscribeAll(stream, { after: 5 });
      await publish(gateway, stream, {});
      for (const reader of waiting) assert.equal(await firstNews(reader), 6);
    });
  }

  test("away while a rule trimmed what another reader keeps in the gateway's memory", async (t) => {
    const present = await openReader(gateway, "SSE", { stream: "trimmed", after: 0 });
    t.after(present.close);
    const epoch = await filled("trimmed");
    await present.inbox.take((item) => item.event?.sequence === 5, "the last event");

    await setRule(gateway, "trimmed", { count: 2 });
    await until(async () => (await ruleOf(gateway, "trimmed")).removed.events === 3, "the trim");

    await expectOnReturn("trimmed", { after: 2, epoch }, { read: { reason: "trimmed", epoch, head: 5, oldestAvailable: 4 } });
    await expectOnReturn("trimmed", { after: 3, epoch }, { read: 4 });
    await publish(gateway, "trimmed", {});
    await present.inbox.take((item) => item.event?.sequence === 6, "who was there reads on");
  });
});
