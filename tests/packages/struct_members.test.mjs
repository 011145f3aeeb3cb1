// engines: sqlite
// builds: release
// load: long
//
// A structured binding must name every member of a struct, so the structs of the installed headers cannot gain or lose one.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { run } from "../support/process.mjs";

// Add a row for each new struct. Never change a row after a release: put the new member into a new type instead.
const memberCounts = {
  amend_request: 4,
  append_outcome: 4,
  append_request: 10,
  backup_options: 2,
  consumer_offset: 2,
  consumer_progress: 5,
  delete_request: 4,
  described_stream: 3,
  "engine::created": 2,
  engine_figures: 8,
  event_page: 5,
  event_view: 8,
  expiry_outcome: 3,
  export_options: 2,
  found_moments: 2,
  job_progress: 2,
  journal_entry: 7,
  journal_page: 7,
  journal_request: 7,
  journal_tail: 2,
  latest_offsets: 3,
  latest_request: 8,
  lease_request: 4,
  migrate_report: 2,
  move_report: 3,
  new_event: 4,
  open_options: 11,
  pattern_consumer: 3,
  position: 3,
  postgres_options: 6,
  published_content: 3,
  read_request: 9,
  recorded_publish: 3,
  replica_figures: 4,
  restore_options: 2,
  restore_report: 2,
  retention_rule: 11,
  retention_scope: 2,
  save_outcome: 2,
  schema_rule: 3,
  schema_rules: 3,
  schema_state: 3,
  start_point: 3,
  "store_observer::committed_append": 7,
  "store_observer::grown_stream": 5,
  store_options: 2,
  stream_bounds: 9,
  stream_event: 8,
  stream_info: 4,
  trim_outcome: 3,
  trim_request: 7,
  verify_options: 3,
  wrapped_content: 2,
};

const root = fileURLToPath(new URL("../..", import.meta.url));
const read = (name) => readFileSync(`${root}store/${name}`, "utf8");
const headers = read("package/install.cmake").match(/[\w/]+\.hpp/g);

/** The structs and classes that a header defines. The indentation shows how they are nested. */
function typesIn(header) {
  const definition = /^( *)(struct|class) (?:\[\[.*\]\] |alignas\(.*\) )*(\w+)\s[^;{]*\{/gm;
  let scope = [];
  return [...read(header).matchAll(definition)].map(([, indentation, keyword, name]) => {
    scope = [...scope.slice(0, indentation.length / 4), name];
    return { keyword, name: scope.join("::") };
  });
}

const namesOf = (keyword) => headers.flatMap(typesIn).flatMap((type) => (type.keyword === keyword ? [type.name] : []));

test("every installed struct has a recorded number of members", () => {
  assert.deepEqual(namesOf("struct").sort(), Object.keys(memberCounts).sort());
});

test("a program that unpacks every installed aggregate compiles", async () => {
  const members = (count) => Array.from({ length: count }, (_, n) => `member${n}`);
  const input = [
    ...headers.map((header) => `#include <store/${header}>`),
    "using namespace streamld::store;",
    ...Object.entries(memberCounts).map(([name, count]) => `void unpack(${name}& value) { auto& [${members(count)}] = value; }`),
    ...namesOf("class").map((name) => `static_assert(!std::is_aggregate_v<${name}>, "declare the aggregate ${name} as a struct");`),
  ].join("\n");

  const { code, stderr } = await run("c++", ["-std=c++20", "-fsyntax-only", "-I", root, "-x", "c++", "-"], { input, seconds: 200 });

  assert.equal(code, 0, stderr);
});
