// engines: sqlite
// builds: release
//
// A program that was written against the TypeScript types of an earlier commit still compiles.

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import { samplePath, typedReleases } from "../support/releases.mjs";

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const now = path("../../web/client/dist/");
const modules = ["index", "store", "collection", "react", "chart/index"];
const options = { strict: true, noEmit: true, skipLibCheck: true, types: [], target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.NodeNext };

/** `texts` replaces the contents of files. */
function compile(roots, texts = {}) {
  const host = ts.createCompilerHost(options);
  const { readFile } = host;
  return ts.createProgram(roots, options, Object.assign(host, { readFile: (name) => texts[name] ?? readFile(name) }));
}

/** A program can both construct and consume a type, so each must be assignable in both directions. */
function assignments(commit) {
  const before = samplePath(commit, "client-types/");
  const entries = modules.filter((entry) => existsSync(`${before}${entry}.d.ts`));
  const program = compile(entries.map((entry) => `${before}${entry}.d.ts`));
  const checker = program.getTypeChecker();
  return entries.flatMap((entry) => {
    const exports = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(`${before}${entry}.d.ts`)));
    const [old, current] = [before, now].map((directory) => `import("${directory}${entry}.js")`);
    return exports.flatMap((exported) => {
      const { name } = exported;
      const label = `${name} of ${commit}`;
      const { flags, declarations } = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      if (flags & ts.SymbolFlags.Value) return [[label, `typeof ${current}.${name}`, `typeof ${old}.${name}`]];
      const required = declarations[0].typeParameters?.filter((parameter) => !parameter.default) ?? [];
      const type = required.length > 0 ? `${name}<${required.map(() => "{ id: string }")}>` : name;
      return [
        [label, `${current}.${type}`, `${old}.${type}`],
        [label, `${old}.${type}`, `${current}.${type}`],
      ];
    });
  });
}

const checks = typedReleases.flatMap(assignments);

function incompatibleNames(changedFiles = {}) {
  const root = path("compatibility_check.ts");
  const source = checks.map(([, from, to], line) => `export const check${line} = (value: ${from}): ${to} => value;`).join("\n");
  const program = compile([root], { ...changedFiles, [root]: source });
  const errors = program.getSemanticDiagnostics(program.getSourceFile(root));
  return errors.map(({ file, start }) => checks[file.getLineAndCharacterOfPosition(start).line][0]);
}

test("every export is compatible", () => {
  assert.ok(checks.length > 100 * typedReleases.length, `${checks.length} checks`);
  assert.deepEqual(incompatibleNames(), []);
});

test("a widened option and a field that becomes optional are detected", () => {
  const types = readFileSync(`${now}types.d.ts`, "utf8")
    .replace("readonly head: number;", "readonly head?: number;")
    .replace("readonly keyPrefix?: string;", "readonly keyPrefix?: string | string[];");

  const names = incompatibleNames({ [`${now}types.d.ts`]: types });

  for (const commit of typedReleases) assert.ok(names.includes(`Gap of ${commit}`) && names.includes(`SubscribeOptions of ${commit}`), `${names}`);
});
