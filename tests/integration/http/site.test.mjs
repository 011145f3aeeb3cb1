// engines: sqlite
// builds: quick asan
// http2: yes
//
// What the gateway serves to browsers from its own binary: the dashboard and the client.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, call } from "../../support/http.mjs";

const gzip = { "Accept-Encoding": "gzip" };

describe("the embedded site", () => {
  const gateway = sharedGateway();

  const assets = async () => {
    const page = await call(gateway, "GET", "/");
    const found = [...page.text.matchAll(/(?:src|href)="\.\/(assets\/[^"]+)"/g)].map(([, path]) => `/${path}`);
    assert.ok(found.length > 0, page.text.slice(0, 500));
    return found;
  };

  test("the page lets nobody else's code in, and is asked for again each time", async () => {
    const page = await call(gateway, "GET", "/");
    assert.match(page.headers["content-type"], /^text\/html\b/);
    assert.match(page.headers["content-security-policy"], /default-src 'self'/);
    assert.equal(page.headers["cache-control"], "no-cache");
    assert.doesNotMatch(page.text, /<script(?![^>]*\bsrc=)|<style|\son\w+=/i, "the policy forbids inline code");
  });

  test("what the page names is there, for ever, in both forms", async () => {
    for (const path of await assets()) {
      const plain = await call(gateway, "GET", path);
      const compressed = await call(gateway, "GET", path, { headers: gzip });
      assert.equal(plain.status, 200, path);
      assert.match(plain.headers["cache-control"], /immutable/, path);
      assert.match(plain.headers.vary, /Accept-Encoding/i, path);
      assert.equal(compressed.headers["content-encoding"], "gzip", path);
      assert.deepEqual(gunzipSync(compressed.bytes), plain.bytes, path);
      assert.notEqual(compressed.headers.etag, plain.headers.etag, path);
    }
  });

  test("a browser that has it already is told so", async () => {
    for (const path of ["/", "/streamld/client.js", "/streamld/worker.js", "/streamld/chart.js", ...(await assets())]) {
      const { etag } = (await call(gateway, "GET", path, { headers: gzip })).headers;
      const again = await call(gateway, "GET", path, { headers: { ...gzip, "If-None-Match": `"other", W/${etag}` } });
      assert.equal(again.status, 304, path);
      assert.equal(again.bytes.length, 0, path);
      assert.equal(again.headers.etag, etag, path);
      assert.equal((await call(gateway, "GET", path, { headers: { "If-None-Match": '"other"' } })).status, 200, path);
    }
  });

  test("a script ignores its query", async () => {
    const modules = ["client", "store", "collection", "chart", "worker"].map((name) => `/streamld/${name}.js`);
    for (const path of [...modules, ...(await assets())]) {
      const { bytes } = await call(gateway, "GET", path);
      for (const query of ["?v=2", "?1769846400", "?v=1&v=%"]) {
        const response = await call(gateway, "GET", path + query);
        assert.equal(response.status, 200, path + query);
        assert.ok(response.bytes.equals(bytes), path + query);
      }
    }
  });

  test("there is nothing beside it", async () => {
    for (const path of ["/assets/none.js", "/assets/..%2Findex.html", "/assets/", "/index.html", "/examples/", "/examples/none.html"]) {
      assertProblem(await call(gateway, "GET", path), 404, "unknown-path");
    }
  });
});
