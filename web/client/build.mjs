// dist/index.js: the client as one module. It must stay small, which a test checks. store.js, collection.js and
// react.js are entry points of their own beside it. dist/worker.js is for pages that share a connection; it has all that
// it needs, and is loaded once for all of them.

import { readFileSync, writeFileSync } from "node:fs";
import { build } from "esbuild";
import { minify } from "terser";
import { uplotPlugin } from "./uplot_plugin.mjs";

const folder = import.meta.dirname;
const settings = {
  absWorkingDir: folder,
  outdir: "dist",
  bundle: true,
  target: "es2022",
  minify: true,
  sourcemap: true,
};

export async function buildClient() {
  await build({ ...settings, entryPoints: ["src/index.ts", "src/worker.ts"], format: "esm" });
  await shrink(`${folder}/dist/index.js`);
  await buildExtras("esm", ".js");
  await buildServedExtras();
  await buildChart("chart", "./index.js");
  await buildChart("served/chart", "./client.js");
}

/** Frequent properties that neither the API, the protocol nor another bundle uses. */
const internalProperties = `
  addresses allowance areAll authorOf begunAt bridge canFallBack canRenew canShare canSkip confirms couldMiss credit
  currentForWrite delayMs deliver deliveries delivery discard endsPresence enterAgain epochOf failures feeds finish
  follow forget forgetNames forgetPresence forUpload gatherSoon handlesGaps handOut hasBacklog hasLostRows hasReceived
  identified intercept interrupt isAccepted isAnswered isAvailable isBehind isDelayed isDownloading isDue isEmpty
  isExact isFull isHeld isIdle isInLoop isLoggedOut isMerged isRefused isSerial isSetAside isTooLarge lacksEpoch
  lastTransport mayBeBlocked mayLoadInBulk meetGap mustWait newerThan nextBatch nextRef nextStart oldestPayload
  onAlive onFault onLive onLoad onMessage onReady onToken openAll openFeeds openQueued permits place probe progress
  ranges readConfirmation readers refusals refuse refuseLargest refuseOffset rejectBefore renewal renewPresence reopen replacesLinks
  requests resetIfDone restart retryAfter retryLater saveInEpoch sentWith settle setToken skipBacklog staleness stall
  subject subscriptions supersede tellInTurn tokenCalls topic trackCompleteness unanswered upstream usesHttp
  waitForStart wasAccepted workerName`;

/** Terser's choice of names compresses better than that of esbuild, which saves about 4% after gzip. */
async function shrink(path) {
  const regex = new RegExp(`^(${internalProperties.trim().split(/\s+/).join("|")})$`);
  const { code, map } = await minify(readFileSync(path, "utf8"), {
    module: true,
    ecma: 2020,
    compress: { inline: 1, passes: 2, sequences: false },
    mangle: { properties: { regex, builtins: true } },
    sourceMap: { content: readFileSync(`${path}.map`, "utf8"), url: "index.js.map" },
  });
  writeFileSync(path, code);
  writeFileSync(`${path}.map`, map);
}

/** The same in CommonJS, for loaders such as Jest whose require() rejects ES modules. Only the npm package has it. */
export async function buildForRequire() {
  const outExtension = { ".js": ".cjs" };
  await build({ ...settings, entryPoints: ["src/index.ts"], format: "cjs", outExtension });
  await buildExtras("cjs", ".cjs");
}

/** The gateway serves the client as client.js. The other modules import only that one, because sites copy just what they use. */
async function buildServedExtras() {
  const served = {
    name: "served",
    setup({ onResolve }) {
      onResolve({ filter: /^\.\/index\.js$/ }, () => ({ path: "./client.js", external: true }));
    },
  };
  const entryPoints = { "served/store": "src/store.ts", "served/collection": "src/collection.ts" };
  await build({ ...settings, entryPoints, format: "esm", plugins: [served] });
}

/** The chart contains uPlot, and imports the client from `clientPath`. A source map would mostly repeat uPlot. */
async function buildChart(output, clientPath) {
  const client = {
    name: "client",
    setup({ onResolve }) {
      onResolve({ filter: /^\.\.\/index\.js$/ }, () => ({ path: clientPath, external: true }));
    },
  };
  const entryPoints = { [output]: "src/chart/index.ts" };
  await build({
    ...settings,
    entryPoints,
    format: "esm",
    sourcemap: false,
    plugins: [client, uplotPlugin],
  });
}

/** They load the client, and do not have it in them: a page has one, whichever of its entry points it uses. */
async function buildExtras(format, extension) {
  const shared = {
    name: "shared",
    setup({ onResolve }) {
      onResolve({ filter: /^\.\/(index|store|collection)\.js$/ }, ({ path }) => ({
        path: path.replace(".js", extension),
        external: true,
      }));
    },
  };
  const common = { ...settings, format, outExtension: { ".js": extension }, plugins: [shared] };
  await build({ ...common, entryPoints: ["src/store.ts", "src/collection.ts"] });
  // Frameworks that render on servers ask for the mark.
  const banner = { js: '"use client";' };
  await build({ ...common, entryPoints: ["src/react.ts"], external: ["react"], banner });
}
