// Programs for a page as a bundler makes them, with the client package as others import it.

import { fileURLToPath } from "node:url";
import { build } from "../../web/node_modules/esbuild/lib/main.js";

const path = (name) => fileURLToPath(new URL(name, import.meta.url));

/** `name`: a file in pages/. */
export async function bundle(name, options = {}) {
  const { outputFiles } = await build({
    entryPoints: [path(`pages/${name}`)],
    bundle: true,
    write: false,
    format: "iife",
    jsx: "automatic",
    define: { "process.env.NODE_ENV": '"development"' },
    nodePaths: [path("../node_modules"), path("../../web/node_modules")],
    logLevel: "error",
    ...options,
  });
  return outputFiles[0].text;
}
