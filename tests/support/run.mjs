// Commands of an operator that have to succeed.

import assert from "node:assert/strict";
import { run } from "./process.mjs";

/** Returns what it printed. */
export async function runOk(command, ...args) {
  const { code, stdout, stderr } = await run(command, args, { seconds: 200 });
  assert.equal(code, 0, `${command} ${args.join(" ")}\n${stdout}${stderr}`);
  return stdout;
}
