// engines: sqlite
// builds: quick release
//
// backup, verify, restore, export and import, as an operator calls them beside a gateway that others publish to.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { chmod, copyFile, lstat, open, readdir, readFile, stat, symlink, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { program, runToEnd, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, readAll, streamInfo } from "../../support/http.mjs";
import { run, sqliteOk } from "../../support/process.mjs";

/** A command that must succeed and say nothing on its error output. */
async function succeed(...words) {
  const { code, stdout, stderr } = await runToEnd(words, 60);
  assert.deepEqual({ code, stderr }, { code: 0, stderr: "" }, words.join(" "));
  return stdout;
}

async function refused(words, status, message) {
  const { code, stderr } = await runToEnd(words, 60);
  assert.equal(code, status, stderr);
  assert.match(stderr, message);
}

/** Publishes one event after the other until the returned function is called; that gives the last one's number. */
function publishOn(gateway, stream) {
  let goesOn = true;
  const end = (async () => {
    let last = 0;
    while (goesOn) last = await publish(gateway, stream, { text: "x".repeat(500) });
    return last;
  })();
  return () => {
    goesOn = false;
    return end;
  };
}

test("a backup is whole although publishers never pause", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 100);
  const stopPublishing = publishOn(gateway, "s");
  const copy = join(gateway.dir, "copy.db");

  await succeed("backup", gateway.store, copy);

  assert.ok((await stopPublishing()) > 100);
  assert.match(await succeed("verify", copy), /is intact/);
  assert.equal(await sqliteOk(copy, "PRAGMA journal_mode"), "delete", "one file, without others beside it");
  assert.deepEqual(
    (await readdir(gateway.dir)).filter((name) => name.startsWith("copy")),
    ["copy.db"],
  );
});

test("a backup replaces no file unasked, and what fails leaves none", async (t) => {
  const gateway = await startGateway(t);
  const copy = join(gateway.dir, "copy.db");
  await writeFile(copy, "mine");

  await refused(["backup", gateway.store, copy], 1, /already exists/);
  assert.equal(await readFile(copy, "utf8"), "mine");
  await refused(["backup", gateway.store, gateway.path, "--replace"], 1, /is the store itself/);
  await refused(["backup", gateway.store, join(gateway.dir, "absent", "copy.db")], 1, /No such file or directory/);
  await refused(["backup", `${gateway.path}.absent`, `${copy}.2`], 1, /does not exist/);
  await refused(["backup", gateway.store], 2, /backup --help/);
  for (const word of ["-", "-f"]) await refused(["backup", gateway.store, word], 2, /is not an option/);
  await succeed("backup", gateway.store, `sqlite:${copy}`, "--replace");
  assert.match(await succeed("verify", copy), /is intact/);
  assert.ok(!existsSync(`${gateway.path}.absent`));
});

test("a backup never takes the place of a link or of what is no file", async (t) => {
  const gateway = await startGateway(t);
  const link = join(gateway.dir, "link");
  const pipe = join(gateway.dir, "pipe");
  await symlink("elsewhere", link);
  assert.equal((await run("mkfifo", [pipe])).code, 0);

  for (const special of [link, pipe]) await refused(["backup", gateway.store, special, "--replace"], 1, /is a link or a device/);
  await refused(["verify", pipe], 1, /is a pipe or a device/);
  const copy = join(gateway.dir, "copy.db");
  await succeed("backup", gateway.store, copy);
  await refused(["restore", pipe, copy], 1, /is a pipe or a device/);

  assert.ok((await lstat(link)).isSymbolicLink());
  assert.ok((await lstat(pipe)).isFIFO());
});

test("verify names what is missing, and leaves the file as it was", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 100);
  const copy = join(gateway.dir, "copy.db");
  await succeed("backup", gateway.store, copy);
  await sqliteOk(copy, "DELETE FROM streamld_event WHERE id & 0xffffffffff IN (7, 9); DROP TRIGGER streamld_publish_insert");
  const before = await readFile(copy);

  const { code, stdout } = await runToEnd(["verify", copy]);

  assert.equal(code, 1);
  assert.match(stdout, /stream 's': 2 events are missing, starting at sequence number 7/);
  assert.match(stdout, /the trigger streamld_publish_insert is missing/);
  assert.ok(before.equals(await readFile(copy)));
  assert.ok(!existsSync(`${copy}-wal`) && !existsSync(`${copy}-shm`));
});

test("verify reads a file that nobody may write", async (t) => {
  const gateway = await startGateway(t);
  await gateway.stop();
  await chmod(gateway.path, 0o400);

  assert.match(await succeed("verify", gateway.store), /is intact/);
});

test("a restore below a running gateway puts the events back and keeps the others beside them", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 5);
  const copy = join(gateway.dir, "copy.db");
  await succeed("backup", gateway.store, copy);
  await fill(gateway, "s", 5);
  const { epoch } = await streamInfo(gateway, "s");

  const said = await succeed("restore", gateway.store, copy);

  const [, kept] = /was saved as (.+?);/.exec(said);
  assert.match(await succeed("verify", kept), /10 events/);
  await publish(gateway, "s", { after: "restore" });
  const info = await streamInfo(gateway, "s");
  assert.equal(info.head, 6);
  assert.notEqual(info.epoch, epoch);
  const page = await call(gateway, "GET", at("s", `/events?after=10&epoch=${epoch}`));
  assert.equal(page.status, 409);
  assert.match(await succeed("verify", gateway.store), /is intact/);
});

