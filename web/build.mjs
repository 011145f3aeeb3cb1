// Builds what browsers get: the client package, then the dashboard, which is built on it. What the
// gateway is to serve is gathered in dist/, where its own build takes it from: index.html, assets/,
// client.js, store.js, collection.js, chart.js, worker.js and examples/, each with a compressed twin, and
// the npm package as client.tgz.

import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { gzipSync } from "node:zlib";
import { buildDashboard } from "./dashboard/build.mjs";

const folder = import.meta.dirname;

const tarball = packClient();
await buildDashboard();

const pages = join(folder, "dashboard/dist/site");
const site = new Map([
  ["client.js", readModule("index.js")],
  ["store.js", readModule("served/store.js")],
  ["collection.js", readModule("served/collection.js")],
  ["chart.js", readModule("served/chart.js")],
  ["worker.js", readModule("worker.js")],
]);
for (const file of filesIn(pages)) site.set(relative(pages, file), readFileSync(file));
for (const file of filesIn(join(folder, "examples")))
  site.set(relative(folder, file), readFileSync(file));
for (const [name, bytes] of [...site]) site.set(`${name}.gz`, gzipSync(bytes, { level: 9 }));
site.set("client.tgz", tarball);
mirror(site, join(folder, "dist"));

/** Builds client/dist/ through the package's prepack script, and returns the package. */
function packClient() {
  const name = execFileSync("npm", ["pack", "--silent", "--workspace", "client"], {
    cwd: folder,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
  });
  const file = join(folder, name.trim());
  const bytes = readFileSync(file);
  rmSync(file);
  return bytes;
}

// The gateway does not serve the map, so its module does not name one.
function readModule(name) {
  const text = readFileSync(join(folder, "client/dist", name), "utf8");
  return Buffer.from(text.replace(/\/\/# sourceMappingURL=.*\n$/, ""));
}

function filesIn(path) {
  return readdirSync(path, { withFileTypes: true, recursive: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => join(entry.parentPath, entry.name));
}

// What has not changed is left as it is, so that the gateway is not linked again.
function mirror(files, target) {
  mkdirSync(target, { recursive: true });
  for (const file of filesIn(target)) if (!files.has(relative(target, file))) rmSync(file);
  for (const [name, bytes] of files) {
    const file = join(target, name);
    if (isSame(file, bytes)) continue;
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, bytes);
  }
}

function isSame(file, bytes) {
  try {
    return readFileSync(file).equals(bytes);
  } catch {
    return false;
  }
}
