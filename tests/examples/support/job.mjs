// Runs commands under job.sh, optionally with shorter time limits.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { operatorFile } from "../../support/credentials.mjs";
import { changed } from "../../support/proxies.mjs";
import { within } from "../../support/wait.mjs";

const source = readFileSync(new URL("../job.sh", import.meta.url), "utf8");

/** Runs the shell code `command` under job.sh. `under` is a command that runs the script. */
export function startJob(t, { base }, stream, command, { env = {}, retrySeconds = 300, leaseSeconds = 40, under = [] } = {}) {
  const dir = mkdtempSync(join(tmpdir(), "streamld-job-"));
  const limits = [
    ["retry_seconds=300", `retry_seconds=${retrySeconds}`],
    ["lease_seconds=40", `lease_seconds=${leaseSeconds}`],
  ];
  const script = operatorFile(changed(source, limits), t);
  const [program, ...args] = [...under, "bash", script, stream, "bash", "-c", command];
  const child = spawn(program, args, { detached: true, env: { ...process.env, STREAMLD_URL: base, TMPDIR: dir, ...env } });
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"]) child[name].setEncoding("utf8").on("data", (text) => (output[name] += text));
  const closed = once(child, "close");
  t.after(() => {
    child.stdin.destroy();
    child.kill("SIGKILL");
    rmSync(dir, { recursive: true, force: true });
  });
  return Object.assign(child, {
    script,
    output,
    files: () => readdirSync(dir),
    result: async () => ({ status: (await within(closed, "the end of job.sh"))[0], ...output }),
  });
}
