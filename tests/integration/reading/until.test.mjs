// engines: sqlite postgres
// builds: broad asan
//
// A page, a range and `streamld read` can end at a time.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, readAll } from "../../support/http.mjs";
import { until } from "../../support/wait.mjs";

describe("until", () => {
  const gateway = sharedGateway();
  const get = (stream, query, headers) => call(gateway, "GET", at(stream, `/events?${query}`), { headers });
  const numbers = (events) => events.map(({ sequence }) => sequence).join();
  let time;

  /** Publishes an event for each key, each in another millisecond. Returns their times by sequence number. */
  async function publishDated(stream, keys) {
    const times = [undefined];
    for (const key of keys) {
      await publish(gateway, stream, { key }, { query: `?key=${key}` });
      times.push((await get(stream, "last=1")).json.events[0].createdAtMs);
      await until(() => Date.now() > times.at(-1), "the next millisecond");
    }
    return times;
  }

  async function followLinks(stream, query) {
    const events = [];
    for (let path = at(stream, `/events?${query}`), pages = 0; path; pages += 1) {
      assert.ok(pages < 10, "the links end");
      const page = await call(gateway, "GET", path);
      events.push(...page.json.events);
      path = page.link("next");
    }
    return numbers(events);
  }

  before(async () => {
    time = await publishDated("dated", "ababa");
  });

  test("pages and ranges end before the first event at or after the time", async () => {
    for (const [query, expected] of [
      [`until=${time[4]}`, "1,2,3"],
      [`until=${time[4] + 1}`, "1,2,3,4"],
      [`until=${time[1]}`, ""],
      ["until=-1h", ""],
      ["until=2199-01-01", "1,2,3,4,5"],
      [`since=${time[2]}&until=${time[4]}`, "2,3"],
      [`since=${time[4]}&until=${time[2]}`, ""],
      [`after=4&until=${time[2]}`, ""],
      [`last=2&until=${time[4]}`, "2,3"],
      [`key=a&until=${time[5]}`, "1,3"],
      [`key=a&last=1&until=${time[5]}`, "3"],
      [`where=/key=b&last=1&until=${time[4]}`, "2"],
    ]) {
      assert.equal(await followLinks("dated", query), expected, query);
      assert.equal(await followLinks("dated", `${query}&limit=1`), expected, `${query}, by links`);
      assert.equal(numbers(await readAll(gateway, "dated", { query })), expected, `${query}, as a range`);
    }
  });

  test("a page reports that end as its head, and its link has no age", async () => {
    await publishDated("ended", "aaa");
    await call(gateway, "POST", at("ended", "/events?close=true"));
    const third = (await get("ended", "last=1")).json.events[0].createdAtMs;

    const { next, head, closed } = (await get("ended", `until=${third}`)).json;

    assert.deepEqual([next, head, closed], [2, 2, undefined]);
    assert.match((await get("dated", "until=-1ms&limit=1")).headers.link, /&until=\d{13}&/);
  });

  test("a range has no kept event that is newer than the time, and says so", async () => {
    const kept = await publishDated("compacted", "abcde");
    await call(gateway, "DELETE", at("compacted", "/events?through=3&keep-latest=true"));

    const early = await get("compacted", `until=${kept[2]}`, { accept: "application/x-ndjson" });

    assert.equal(early.text, "");
    assert.match(early.headers["streamld-incomplete"], /compacted/);
    assert.equal(numbers(await readAll(gateway, "compacted", { query: `until=${kept[5]}` })), "1,2,3,4");
    await call(gateway, "DELETE", at("compacted", "/events?through=5&keep-latest=true"));
    assert.equal(numbers(await readAll(gateway, "compacted", { query: `until=${kept[5]}` })), "");
    assert.equal(numbers(await readAll(gateway, "compacted", { query: "until=2199-01-01" })), "1,2,3,4,5");
  });

  test("it is refused where it has no meaning", async () => {
    for (const query of ["until=", "until=2026-31-12", "until=-1h&wait=0", "until=-1h&before=3", "until=-1h&from=latest"])
      assertProblem(await get("dated", query), 400, "invalid-parameter", query);
    assertProblem(await get("dated", "until=-1h", { accept: "text/event-stream" }), 400, "invalid-parameter");
    assertProblem(await call(gateway, "GET", "/events?match=*&until=-1h"), 400, "invalid-parameter");
    assertProblem(await get("missing", "until=-1h"), 404, "unknown-stream");
  });

  test("streamld read has it too", async () => {
    const read = (...args) => runToEnd(["read", "dated", "--url", gateway.base, "--format", "payload", ...args]);

    const { stdout } = await read("--since", `${time[2]}`, "--until", new Date(time[4]).toISOString());

    assert.equal(stdout, '{"key":"b"}\n{"key":"a"}\n');
    assert.match((await read("--until", "tomorrow")).stderr, /--until must be a time/);
    assert.match((await read("--until", "")).stderr, /--until is empty/);
    assert.match((await read("--until", "1h", "--match")).stderr, /cannot be combined/);
  });
});
