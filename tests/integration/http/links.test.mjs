// engines: sqlite
// builds: broad asan
// http2: yes
//
// Where the links lead that the gateway gives out, directly and from behind proxies.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, publishBatch } from "../../support/http.mjs";

/** All links of a publish, a page and a stream, by what they are for. */
async function linksOf(gateway, headers = {}) {
  await publishBatch(gateway, "a b", [1, 2, 3]);
  const ask = (method, path, body) => call(gateway, method, path, { headers, body });
  const made = await ask("PUT", "/streams/made");
  const page = await ask("GET", at("a b", "/events?after=0&limit=1"));
  const info = await ask("GET", at("a b"));
  return { location: made.headers.location, next: page.link("next"), stream: info.linkHeader };
}

describe("links", () => {
  const prefixed = sharedGateway({ args: ["--public-url", "https://example.com/events/", "--insecure-open"] });
  const proxied = sharedGateway({ args: ["--trusted-proxy", "127.0.0.1", "--insecure-open"] });

  test("below a path they are whole URLs under the public one", async () => {
    const { location, next, stream } = await linksOf(prefixed);

    assert.equal(location, "https://example.com/events/streams/made");
    assert.match(next, /^https:\/\/example\.com\/events\/streams\/a%20b\/events\?after=1&limit=1&epoch=/);
    assert.match(stream, /<https:\/\/example\.com\/events\/streams\/a%20b\/events\?id=sequence>/);
    assert.match(stream, /<wss:\/\/example\.com\/events\/replication>/);
    assert.match(stream, /<https:\/\/example\.com\/events\/streamld\/context\.jsonld>/);
    assert.match(prefixed.stdout, /dashboard: https:\/\/example\.com\/events\/\n/);
  });

  test("a trusted proxy says where they lead, and nobody else", async () => {
    const headers = { "x-forwarded-proto": "https", "x-forwarded-host": "example.com", "x-forwarded-prefix": "/events" };
    const believed = await linksOf(proxied, headers);
    assert.match(believed.next, /^https:\/\/example\.com\/events\/streams\//);
    assert.match(believed.stream, /<wss:\/\/example\.com\/events\/replication>/);
    assert.match((await linksOf(proxied)).next, /^\/streams\//);
  });

  test("an address that stands for all of them is none", async (t) => {
    const gateway = await startGateway(t, { args: ["--listen", "0.0.0.0:0", "--insecure-open"] });
    await publishBatch(gateway, "a", [1]);
    const page = await call(gateway, "GET", at("a", "/events?after=0"), { headers: { accept: "application/ld+json" } });

    assert.equal(page.json["@context"], `http://127.0.0.1:${gateway.port}/streamld/context.jsonld`);
    assert.doesNotMatch(gateway.stdout, /0\.0\.0\.0/);
  });
});
