// engines: sqlite postgres
// builds: broad asan
//
// A consumer's status and the commands read, tail and consumers report events that were trimmed before they were handled.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { pipeline } from "node:stream";
import { describe, test } from "node:test";
import { runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish } from "../../support/http.mjs";

const lost = (first, last) => `streamld: events ${first} to ${last} were deleted before they could be read; continuing with event ${last + 1}\n`;

describe("a gap after a consumer's offset", () => {
  const gateway = sharedGateway();
  const save = (stream, consumer, offset) => call(gateway, "PUT", at(stream, `/consumers/${consumer}`), { body: JSON.stringify({ offset }) });
  const trim = (stream, through) => call(gateway, "DELETE", at(stream, `/events?through=${through}`));

  /** Runs `read` or `tail`, and returns its exit status, the sequence numbers that it printed, and its standard error without warnings. */
  async function run(...args) {
    const { code, stdout, stderr } = await runToEnd([...args, "--json", "--url", gateway.base]);
    const lines = stdout.split("\n").filter(Boolean);
    return [code, lines.map((line) => JSON.parse(line).sequence), stderr.replace(/^streamld: warning: .*\n/gm, "")];
  }

  /** Events 7 and 8 remain. The consumer `slow` has handled 2 events, and `fast` 6. */
  async function trimmedStream(stream) {
    await fill(gateway, stream, 8);
    await save(stream, "slow", 2);
    await save(stream, "fast", 6);
    await trim(stream, 6);
  }

  test("is counted as lost, and still as lag", async () => {
    await trimmedStream("status");
    const status = async (path) => (await call(gateway, "GET", at("status", path))).json;

    assert.deepEqual((await status("/consumers")).consumers, [
      { consumer: "fast", offset: 6, lag: 2, lost: 0 },
      { consumer: "slow", offset: 2, lag: 6, lost: 4 },
    ]);
    assert.deepEqual(await status("/consumers/slow"), { consumer: "slow", stream: "status", offset: 2, head: 8, lag: 6, lost: 4 });
    const { stdout } = await runToEnd(["consumers", "status", "--url", gateway.base]);
    assert.match(stdout, /^CONSUMER +OFFSET +LAG +LOST\nfast +6 +2 +0\nslow +2 +6 +4\n$/);
    await save("status", "slow", 7);
    assert.equal((await status("/consumers/slow")).lost, 0);
  });

  test("makes read print the remaining events and fail", async () => {
    await trimmedStream("read");

    assert.deepEqual(await run("read", "read", "--consumer", "slow"), [1, [7, 8], lost(3, 6)]);
    assert.deepEqual(await run("read", "read", "--after", "4", "--limit", "1"), [1, [7], lost(5, 6)]);
    assert.deepEqual(await run("read", "read", "--after", "0"), [0, [7, 8], lost(1, 6)]);
    await publish(gateway, "read", 9, { query: "?key=k" });
    assert.deepEqual(await run("read", "read", "--consumer", "slow", "--key", "k"), [1, [9], lost(3, 6)]);
    await trim("read", 9);
    assert.deepEqual(await run("read", "read", "--consumer", "fast"), [1, [], lost(7, 9)]);
  });

  test("is not reported to a reader whose cursor was not trimmed", async () => {
    await trimmedStream("whole");

    for (const start of [[], ["--consumer", "fast"], ["--after", "6"], ["--last", "5"], ["--since", "1h"]]) {
      assert.deepEqual(await run("read", "whole", ...start), [0, [7, 8], ""], start.join(" "));
    }
    assert.deepEqual(await run("read", "whole", "--after", "8"), [0, [], ""]);
    assert.deepEqual(await run("tail", "whole", "--consumer", "fast", "--limit", "1"), [0, [7], ""]);
  });

  test("is reported by read after the stream was deleted and created again", async () => {
    await trimmedStream("again");
    await call(gateway, "DELETE", at("again"));
    await publish(gateway, "again", 9);

    assert.deepEqual(await run("read", "again", "--consumer", "fast"), [1, [9], lost(1, 8)]);
  });

  test("read refuses a cursor beyond the head, and two starts", async () => {
    await trimmedStream("ahead");

    assert.deepEqual(await run("read", "ahead", "--after", "9"), [1, [], "streamld: ahead has no event 9 yet; its head is 8\n"]);
    const [code, printed, stderr] = await run("read", "ahead", "--consumer", "fast", "--last", "1");
    assert.deepEqual([code, printed], [2, []]);
    assert.match(stderr, /only one of/);
  });

  test("is reported by tail without the events that the consumer has handled", async () => {
    await trimmedStream("tail");

    const [code, printed, stderr] = await run("tail", "tail", "--consumer", "slow", "--limit", "2");
    assert.deepEqual([code, printed], [1, []]);
    assert.match(stderr, /^streamld: events 3 to 6 were deleted .*\n {2}streamld tail tail --after 6 --json --limit 2 --url \S+\n$/);
  });

  test("is reported by tail without the events from before it started", async (t) => {
    await fill(gateway, "live", 8);
    // A proxy that closes the first response after its position event, once the stream was trimmed past that position.
    let isFirst = true;
    const proxy = createServer((incoming, outgoing) => {
      const cutsAfterPosition = isFirst;
      isFirst = false;
      get(gateway.base + incoming.url, { headers: incoming.headers }, async (response) => {
        outgoing.writeHead(response.statusCode, { "content-type": response.headers["content-type"] });
        if (!cutsAfterPosition) return pipeline(response, outgoing, () => {});
        const [position] = await once(response, "data");
        response.destroy();
        await fill(gateway, "live", 4, 11);
        outgoing.end(position);
      });
    }).listen(0, "127.0.0.1");
    t.after(() => proxy.close());
    await once(proxy, "listening");

    const { code, stderr } = await runToEnd(["tail", "live", "--limit", "1", "--url", `http://127.0.0.1:${proxy.address().port}`]);

    assert.equal(code, 1, stderr);
    assert.match(stderr, /events 9 to 11 were deleted/);
  });
});
