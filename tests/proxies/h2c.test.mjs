// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// Caddy and HAProxy with HTTP/2 to the gateway, configured as in the manual. manual.test.mjs checks WebSocket and forwarding.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { assertSequences, at, call, publish } from "../support/http.mjs";
import { h2cPrograms, openClient, startSite } from "../support/manual_site.mjs";
import { metric } from "../support/metrics.mjs";
import { EventStream } from "../support/sse.mjs";
import { fillLong } from "../support/stalled_range.mjs";
import { pipeInto, reachesHead } from "../support/upload.mjs";
import { until, within } from "../support/wait.mjs";
import { hidesAborts } from "./support/aborts.mjs";

function connect(t, site) {
  const client = openClient(site);
  t.after(client.close);
  return client;
}

async function subscribe(client, name) {
  const { stream } = await client.open(at(name, "/events"), { accept: "text/event-stream" });
  const reader = new EventStream(stream, { keepText: false });
  await reader.named("position");
  return reader;
}

const checks = {
  async "readers share connections, and may leave at any time"(t, site) {
    const clients = Array.from({ length: 5 }, () => connect(t, site));
    const readers = [];
    for (let round = 0; round < 25; round += 1) for (const client of clients) readers.push(await subscribe(client, "shared"));
    assert.equal(await metric(site.gateway, "streamld_http2_streams"), readers.length);
    // A stalled reader blocks its whole connection in HAProxy, so different clients must not share one.
    assert.equal(await metric(site.gateway, "streamld_http2_connections"), site.program === "haproxy" ? clients.length : 1);

    for (const reader of readers.splice(0, 50)) reader.close();
    await publish(site.gateway, "shared", "7");
    for (const reader of readers) assert.equal((await reader.message()).frame.event.payload, 7);
    await until(async () => (await metric(site.gateway, "streamld_http2_streams")) === readers.length, "the end of the cancelled streams");
    assert.equal(await metric(site.gateway, "streamld_http2_limits_total"), 0);
  },

  async "a streaming publish is forwarded as it arrives"(t, { base, gateway }) {
    for (const version of ["--http1.1", "--http2"]) {
      const writer = pipeInto(t, "curl", "-sSk", version, "-T", "-", base.origin + at(version, "/events?each=line"));
      for (const head of [1, 2]) {
        writer.stdin.write("line\n");
        await reachesHead(gateway, version, head);
      }
      writer.stdin.end();
      assert.equal(JSON.parse(await writer.output()).count, 2);
    }
  },

  async "a stalled reader does not block another client"(t, site) {
    const stalled = await subscribe(connect(t, site), "long");
    const active = await subscribe(connect(t, site), "long");
    stalled.pause();
    await fillLong(site.gateway, "long");
    for (const reader of [active, stalled]) {
      reader.resume();
      assertSequences(
        (await reader.messages(400)).map(({ frame }) => frame.event),
        1,
        400,
      );
    }
  },
};

/** Deletes a stream while curl downloads it, and returns the exit status of curl. */
async function abortDownload(t, { base, gateway }, curlVersion) {
  await fillLong(gateway, "aborted");
  const reader = spawn("curl", ["-sNk", curlVersion, "-H", "accept: application/x-ndjson", base.origin + at("aborted", "/events")]);
  t.after(() => reader.kill("SIGKILL"));
  const exit = once(reader, "exit");
  await within(once(reader.stdout, "readable"), "the first event");
  assert.equal((await call(gateway, "DELETE", at("aborted"))).status, 204);
  reader.stdout.resume();
  return (await within(exit, "the end of curl"))[0];
}

for (const program of h2cPrograms) {
  test(`${program} with an h2c upstream`, async (suite) => {
    const site = { program, ...(await startSite(suite, program, "host", "h2c")) };
    for (const [name, check] of Object.entries(checks)) await suite.test(name, (t) => check(t, site));
    for (const version of ["--http1.1", "--http2"]) {
      await suite.test(`curl ${version} notices an aborted response, except where the manual says that it cannot`, async (t) => {
        const status = await abortDownload(t, site, version);
        assert.equal(status === 0, hidesAborts(program, version === "--http2"), `curl exited with status ${status}`);
      });
    }
  });
}
