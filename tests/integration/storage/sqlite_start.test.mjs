// engines: sqlite
// builds: broad asan
//
// What a gateway says at its start about a file that it cannot serve well.

import assert from "node:assert/strict";
import { chmod, copyFile, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { program, startGateway } from "../../support/gateway.mjs";
import { call, publish } from "../../support/http.mjs";
import { run, sqliteOk } from "../../support/process.mjs";
import { needsCommand, needsMount } from "../../support/tools.mjs";

const nobody = ["--reuid=65534", "--regid=65534", "--clear-groups"];
const no_watches = "echo 0 > /proc/sys/user/max_inotify_instances;";

describe("the start on a SQLite file", () => {
  test("a file that cannot be written ends it with a reason", { skip: needsCommand("setpriv", ...nobody, "true") }, async (t) => {
    const dir = await mkdtemp(join(tmpdir(), "streamld-it-"));
    t.after(() => rm(dir, { recursive: true }));
    const [file, copy] = [join(dir, "events.db"), join(dir, "streamld")];
    await sqliteOk(file, "PRAGMA journal_mode = WAL; CREATE TABLE theirs (x);");
    await copyFile(program, copy);
    await Promise.all([chmod(dir, 0o777), chmod(file, 0o444), chmod(copy, 0o755)]);

    const end = await run("setpriv", [...nobody, copy, "serve", "--listen", "127.0.0.1:0", "--store", `sqlite:${file}`]);

    assert.notEqual(end.code, 0);
    assert.match(end.stdout + end.stderr, /events\.db cannot be written by nobody, .* belongs to root/);
  });

  test("a -wal or -shm of another user is named, also through a link", { skip: needsCommand("setpriv", ...nobody, "true") }, async (t) => {
    const killed = await startGateway(t);
    await publish(killed, "s", 1);
    await killed.kill9();
    const [link, copy] = [join(killed.dir, "link.db"), join(killed.dir, "streamld")];
    await Promise.all([copyFile(program, copy), symlink(killed.path, link)]);
    await Promise.all([chmod(killed.dir, 0o777), chmod(killed.path, 0o666), chmod(copy, 0o755)]);

    for (const [store, forbidden] of [
      [killed.path, ["-wal"]],
      [killed.path, ["-shm"]],
      [link, ["-wal", "-shm"]],
    ]) {
      for (const suffix of ["-wal", "-shm"]) await chmod(killed.path + suffix, forbidden.includes(suffix) ? 0o644 : 0o666);

      const end = await run("setpriv", [...nobody, copy, "serve", "--listen", "127.0.0.1:0", "--store", `sqlite:${store}`]);

      const named = (end.stdout + end.stderr).match(/(?<=events\.db)-\w+(?= cannot be written by nobody)/g);
      assert.notEqual(end.code, 0);
      assert.deepEqual(named, forbidden);
    }
  });

  const readOnly = "mount --bind -o ro data data";
  const asService = "export INVOCATION_ID=1";
  for (const [cause, setUp, store, message] of [
    ["a volume of root", "cd data", "app.db", /chown 65534 \/\S+\/data /],
    ["a read-only volume", readOnly, "data/app.db", /\/data is on a read-only mount; .* writable volume/],
    ["a service's read-only mount", `touch data/app.db; ${readOnly}; ${asService}`, "data/app.db", /ReadWritePaths=\/\S+\/data /],
    ["a hidden home directory", `chmod 0 data; ${asService}`, "data/shop/app.db", /data\/shop cannot be entered .*ProtectHome/],
  ])
    test(`${cause} is named, with its remedy`, { skip: needsMount() }, async (t) => {
      const dir = await mkdtemp(join(tmpdir(), "streamld-it-"));
      t.after(() => rm(dir, { recursive: true }));
      await Promise.all([copyFile(program, join(dir, "streamld")), chmod(dir, 0o755)]);
      const script = `unset INVOCATION_ID; cd "$0"; mkdir -m 755 data; ${setUp}; exec setpriv "$@"`;
      const serve = [join(dir, "streamld"), "serve", "--listen", "127.0.0.1:0", "--store", `sqlite:${store}`];

      const end = await run("unshare", ["--mount", "sh", "-ec", script, dir, ...nobody, ...serve]);

      assert.notEqual(end.code, 0);
      assert.match(end.stderr, message);
    });

  test("without watches it says that it polls", { skip: needsCommand("unshare", "-Ur", "bash", "-c", no_watches) }, async (t) => {
    const gateway = await startGateway(t, { before: ["unshare", "-Ur"], shell: no_watches });

    const ready = await call(gateway, "GET", "/readyz");
    const metrics = await call(gateway, "GET", "/metrics");

    assert.equal(ready.json.wakes, "polling");
    assert.match(metrics.text, /store_wakes_by_polling 1/);
  });
});
