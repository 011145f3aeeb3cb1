// A Postgres server for one measurement, and the processor time that it uses.

import { readFileSync } from "node:fs";
import { PostgresServer } from "../support/postgres.mjs";

const ticksPerSecond = 100;

/** The time of a process and of its children that have ended. */
function ticksOf(pid) {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
}

function cpuSecondsOf(postmaster) {
  const children = readFileSync(`/proc/${postmaster}/task/${postmaster}/children`, "utf8").split(" ").filter(Boolean);
  try {
    return [postmaster, ...children].reduce((sum, pid) => sum + ticksOf(pid), 0) / ticksPerSecond;
  } catch (error) {
    if (error.code !== "ENOENT" && error.code !== "ESRCH") throw error;
    return cpuSecondsOf(postmaster); // A child has ended, and its time has moved to the postmaster.
  }
}

/** Calls `use(url, {cpuSeconds})` with a new server. Unless `settings` say otherwise, it has `fsync = off`. */
export async function withPostgres(use, settings = {}) {
  let discard;
  const owner = { after: (cleanup) => (discard = cleanup) };
  try {
    const server = await PostgresServer.create(owner, { settings: { fsync: "off", max_wal_size: "2GB", ...settings } });
    return await use(server.url(), { cpuSeconds: () => cpuSecondsOf(server.pid) });
  } finally {
    await discard?.();
  }
}
