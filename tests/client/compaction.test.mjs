// engines: sqlite
// builds: broad release
//
// Subscriptions to compacted streams, and trimmed snapshots.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { describe, it } from "node:test";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { connect, record, transports } from "../support/client.mjs";
import { program, sharedGateway } from "../support/gateway.mjs";
import { compact, writeKeys } from "../support/tables.mjs";
import { until } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

for (const transport of transports) {
  describe(`compaction, over ${transport},`, () => {
    const gateway = sharedGateway();

    it("is a gap for a plain subscription, but not for a table or one of its keys", async (t) => {
      await writeKeys(gateway, "s", "ab");
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const readers = [{ from: "latest" }, { from: "latest", key: "b" }, { after: 0 }].map((options) => record(client, "s", options));
      for (const reader of readers) await reader.isIn("live");

      await away(async () => {
        await writeKeys(gateway, "s", "bbA-b");
        await compact(gateway, "s", 6);
      });
      for (const reader of readers) await reader.reached(7);

      assert.deepEqual(
        readers.map(({ numbers }) => numbers),
        [
          [1, 2, 4, 5, 7],
          [2, 4, 7],
          [1, 2, 7],
        ],
      );
      assert.deepEqual(
        readers.map(({ gaps }) => gaps.length),
        [0, 0, 1],
      );
    });

    it("does not make a table live before it has the rows that were replaced during its load", async (t) => {
      await writeKeys(gateway, "slow", "abcdefghijklmnopqrstuvwxyz", { text: "x".repeat(900_000) });
      const keys = new Set();
      let keysWhenLive;
      const run = (...words) => execFileSync(program, [...words, "--url", gateway.base]);

      connect(t, gateway, { transport }).subscribe("slow", {
        from: "latest",
        onEvent: ({ key }) => {
          if (keys.add(key).size > 1) return;
          // These calls block the client, so the gateway cannot send the rest of the table meanwhile.
          run("publish", "slow", "1", "--key", "y");
          run("trim", "slow", "--keep", "0", "--keep-latest", "--yes");
        },
        onState: (state) => {
          if (state === "live") keysWhenLive ??= keys.size;
        },
      });

      assert.equal(await until(() => keysWhenLive, "the live state"), 26);
    });

    it("makes a collection reload if it has missed a purged tombstone", async (t) => {
      await writeKeys(gateway, "rows", "ab-");
      await compact(gateway, "rows");
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      await client.setRetention("rows", { count: 100, keepLatest: true, tombstoneAge: 0 });
      const table = createStreamCollection("rows", { client });
      t.after(table.subscribe(() => {}));
      const hasKeys = (keys) => until(() => [...table.getSnapshot().rows.keys()].join("") === keys, `the keys ${keys}`);
      await hasKeys("ab");

      await away(async () => {
        await writeKeys(gateway, "rows", "Ac");
        await compact(gateway, "rows");
      });

      await hasKeys("bc");
    });

    it("sets snapshotTrimmed if it has passed the snapshot", async (t) => {
      const client = connect(t, gateway, { transport });
      await client.publish("doc", 1, { isSnapshot: true });
      for (const expected of [false, true]) {
        const reader = record(client, "doc", { from: "snapshot" });
        await reader.isIn("live");
        assert.equal(reader.subscription.snapshotTrimmed, expected);
        await compact(gateway, "doc");
      }
    });
  });
}
