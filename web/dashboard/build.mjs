// dist/site/: index.html, and what it loads in assets/, named by its content so that browsers may keep it for ever.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const folder = fileURLToPath(new URL(".", import.meta.url));
const site = join(folder, "dist/site");

// uPlot 1.6.32 passes navigator.language to Intl when it is imported. That throws if the language is not a valid tag, such
// as "C" in WebKitGTK. Remove this plugin when uPlot handles that itself.
const fixedPlotLocale = {
  name: "fixed-plot-locale",
  setup(bundler) {
    bundler.onLoad({ filter: /uPlot\.esm\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replaceAll("nav.language", '"en"'),
    }));
  },
};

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
    plugins: [fixedPlotLocale],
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
