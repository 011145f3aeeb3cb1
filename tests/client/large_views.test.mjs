// engines: sqlite
// builds: broad release
//
// Lists and tables with more than a thousand entries. The tests supply the events, to control their times.

import assert from "node:assert/strict";
import { test } from "node:test";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { createStreamStore } from "../../web/client/dist/store.js";
import { until } from "../support/wait.mjs";

/** A client whose subscription gets one event per second of the store's time, and whose publishes stay pending. */
function scriptedClient() {
  let callbacks;
  let sequence = 0;
  return {
    subscribe(_, options) {
      callbacks = options;
      return { state: "live", closed: new Promise(() => {}), close() {} };
    },
    publish: () => new Promise(() => {}),
    emit(count, payload) {
      for (let n = 0; n < count; n += 1) callbacks.onEvent({ sequence: ++sequence, createdAtMs: sequence * 1000, key: `${n}`, payload });
      callbacks.onState("live");
    },
  };
}

for (const [options, lengths] of [
  [{ since: "-1h" }, [3600, 3601]],
  [{ since: "-1m" }, [1000, 1000]],
  [{ since: new Date(0) }, [3600, 7200]],
  [{ since: "-1h", max: 10 }, [10, 10]],
]) {
  test(`a list with ${JSON.stringify(options)} has ${lengths.join(" and ")} events after one and two hours`, async (t) => {
    const client = scriptedClient();
    const list = createStreamStore("s", { client, ...options });
    t.after(list.subscribe(() => {}));
    for (const [hour, length] of lengths.entries()) {
      client.emit(3600, hour);
      await until(() => list.getSnapshot().events.at(-1)?.payload === hour, "the next view");
      assert.equal(list.getSnapshot().events.length, length);
    }
  });
}

test("a table's view that is read late shows the rows and times that it had when it was created", (t) => {
  const client = scriptedClient();
  const table = createStreamCollection("s", { client });
  t.after(table.subscribe(() => {}));
  const views = [2000, 1, 1, 2000, 1].map((count, version) => {
    client.emit(count, version);
    table.set("own", version);
    return table.getSnapshot();
  });

  for (const [version, view] of views.entries()) {
    assert.deepEqual([view.rows.get("0"), view.rows.get("own"), view.rows.size], [version, version, 2001]);
    assert.deepEqual([view.updatedAtMs.get("0") / 1000, view.updatedAtMs.size], [[1, 2001, 2002, 2003, 4003][version], 2000]);
    assert.equal(view.rows, view.rows);
    assert.equal(view.updatedAtMs, view.updatedAtMs);
  }
});
