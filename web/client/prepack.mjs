// Makes dist/ for `npm pack` and `npm publish`, also in a fresh clone, where nothing is installed yet: the modules, the
// same for require(), and the types of both.

import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

const web = dirname(import.meta.dirname);
const compiler = "node_modules/typescript/bin/tsc";

if (!existsSync(`${web}/${compiler}`)) run("npm", "ci", "--include=dev", "--prefer-offline");
run(process.execPath, compiler, "--build", "--force", "client");
const { buildClient, buildForRequire } = await import("./build.mjs");
await buildClient();
await buildForRequire();
const changelog = "CHANGELOG.md";
copyFileSync(`${web}/../${changelog}`, `${web}/client/dist/${changelog}`);
const entryPoints = ["index", "store", "collection", "react"];
for (const name of [
  ...entryPoints,
  "client",
  "errors",
  "page_client",
  "row_id",
  "stream_name",
  "tanstack",
  "types",
  "watch",
  "written",
])
  copyTypes(name);

// What is printed goes where errors go: the name of the package is npm's to print.
function run(command, ...args) {
  execFileSync(command, args, { cwd: web, stdio: ["ignore", 2, 2] });
}

/** TypeScript takes the types of a module for require() from a file that ends like it, and so do their imports. */
function copyTypes(name) {
  const types = new URL(`dist/${name}.d.ts`, import.meta.url);
  const text = readFileSync(types, "utf8").replaceAll(/(from "\.\/\w+)\.js"/g, '$1.cjs"');
  writeFileSync(new URL(`dist/${name}.d.cts`, import.meta.url), text);
}
