// engines: sqlite
// builds: broad release
//
// When watchStreams calls its function. capture/windows compares the results with SQL.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTask } from "node:timers/promises";
import { watchStreams } from "../../web/client/dist/store.js";
import { allTransports, connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { capturedTable } from "../support/staleness.mjs";
import { until } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";
import { Backend, startRoomGateway } from "./support/rooms.mjs";

/** `calls` has the signal of each call, and `respond` decides its result. */
function watch(t, client, sources, options) {
  const view = { calls: [], respond: () => {} };
  const refresh = ({ signal }) => {
    view.calls.push(signal);
    return view.respond();
  };
  view.stop = watchStreams(sources, refresh, { client, interval: 0, onStatus: (status) => Object.assign(view, status), ...options });
  t.after(view.stop);
  view.isIn = (state) => until(() => view.state === state, `a watch that is ${state}`);
  view.isCalledAfter = async (act) => {
    await view.isIn("live");
    // The last call that was due has begun once a later timer has run.
    await new Promise((resume) => setTimeout(resume, 1));
    await nextTask();
    const before = view.calls.length;
    await act();
    await until(() => view.calls.length > before, `a call after ${act}`);
  };
  return view;
}

for (const transport of allTransports)
  it(`a watch over ${transport} follows events, gaps and permissions`, async (t) => {
    const gateway = await startRoomGateway(t);
    for (const room of [1, 2]) await publish(gateway, `room.${room}`, 0);
    const backend = new Backend([1]);
    const client = connect(t, gateway, { transport, token: backend.token });
    const permit = (...rooms) => {
      backend.rooms = new Set(rooms);
      return client.renewToken();
    };
    const room = watch(t, client, "room.1");
    await room.isCalledAfter(() => call(gateway, "DELETE", at("room.1")));
    await room.isCalledAfter(() => publish(gateway, "room.1", 1));
    const all = watch(t, client, [{ match: "room.*" }]);
    await all.isCalledAfter(() => permit(1, 2));

    await permit(2);

    await room.isIn("closed");
    assert.equal(room.error.code, "forbidden");
    await all.isCalledAfter(() => publish(gateway, "room.2", 1));
  });

describe("a watch", () => {
  const gateway = sharedGateway();

  /** Returns a watch whose calls for the start are over, and a function that delivers an event to it. */
  async function startQuiet(t, stream, options) {
    const clock = new Clock(t);
    const client = connect(t, gateway);
    const witness = record(client, stream);
    const view = watch(t, client, stream, { interval: 600_000, ...options });
    const advance = async (milliseconds) => {
      await nextTask();
      clock.pause(milliseconds);
      await nextTask();
    };
    await view.isIn("live");
    for (const _ of [1, 2]) await advance(600_000);
    view.calls.length = 0;
    return { view, client, advance, change: async () => witness.reached(await publish(gateway, stream, 1)) };
  }

  it("calls again for an event that arrives during a call", async (t) => {
    const { view, advance, change } = await startQuiet(t, "overlapping");
    let finish;
    view.respond = () => new Promise((resolve) => (finish = resolve));
    await change();
    await change();
    assert.equal(view.calls.length, 1);

    view.respond = () => {};
    finish();
    await advance(600_000);

    assert.equal(view.calls.length, 2);
  });

  it("makes one call for all events of a pause, and none without an event", async (t) => {
    const { view, advance, change } = await startQuiet(t, "busy");
    for (let count = 0; count < 5; count += 1) await change();
    assert.equal(view.calls.length, 1);

    for (const _ of [1, 2, 3]) await advance(600_000);

    assert.equal(view.calls.length, 2);
    assert.ok(!view.calls[0].aborted);
  });

  it("aborts a call after 30 seconds, reports that, and repeats it without an event", async (t) => {
    const { view, advance, change } = await startQuiet(t, "hung");
    view.respond = () => new Promise(() => {});
    await change();
    view.respond = () => {};

    for (const _ of [1, 2, 3]) await advance(15_000);
    assert.deepEqual([view.calls[0].aborted, view.error.name], [true, "TimeoutError"]);
    await advance(600_000);

    assert.deepEqual([view.calls.length, view.error], [2, undefined]);
  });

  it("aborts its call when it is stopped, and then stays silent", async (t) => {
    const { view, advance, change } = await startQuiet(t, "stopped");
    view.respond = () => new Promise(() => {});
    await change();

    view.stop();
    await change();
    await advance(600_000);

    assert.deepEqual([view.calls.length, view.calls[0].aborted, view.state, view.error], [1, true, "live", undefined]);
  });

  it("that is stopped at once makes no call", async (t) => {
    const view = watch(t, connect(t, gateway), "strict");
    view.stop();
    await nextTask();
    assert.deepEqual([view.calls, view.state], [[], undefined]);
  });

  it("backs off while its calls throw, and logs the errors by default", async (t) => {
    const logged = t.mock.method(console, "error", () => {});
    const times = [];
    const view = watch(t, connect(t, gateway), "failing", { onStatus: undefined });
    view.respond = () => {
      times.push(Date.now());
      throw new Error("status 502");
    };

    await until(() => times.length >= 3, "three calls");

    assert.ok(times[2] - times[0] >= 1490, `${times}`);
    assert.equal(logged.mock.calls[0].arguments[1].message, "status 502");
  });

  it("continues until its last stream is closed", async (t) => {
    const view = watch(t, connect(t, gateway), ["first", "second"]);
    for (const stream of ["first", "second"]) await view.isCalledAfter(() => publish(gateway, stream, 1, { query: "?close=true" }));
    await view.isIn("closed");
    assert.equal(view.error, undefined);
  });

  it("stops with its client, and reports a client that is already closed", async (t) => {
    const client = connect(t, gateway);
    const view = watch(t, client, "closing");
    await view.isIn("live");

    client.close();
    const late = watch(t, client, "closing");

    await Promise.all([view.isIn("closed"), late.isIn("closed")]);
    assert.deepEqual([view.error, late.error.code, late.calls], [undefined, "closed", []]);
  });

  it("reports a stale capture", async (t) => {
    const table = await capturedTable(gateway, "prices");
    const view = watch(t, connect(t, gateway), "prices");

    await table.drop();
    await until(() => `${view.incomplete}` === "stale", "staleness");
    await view.isCalledAfter(() => table.repair(2));

    await until(() => !view.incomplete, "the end of staleness");
  });
});
