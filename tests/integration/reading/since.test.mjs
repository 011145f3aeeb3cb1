// engines: sqlite postgres
// builds: broad asan
//
// A reader begins at a time, on every transport.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, readAll } from "../../support/http.mjs";
import { RawWebSocket } from "../../support/raw.mjs";
import { withSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";

describe("since", () => {
  const gateway = sharedGateway();
  let third; // When the third of five events was stored: no other has the same millisecond.

  before(async () => {
    for (let n = 1; n <= 5; n += 1) {
      await publish(gateway, "dated", { n });
      const [event] = (await call(gateway, "GET", at("dated", "/events?last=1"))).json.events;
      if (n === 3) third = event.createdAtMs;
      await until(() => Date.now() > event.createdAtMs, "the next millisecond");
    }
  });

  const first = async (since, options = "") => {
    const { events } = (await call(gateway, "GET", at("dated", `/events?since=${since}${options}`))).json;
    return events[0]?.sequence;
  };

  test("each way to write a time leads to the same event", async () => {
    const utc = new Date(third).toISOString();
    const ahead = new Date(third + 5_400_000).toISOString().replace("Z", "+01:30"); // A space, once it is decoded.

    for (const since of [third, utc, utc.replace("Z", ""), ahead, encodeURIComponent(ahead)]) assert.equal(await first(since), 3, `${since}`);
    assert.equal(await first("-1h"), 1);
    assert.equal(await first("2001-01-31"), 1);
    assert.equal(await first("2100-01-31"), undefined);
    assert.equal(await first(third, "&key=nobody"), undefined);
  });

  test("event streams, WebSockets, ranges and long-polls begin there, too", async () => {
    const path = at("dated", `/events?since=${third}`);

    await withSse(gateway, path, {}, async (stream) => assert.equal((await stream.message()).frame.cursor, 3));
    assert.equal((await readAll(gateway, "dated", { query: `since=${third}` }))[0].sequence, 3);
    assert.equal((await call(gateway, "GET", `${path}&wait=5`)).json.events[0].sequence, 3);
    for (const target of [`/replication?stream=dated&since=${third}`, "/replication"]) {
      const socket = await RawWebSocket.open(gateway, target);
      try {
        if (!target.includes("?")) socket.send({ stream: "dated", since: new Date(third).toISOString() });
        assert.equal((await socket.message((message) => message["@type"] === "ReplicationFrame")).cursor, 3, target);
      } finally {
        socket.destroy();
      }
    }
  });

  test("where events were trimmed it begins behind them, without a gap", async () => {
    for (let n = 1; n <= 3; n += 1) await publish(gateway, "trimmed", { n });
    await call(gateway, "DELETE", at("trimmed", "/events?through=2"));

    await withSse(gateway, at("trimmed", "/events?since=-1h"), {}, async (stream) => {
      assert.equal((await stream.message()).frame.cursor, 3);
    });
  });

  test("what is no time, or a second start, is refused", async () => {
    for (const query of ["since=yesterday", "since=", "since=2026", "since=-15m&after=1", "since=-15m&last=1"]) {
      assertProblem(await call(gateway, "GET", at("dated", `/events?${query}`)), 400, "invalid-parameter");
    }
  });
});
