// engines: sqlite
// builds: broad release
//
// The size varies by a few dozen bytes with Node's zlib, so a test checks it instead of the build.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { gzipSync } from "node:zlib";

test("the client has at most 27 KB after gzip", () => {
  const size = gzipSync(readFileSync(new URL("../../web/client/dist/index.js", import.meta.url)), { level: 9 }).length;
  assert.ok(size <= 27_000, `${size} bytes`);
});
