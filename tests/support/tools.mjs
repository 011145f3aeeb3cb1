// What a test needs of the machine besides the gateway.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { env } from "node:process";

/** Debian's own, which has Debian's psycopg2, also where PATH has another one first. */
export const python = existsSync("/usr/bin/python3") ? "/usr/bin/python3" : "python3";

/**
 * The `skip` of a test that is nothing without this command: what is missing, or false. With
 * STREAMLD_REQUIRE_TOOLS=1 it is always false: the test runs all the same, and so fails.
 */
export function needsCommand(program, ...args) {
  if (env.STREAMLD_REQUIRE_TOOLS === "1" || spawnSync(program, args).status === 0) return false;
  return `this machine cannot run: ${[program, ...args].join(" ")}`;
}

/** The same for what some containers are refused, whatever is installed there: then it is skipped in CI, too. */
export function needsRight(program, ...args) {
  return spawnSync(program, args).status === 0 ? false : `this machine may not run: ${[program, ...args].join(" ")}`;
}

/** needsCommand() for a test that mounts a small file system. */
export const needsMount = () => needsCommand("unshare", "--mount", "mount", "-t", "tmpfs", "none", "/mnt");
