// engines: sqlite
// builds: release
//
// The suite can fail: its disk forgets what it may forget, its points kill, and its audit finds a loss.

import assert from "node:assert/strict";
import { copyFileSync, renameSync, statSync } from "node:fs";
import { describe, test } from "node:test";
import { call } from "../support/http.mjs";
import { sqliteOk } from "../support/process.mjs";
import { Author } from "./support/author.mjs";
import { Disk } from "./support/disk.mjs";
import { withMachine } from "./support/machine.mjs";
import { absent, close, publish, remove, saveOffset, trim } from "./support/steps.mjs";
import { Subscriber } from "./support/subscriber.mjs";

describe("a power cut", () => {
  const write = (offset, text) => ({ call: "write", offset, bytes: Buffer.from(text) });
  const safe = (text) => [write(0, text), { call: "sync" }, { call: "sync", target: "folder" }];

  function leftOf(calls, fates = []) {
    const disk = new Disk();
    for (const each of calls) disk.follow({ target: "log", ...each });
    disk.cutPower((name) => name === "log" && fates.shift());
    return disk.read("log")?.toString();
  }

  test("takes what was written behind the sync", () => assert.equal(leftOf([...safe("old"), write(1, "newer")]), "old"));

  test("tears a write at the borders of sectors", () => {
    assert.equal(leftOf([...safe("o".repeat(512)), write(510, "n".repeat(516))], [true, false, true]), `${"o".repeat(510)}nn${"\0".repeat(512)}nn`);
  });

  test("takes a file whose folder was not synced", () => assert.equal(leftOf([write(0, "new"), { call: "sync" }]), undefined));

  test("may undo a removal or a truncation", () => {
    assert.equal(leftOf([...safe("old"), { call: "remove" }]), "old");
    assert.equal(leftOf([...safe("old"), { call: "truncate", offset: 1 }]), "old");
    assert.equal(leftOf([...safe("old"), { call: "truncate", offset: 1 }], [true]), "o");
  });

  test("may undo any rename, or keep it without the file's contents", () => {
    const replace = (text) => [{ call: "create", target: "draft" }, { ...write(0, text), target: "draft" }, { call: "rename" }];
    const calls = [...safe("old"), ...replace("first"), ...replace("second")];
    assert.equal(leftOf(calls), "old");
    assert.equal(leftOf(calls, [true, false, true]), "first");
    assert.equal(leftOf(calls, [false, true, true]), "second");
    assert.equal(leftOf(calls, [true, true, false]), "");
  });

  test("brings back an earlier restore marker with its birth time", () =>
    withMachine("birth time", async (machine) => {
      const birthTime = () => statSync(`${machine.path}-seen`, { bigint: true }).birthtimeNs;
      let first;
      await machine.live({ point: "after rename marker 2" }, async (gateway) => {
        first = birthTime();
        await new Author("s").take(gateway, publish());
        gateway.signal("SIGTERM");
      });

      machine.cutPower(() => false);

      assert.equal(birthTime(), first);
    }));
});

describe("a point", () => {
  for (const [moment, sizes] of Object.entries({ before: [], within: [2048], after: [4096] })) {
    test(`kills ${moment} a write`, () =>
      withMachine(moment, async (machine) => {
        const { calls, diedAtPoint } = await machine.live({ point: `${moment} write database 1` }, () => assert.fail("it lives"));

        const written = calls.filter((each) => each.call === "write" && each.target === "database").map(({ bytes }) => bytes.length);
        assert.deepEqual([diedAtPoint, written], [true, sizes]);
        machine.assertDiskIsTrue();
      }));
  }

  test("kills within an answer", () =>
    withMachine("a send", async (machine) => {
      const isCut = (gateway) => assert.rejects(call(gateway, "GET", "/streams"), { code: "ECONNRESET" });
      assert.ok((await machine.live({ point: "within send client 1" }, isCut)).diedAtPoint);
    }));
});

describe("the audit", () => {
  test("finds each kind of step lost where the disk ignores syncs", () =>
    withMachine("no syncs", async (machine) => {
      const steps = Object.entries({ publish: publish(), saveOffset, trim, close, remove }).map(([name, step]) => [new Author(name), step]);
      await machine.live({}, async (gateway) => {
        for (const [author] of steps) await author.take(gateway, publish());
        await gateway.stop();
      });
      const follow = machine.disk.follow.bind(machine.disk);
      machine.disk.follow = (each) => each.call === "sync" || follow(each);
      await machine.live({}, async (gateway) => {
        for (const [author, step] of steps) await author.audit(gateway).then(() => author.take(gateway, step));
        await gateway.kill9();
      });

      machine.cutPower(() => false);

      const gateway = await machine.start();
      for (const [author] of steps) await assert.rejects(author.audit(gateway), /acknowledged .*, stored /);
    }));

  test("finds a renewal of the epochs", async () => {
    const copyMarker = async (machine) => {
      const author = new Author("s");
      await machine.live({}, (gateway) => author.take(gateway, publish()).then(() => gateway.stop()));
      renameSync(`${machine.path}-seen`, `${machine.path}-seen.old`);
      copyFileSync(`${machine.path}-seen.old`, `${machine.path}-seen`);
      await assert.rejects(author.audit(await machine.start()), /a crash changes no epoch/);
    };

    await assert.rejects(withMachine("a copied marker", copyMarker), /a crash is not a restore/);
  });

  test("finds an event that is stored twice, where its idempotency key was lost", () =>
    withMachine("no keys", async (machine) => {
      const [gateway, author] = [await machine.start(), new Author("s")];
      const step = publish()(absent(0), "s");
      await author.take(gateway, () => step);
      await sqliteOk(machine.path, "DELETE FROM streamld_idempotency;");

      await assert.rejects(
        author.take(gateway, () => step),
        /exactly once/,
      );
    }));

  test("finds an event lost that a subscriber saw", () =>
    withMachine("seen", async (machine) => {
      const [gateway, author, subscriber] = [await machine.start(), new Author("s"), new Subscriber("SSE", "s", { after: 0 })];
      await author.take(gateway, publish());
      await subscriber.catchUp(gateway, author.state);

      assert.throws(() => subscriber.assertSawNoMoreThan(absent(0)), /saw an event that is lost/);
    }));
});
