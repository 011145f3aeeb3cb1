// engines: sqlite
// builds: release
// tools: proxies traefik
// load: long
//
// Through every configuration in the manual and in docker/, the gateway notices a writer that dies, and a writer that is
// rejected notices it before its body ends.

import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:https";
import { describe, test } from "node:test";
import { at, publish, streamInfo } from "../support/http.mjs";
import { h2cPrograms, layouts, needsProxy, startShippedSite, startSite } from "../support/manual_site.mjs";
import { runPastedBlock, shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { exportOf } from "../support/transfer.mjs";
import { pipeInto, reachesHead } from "../support/upload.mjs";
import { until, within } from "../support/wait.mjs";

const sites = {};
for (const program of Object.keys(runPastedBlock))
  for (const layout of Object.keys(layouts))
    for (const upstream of h2cPrograms.includes(program) ? ["HTTP/1.1", "h2c"] : ["HTTP/1.1"])
      sites[`${program}, ${layout}, ${upstream}`] = { program, start: (t) => startSite(t, program, layout, upstream) };
for (const start of [shippedNginx, shippedHaproxy, shippedCaddy]) sites[start.name] = { start: (t) => startShippedSite(t, start) };

const urlOf = (base, stream, query) => new URL(`.${at(stream, `/events${query}`)}`, base).href;
const upload = (t, version, url) => pipeInto(t, "curl", "-sk", version, "-X", "POST", "-T", "-", "-H", "Content-Type: application/x-ndjson", url);

/** An atomic batch and a streaming publish, over both HTTP versions, die in the middle of the line "300". */
async function killWriters(t, { gateway, base }) {
  const versions = ["--http1.1", "--http2"];
  const writers = versions.flatMap((version) => [
    upload(t, version, urlOf(base, `batch${version}`, "")),
    upload(t, version, urlOf(base, `lines${version}`, "?each=line")),
  ]);
  for (const writer of writers) writer.stdin.write("100\n200\n30");
  for (const version of versions) await reachesHead(gateway, `lines${version}`, 2);

  for (const writer of writers) writer.kill("SIGKILL");

  const isRefused = (stream) => new RegExp(`status=400 .*path=/streams/${stream}/`).test(gateway.stderr);
  for (const version of versions) {
    await until(async () => isRefused(`lines${version}`) || (await streamInfo(gateway, `lines${version}`)).head > 2, "the end of the request");
    assert.equal((await streamInfo(gateway, `lines${version}`)).head, 2, version);
  }
  await gateway.stop(); // A batch that the proxy had completed would be stored by now.
  assert.doesNotMatch(await exportOf(gateway.store), /batch/);
}

async function rejectWriter(t, { gateway, base }) {
  await publish(gateway, "closed", 1, { query: "?close=true" });
  const writer = request(urlOf(base, "closed", "?each=line"), {
    method: "POST",
    rejectUnauthorized: false,
    family: 4,
    headers: { connection: "keep-alive" },
  });
  writer.on("error", () => {}); // The proxy closes the connection after its response.
  t.after(() => writer.destroy());

  writer.write("1\n");

  const [response] = await within(once(writer, "response"), "the rejection");
  assert.equal(response.statusCode, 409);
}

describe("a writer", { concurrency: 3 }, () => {
  for (const [name, { program, start }] of Object.entries(sites)) {
    test(name, { skip: needsProxy(program) }, async (t) => {
      const site = await start(t);
      // Apache reads the response only after it has sent the body.
      if (program !== "apache") await rejectWriter(t, site);
      await killWriters(t, site);
    });
  }
});
