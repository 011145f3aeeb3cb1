// The recorded counts of the short form, and the toolchain that they are valid for.

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { machine } from "node:os";
import { program } from "../../support/gateway.mjs";

const file = new URL("recorded.json", import.meta.url);

export const recorded = JSON.parse(readFileSync(file, "utf8"));

/** Describes what the counts depend on besides the source. Valgrind emulates the same model on all processors with AVX2. */
export function toolchain() {
  const comments = execFileSync("readelf", ["--string-dump=.comment", program], { encoding: "utf8" });
  const clang = /clang version (\d+\.\d+)/.exec(comments);
  const compiler = clang ? `Clang ${clang[1]}` : `GCC ${/GCC: \(.*?\) (\d+\.\d+)/.exec(comments)?.[1]}`;
  const glibc = process.report.getReport().header.glibcVersionRuntime;
  const hasAvx2 = /\bavx2\b/.test(readFileSync("/proc/cpuinfo", "utf8"));
  return `${compiler} and glibc ${glibc} on ${machine()}${hasAvx2 ? " with AVX2" : ""}`;
}

export function record(counts) {
  writeFileSync(file, `${JSON.stringify({ toolchain: toolchain(), counts }, null, 2)}\n`);
}
