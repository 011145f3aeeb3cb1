// engines: sqlite
// builds: release
// tools: git
// load: long
//
// The store as a C++ library of another project, which says nothing of C++23 or of our folders: the example is built with
// what the README of the store prints.

import assert from "node:assert/strict";
import { copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, before, describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { program } from "../support/gateway.mjs";
import { runOk } from "../support/run.mjs";
import { needsCommand } from "../support/tools.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));
const cmake = process.env.STREAMLD_TEST_CMAKE ?? "cmake";

describe("another project", () => {
  let folder;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "streamld-library-"));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  /** A project with the example in it, configured. Returns its build folder. */
  async function configure(name, lines, ...options) {
    const project = join(folder, name);
    await mkdir(project);
    await copyFile(join(root, "tests/examples/outbox.cpp"), join(project, "outbox.cpp"));
    const head = ["cmake_minimum_required(VERSION 4.4)", "project(shop CXX)"];
    await writeFile(join(project, "CMakeLists.txt"), [...head, ...lines, ""].join("\n"));
    await runOk(cmake, "-G", "Ninja", "-S", project, "-B", join(project, "build"), ...options);
    return join(project, "build");
  }

  it("finds an installed store, and its program runs", async () => {
    const prefix = join(folder, "installed");
    await runOk(cmake, "--install", dirname(program), "--component", "library", "--prefix", prefix);

    const lines = ["find_package(streamld 0.1 REQUIRED)", "add_executable(shop outbox.cpp)", "target_link_libraries(shop PRIVATE streamld::store)"];
    const build = await configure("installed-shop", lines, `-DCMAKE_PREFIX_PATH=${prefix}`);
    await runOk(cmake, "--build", build);

    assert.match(await runOk("env", "-C", build, "./shop"), /^one order, one event$/m);
    assert.match(await readFile(join(build, "build.ninja"), "utf8"), /libsqlite3\.so/, "the SQLite that its other parts use");
  });

  // To build the store again would take minutes, so the example is compiled only.
  it("takes the sources from a git URL", { skip: needsCommand("git", "-C", root, "rev-parse", "HEAD") }, async () => {
    const lines = [
      "include(FetchContent)",
      `FetchContent_Declare(streamld GIT_REPOSITORY "file://${root}" GIT_TAG HEAD)`,
      "FetchContent_MakeAvailable(streamld)",
      "add_library(shop OBJECT outbox.cpp)",
      "target_link_libraries(shop PRIVATE streamld::store)",
    ];
    const build = await configure("fetched-shop", lines);

    await runOk(cmake, "--build", build, "--target", "shop");
  });
});