test("a store that SQLite cannot open any more is restored, and kept aside", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 5);
  const copy = join(gateway.dir, "copy.db");
  await succeed("backup", gateway.store, copy);
  await gateway.stop();
  const file = await open(gateway.path, "r+");
  await file.write(Buffer.alloc(4096, 0xaa), 0, 4096, 0);
  await file.close();

  const said = await succeed("restore", gateway.store, copy);

  assert.match(said, /before-restore/);
  await gateway.start();
  assert.equal((await readAll(gateway, "s")).length, 5);
});

test("a damaged store behind a link is restored where it is", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 5);
  const copy = join(gateway.dir, "copy.db");
  const link = join(gateway.dir, "link.db");
  await succeed("backup", gateway.store, copy);
  await gateway.stop();
  await writeFile(gateway.path, "x".repeat(9000));
  await symlink(basename(gateway.path), link);

  await succeed("restore", link, copy);

  assert.ok((await lstat(link)).isSymbolicLink());
  assert.match(await succeed("verify", gateway.store), /5 events/);
});

test("each of several restores in one second keeps the store as it was", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 5);
  const copy = join(gateway.dir, "copy.db");
  await succeed("backup", gateway.store, copy);

  for (let round = 0; round < 4; ++round) await succeed("restore", gateway.store, copy);

  const kept = (await readdir(gateway.dir)).filter((name) => name.includes("before-restore"));
  assert.equal(kept.length, 4);
});

test("a backup that is protected from writing becomes a store that can be written", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 5);
  const copy = join(gateway.dir, "copy.db");
  await succeed("backup", gateway.store, copy);
  await chmod(copy, 0o400);
  await gateway.stop();

  await writeFile(gateway.path, ""); // As a full disk or a wrong `>` leaves it.
  await succeed("restore", gateway.store, copy);

  assert.equal((await stat(gateway.path)).mode & 0o600, 0o600);
  await gateway.start();
  assert.equal(await publish(gateway, "s", {}), 6);
});

test("a damaged backup is not restored", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 5);
  const copy = join(gateway.dir, "copy.db");
  await succeed("backup", gateway.store, copy);
  await sqliteOk(copy, "DELETE FROM streamld_event");

  await refused(["restore", gateway.store, copy], 1, /is damaged, so the store was not changed/);

  assert.equal((await readAll(gateway, "s")).length, 5);
  assert.deepEqual(
    (await readdir(gateway.dir)).filter((name) => /restor/.test(name)),
    [],
  );
});

test("an export goes through a pipe into a running gateway's store", async (t) => {
  const from = await startGateway(t);
  const to = await startGateway(t);
  await fill(from, "s", 5000);
  await fill(from, "trimmed", 1000, 900);
  const reader = call(to, "GET", at("s", "/events?after=0&wait=60"));

  const piped = await run("bash", ["-o", "pipefail", "-c", '"$0" export "$1" | "$0" import --keep-epochs "$2"', program, from.store, to.store]);

  assert.deepEqual(piped, { code: 0, stdout: "2 streams, 5100 events\n", stderr: "" });
  assert.ok((await reader).json.events.length > 0, "who waited there got them");
  for (const stream of ["s", "trimmed"]) {
    assert.deepEqual(await readAll(to, stream), await readAll(from, stream));
    assert.deepEqual(await streamInfo(to, stream), await streamInfo(from, stream));
  }
});

test("an export as people save it is imported, or the message says what it became", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 3);
  const text = await succeed("export", gateway.store);
  const importing = (name, input) => run(program, ["import", "--keep-epochs", join(gateway.dir, name)], { input });

  for (const [name, saved] of [
    ["mark", `\ufeff${text}`],
    ["crlf", text.replaceAll("\n", "\r\n")],
    ["end", text.trimEnd()],
  ]) {
    const { code, stderr } = await importing(name, saved);
    assert.equal(code, 0, `${name}: ${stderr}`);
    assert.equal(await succeed("export", join(gateway.dir, name)), text);
  }
  for (const [input, message] of [
    [gzipSync(text), /gunzip/],
    [Buffer.from(`\ufeff${text}`, "utf16le"), /UTF-16/],
    [await readFile(gateway.path), /streamld restore/],
    ["", /the input is empty/],
    ['{"id":1}\n', /line 1 is not the header of a streamld export/],
    [text.slice(0, -100), /was cut off after line/],
  ]) {
    const { code, stderr } = await importing("refused", input);
    assert.equal(code, 1);
    assert.match(stderr, message);
  }
});

test("an import of nothing makes no store", async (t) => {
  const gateway = await startGateway(t);
  const target = join(gateway.dir, "new.db");

  for (const input of ["", "a,b\n1,2\n"]) assert.equal((await run(program, ["import", target], { input })).code, 1);

  assert.ok(!existsSync(target));
});

test("a copied file is told to its readers by restore without a backup", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "s", 5);
  const { epoch } = await streamInfo(gateway, "s");
  await gateway.stop();
  const copy = join(gateway.dir, basename("copied.db"));
  await copyFile(gateway.path, copy);

  assert.match(await succeed("restore", copy), /1 stream got a new epoch/);

  assert.notEqual(await sqliteOk(copy, "SELECT epoch FROM streamld_stream"), epoch);
  assert.equal((await stat(copy)).isFile(), true);
});
