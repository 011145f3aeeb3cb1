// engines: sqlite
// builds: broad release
//
// Many filters of one stream share a few connections, and each reader still gets what the gateway would send it.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish, readAll, subscriptionCount } from "../support/http.mjs";
import { until } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

const times = (length, make) => Array.from({ length }, (_, n) => make(n));

describe("many filters of a stream", () => {
  const gateway = sharedGateway();
  const headers = { "content-type": "application/x-ndjson; profile=envelope" };
  const publishRows = (stream, rows) => publish(gateway, stream, rows.map((row) => JSON.stringify(row)).join("\n"), { headers });
  const areMerged = (stream, most) => until(async () => (await subscriptionCount(gateway, stream)) <= most, "fewer subscriptions");

  for (const transport of transports) {
    it(`${transport}: keys miss nothing while they merge and reconnect`, async (t) => {
      const stream = `keys-${transport}`;
      let rounds = 0;
      const publishRound = () =>
        publishRows(
          stream,
          times(120, (n) => ({ key: `${n}`, payload: n })),
        ).then(() => rounds++);
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const readers = times(120, (n) => record(client, stream, { after: 0, key: `${n}` }));
      for (let n = 0; n < 120; n += 10) await Promise.all([publishRound(), readers[n].wasIn("live")]);
      for (const reader of readers) await reader.wasIn("live");
      await areMerged(stream, 40);
      await away(publishRound);

      for (const [n, reader] of readers.entries()) {
        const expected = times(rounds, (round) => round * 120 + n + 1);
        await reader.reached(expected.at(-1));
        assert.deepEqual(reader.numbers, expected);
      }
    });

    it(`${transport}: tables follow rows that move between them, also after a gap`, async (t) => {
      const stream = `tables-${transport}`;
      const client = connect(t, gateway, { transport });
      const assign = (shift) =>
        publishRows(
          stream,
          times(40, (n) => ({ key: `${n + shift}`, payload: { owner: n } })),
        );
      await assign(0);
      const tables = times(40, (owner) => createStreamCollection(stream, { client, where: { owner } }));
      for (const table of tables) t.after(table.subscribe(() => {}));
      const show = (keysOf) =>
        until(() => tables.every((table, n) => isDeepStrictEqual([...table.getSnapshot().rows.keys()], keysOf(n).map(String))), `${keysOf}`);
      await show((n) => [n]);
      await areMerged(stream, 16);
      await assign(1);
      await show((n) => (n === 0 ? [0, 1] : [n + 1]));
      await call(gateway, "DELETE", at(stream));
      await assign(100);
      await show((n) => [n + 100]);
    });
  }

  it("select the same events as the gateway", async (t) => {
    const values = ["7", "7.0", '"7"', "null", "true", '"a=b"', '""', "[7]", '{"length":1}', '{"x/~":7}', "9007199254740993", "9007199254740992"];
    const conditions = [
      ...values.filter((value) => !/^[[{]/.test(value)).map((value) => `/v=${value}`),
      "/v=a=b",
      "/v/0=7",
      "/v/length=1",
      "/v/x~1~0=7",
    ];
    const filters = [...times(20, (n) => ({ keyPrefix: "end".slice(0, 1 + (n % 3)), where: `/n=${n}` })), ...conditions.map((where) => ({ where }))];
    await publish(gateway, "values", 0);
    const client = connect(t, gateway);
    const readers = filters.map((filter) => record(client, "values", { after: 0, ...filter }));
    for (const reader of readers) await reader.isIn("live");
    await areMerged("values", 16);
    for (const [n, value] of values.entries()) await publish(gateway, "values", `{"v":${value},"n":${n}}`, { query: n % 2 ? "?key=en" : "" });
    const { sequence } = await client.deleteKey("values", "end");

    for (const [n, { where, keyPrefix }] of filters.entries()) {
      await readers[n].reached(sequence);
      const query = `&${new URLSearchParams({ where, ...(keyPrefix && { "key-prefix": keyPrefix }) })}`;
      const expected = await readAll(gateway, "values", { after: 0, query });
      assert.deepEqual(
        readers[n].numbers,
        expected.map((event) => event.sequence),
        query,
      );
    }
  });
});
