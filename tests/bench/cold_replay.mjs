// Publishes to 64 streams at once, and replays one of them with a cold and with a warm page cache. Each binary gets five turns.
//
//   STREAMLD_BIN=build/release/streamld node tests/bench/cold_replay.mjs [OTHER_BINARY]

import { execFileSync } from "node:child_process";
import { Gateway, program } from "../support/gateway.mjs";
import { call, streamInfo } from "../support/http.mjs";
import { runLoad } from "./machine.mjs";

const events = 8000; // Of each stream.

async function replayRate(gateway, stream) {
  const began = performance.now();
  const { text } = await call(gateway, "GET", `/streams/${stream}/events?after=0`, { headers: { accept: "application/x-ndjson" } });
  const seconds = (performance.now() - began) / 1000;
  return Math.round(text.match(/\n/g).length / seconds);
}

const binaries = [program, ...process.argv.slice(2)];
const gateways = binaries.map((binary) => new Gateway({ engine: "sqlite", shell: `exec '${binary}' "$@";` }));
try {
  for (const gateway of gateways) {
    await gateway.start();
    do await runLoad("publish", { port: gateway.port, stream: "s", streams: 64, keys: 100, seconds: 1, warmup: 0 });
    while ((await streamInfo(gateway, "s0")).head < events);
    await gateway.stop();
  }
  for (let turn = 0; turn < 5; turn += 1) {
    for (const [i, gateway] of gateways.entries()) {
      execFileSync("dd", [`if=${gateway.path}`, "iflag=nocache", "count=0", "status=none"]); // Evicts the file from the page cache.
      for (const cache of ["cold", "warm"]) {
        await gateway.start();
        console.log(`${binaries[i]}, ${cache}: ${await replayRate(gateway, `s${turn}`)} events per second`);
        await gateway.stop();
      }
    }
  }
} finally {
  for (const gateway of gateways) await gateway.discard();
}
