// PgBouncer in transaction mode before a Postgres server, for one test.

import { spawn } from "node:child_process";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "./port.mjs";
import { endsWithUs, serverFolder, serverUser, withParts, withSql } from "./postgres.mjs";
import { until } from "./wait.mjs";

/** Debian's is where PATH does not look. */
export const pgbouncer = ["/usr/sbin/pgbouncer", "/usr/local/bin/pgbouncer"].find(existsSync) ?? "pgbouncer";

/** Starts one before the server of that URL, with so many sessions there; resolves to the same URL by way of it. */
export async function startPgBouncer(t, url, sessions = 20) {
  const { hostname, port } = new URL(url);
  const user = serverUser();
  const folder = serverFolder(user);
  const settings = join(folder, "pgbouncer.ini");
  let log = "";
  for (let attempt = 1; ; attempt += 1) {
    const own = await freePort();
    // auth_type any needs a fixed user for the server's side.
    writeFileSync(
      settings,
      `[databases]\n* = host=${hostname} port=${port} user=postgres\n[pgbouncer]\n` +
        `listen_addr = 127.0.0.1\nlisten_port = ${own}\nunix_socket_dir =\nauth_type = any\npool_mode = transaction\n` +
        `max_client_conn = 200\ndefault_pool_size = ${sessions}\n`,
    );
    const child = endsWithUs(spawn(pgbouncer, [settings], { ...user, cwd: folder, stdio: ["ignore", "pipe", "pipe"] }));
    child.stdout.on("data", (bytes) => (log += bytes));
    child.stderr.on("data", (bytes) => (log += bytes));
    let hasEnded = false;
    child.once("exit", () => (hasEnded = true));
    const through = withParts(url, { port: own });
    const isUp = await until(async () => hasEnded || withSql(through, () => "up").catch(() => false), `PgBouncer: ${log}`);
    if (isUp === "up") {
      t.after(() => {
        child.kill("SIGINT");
        rmSync(folder, { recursive: true, force: true });
      });
      return through;
    }
    if (attempt === 5) throw new Error(`PgBouncer ended: ${log}`);
  }
}
