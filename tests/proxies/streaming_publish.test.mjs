// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// The configurations in docker/ forward a streaming publish as it arrives.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../support/gateway.mjs";
import { assertProblem, at, call } from "../support/http.mjs";
import { shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { openUpload, pipeInto, reachesHead } from "../support/upload.mjs";

describe("a streaming publish through a proxy", { concurrency: true }, () => {
  const gateway = sharedGateway();

  for (const [start, changes] of [[shippedNginx, [["client_max_body_size 16m", "client_max_body_size 1k"]]], [shippedHaproxy], [shippedCaddy]]) {
    test(`${start.name} neither buffers nor limits the body`, async (t) => {
      const proxy = await start(t, [gateway], { changes });
      for (const base of [`http://127.0.0.1:${proxy.port}`, `https://localhost:${proxy.tlsPort}`]) {
        for (const [query, event, ...options] of [
          ["?key=k&each=line", "text\n"],
          ["", "data: 1\n\n", "-X", "POST", "-H", "Content-Type: text/event-stream"],
        ]) {
          const stream = `${base} ${query}`;
          const writer = pipeInto(t, "curl", "-sSk", "-T", "-", ...options, base + at(stream, `/events${query}`));
          for (const head of [1, 2]) {
            writer.stdin.write(event);
            await reachesHead(gateway, stream, head);
          }
          writer.stdin.end();
          assert.deepEqual(JSON.parse(await writer.output()), { stream, count: 2, first: 1, last: 2 });
        }
      }
      const sized = await call(proxy, "POST", at(start.name, "/events?each=line"), { body: "x".repeat(2000) });
      assert.equal(sized.status, 201);

      const invalid = openUpload(proxy, start.name, { headers: { "content-type": "application/x-ndjson" } });
      assert.equal(assertProblem(await invalid.end("1\n{\n").answer(), 400, "invalid-payload").stored.count, 1);
    });
  }
});
