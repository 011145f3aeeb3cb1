// Prepares uPlot for esbuild. Its licence notice is marked, so that it survives minification.
//
// uPlot 1.6.32 passes navigator.language to Intl when it is imported. That throws if the language is not a valid tag,
// such as "C" in WebKitGTK. Remove that replacement when uPlot handles this itself.

import { readFileSync } from "node:fs";
import { join } from "node:path";

export const uplotPlugin = {
  name: "uplot",
  setup(bundler) {
    bundler.onLoad({ filter: /uPlot\.esm\.js$/ }, ({ path }) => {
      const licence = readFileSync(join(path, "../../LICENSE"), "utf8");
      const code = readFileSync(path, "utf8").replaceAll("nav.language", '"en"');
      return { contents: `/*! uPlot\n${licence}*/\n${code}` };
    });
  },
};
