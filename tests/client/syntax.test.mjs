// engines: sqlite
// builds: broad release
//
// The served scripts have no syntax that Safari 15 lacks. A browser rejects the whole module for one such expression.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { transformSync } from "../../web/node_modules/esbuild/lib/main.js";

const site = new URL("../../web/dist/", import.meta.url);
const needsRewrite = (code) => transformSync(code, { target: "safari15" }).code !== transformSync(code, { target: "esnext" }).code;

test("esbuild has nothing to rewrite for Safari 15", () => {
  const scripts = readdirSync(site, { recursive: true }).filter((name) => name.endsWith(".js"));

  assert.ok(scripts.includes("client.js") && scripts.some((name) => name.startsWith("assets/")), `${scripts}`);
  assert.deepEqual(
    scripts.filter((name) => needsRewrite(readFileSync(new URL(name, site), "utf8"))),
    [],
  );
});

test("a lookbehind and a static block are detected", () => {
  for (const code of ["text.split(/(?<=a)/)", "class A { static { f() } }"]) assert.ok(needsRewrite(code), code);
});
