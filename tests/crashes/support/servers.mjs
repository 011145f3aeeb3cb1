// Postgres servers of a test's own: killed with all their processes, and followed by a standby.

import { execFileSync } from "node:child_process";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../support/port.mjs";
import { PostgresServer, withSql } from "../../support/postgres.mjs";
import { run } from "../../support/process.mjs";
import { until } from "../../support/wait.mjs";

/** With fsync. Its shared memory lies in its folder, where a kill leaves nothing behind. */
export const startServer = (t) => PostgresServer.create(t, { settings: { dynamic_shared_memory_type: "mmap", shared_buffers: "16MB" } });

const ps = async (field, ...selection) => (await run("ps", ["-o", `${field}=`, ...selection])).stdout.match(/\S+/g) ?? [];

/** kill -9 of the server and its children. It is stopped first, so that it neither makes another child nor frees the id of one. */
export async function killServer(server) {
  const lines = readFileSync(join(server.folder, "data/postmaster.pid"), "utf8").split("\n");
  const [pid, segment] = [lines[0], lines[6].trim().split(/\s+/)[1]];
  process.kill(Number(pid), "SIGSTOP");
  await until(async () => (await ps("state", "-p", pid))[0] === "T", "the server stands still");
  const children = await ps("pid", "--ppid", pid);
  for (const child of children) process.kill(Number(child), "SIGKILL");
  await until(async () => (await ps("state", "--ppid", pid)).every((state) => state === "Z"), "the server's children are dead");
  execFileSync("ipcrm", ["--shmem-id", segment]);
  process.kill(Number(pid), "SIGKILL");
  await until(() => !server.isRunning, "the server is dead");
}

/** A standby that streams the server's log, and the URL of whichever of the two takes writes. */
export async function startStandby(t, server) {
  const standby = server.standby(t);
  standby.port = await freePort();
  appendFileSync(join(standby.folder, "data/postgresql.conf"), `primary_conninfo = '${server.url()}'\n`);
  await standby.start();
  const streams = "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'";
  await withSql(server.url(), (session) => until(() => session.value(streams), "the standby follows"));
  return { standby, store: `postgres://postgres@127.0.0.1:${server.port},127.0.0.1:${standby.port}/postgres?target_session_attrs=read-write` };
}
