// dist/site/: index.html, and what it loads in assets/, named by its content so that browsers may keep it for ever.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { build } from "esbuild";
import { uplotPlugin } from "../client/uplot_plugin.mjs";

const folder = import.meta.dirname;
const site = join(folder, "dist/site");

export async function buildDashboard() {
  rmSync(site, { recursive: true, force: true });
  const { metafile } = await build({
    absWorkingDir: folder,
    entryPoints: ["src/main.ts", "src/style.css"],
    outdir: "dist/site/assets",
    entryNames: "[name]-[hash]",
    bundle: true,
    format: "esm",
    target: "es2022",
    minify: true,
    metafile: true,
    // The chart is bundled from its source, and must share the client and uPlot with the other views.
    alias: { "@streamld/client": "../client/src/index.ts" },
    plugins: [uplotPlugin],
  });

  const assets = Object.entries(metafile.outputs);
  const urlOf = (source) =>
    `./assets/${basename(assets.find(([, output]) => output.entryPoint === source)[0])}`;
  const page = readFileSync(join(folder, "src/index.html"), "utf8")
    .replace("./main.ts", urlOf("src/main.ts"))
    .replace("./style.css", urlOf("src/style.css"));
  mkdirSync(site, { recursive: true });
  writeFileSync(join(site, "index.html"), page);
}
