// engines: sqlite
// builds: release
//
// Follows web/client/README.md and the client's reference as a new user would: builds the package from a fresh copy of the
// sources, installs it in an empty directory, and runs each example there. An example must print the text that follows it.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cp, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { after, before, describe, it } from "node:test";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { sharedGateway } from "../support/gateway.mjs";

const run = promisify(execFile);
const web = join(import.meta.dirname, "../../web");
const package_ = join(web, "client");
const readme = await readFile(join(package_, "README.md"), "utf8");
const pages = ["client", "client-subscriptions", "client-views"];
const reference = (await Promise.all(pages.map((name) => readFile(join(web, `../docs/reference/${name}.md`), "utf8")))).join("");
const examples = [...(readme + reference).matchAll(/```js\n(.*?)```[^`]*```text\n(.*?)```/gs)];

/** The project's compiler emits the declarations, and applications also read them with TypeScript 5. */
const compilers = [web, join(web, "../tests")].map((path) => join(path, "node_modules/typescript/bin/tsc"));

async function assertCompiles(cwd, ...args) {
  for (const compiler of compilers)
    await run(process.execPath, [compiler, ...args], { cwd }).catch((error) => assert.fail(`${error.message}${error.stdout}`));
}

describe("the README and the reference of the client", () => {
  const gateway = sharedGateway();
  let folder;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "streamld-client-"));
    // As a clone has it: nothing is installed or built there.
    const isSource = (path) => !["node_modules", "dist"].includes(basename(path));
    await cp(web, join(folder, "web"), { recursive: true, filter: isSource });
    await cp(join(web, "../CHANGELOG.md"), join(folder, "CHANGELOG.md"));
    await writeFile(join(folder, "package.json"), '{ "private": true, "type": "module" }');
    const commands = "npm pack ./web/client; npm install --offline ./streamld-client-*.tgz";
    await run("bash", ["-ec", commands], { cwd: folder, env: { ...process.env, npm_config_audit: "false", npm_config_fund: "false" } });
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it("has examples", () => assert.equal(examples.length, 7));

  it("mentions every function, option and field of the API", async () => {
    const words = new Set(reference.match(/`[^`\n]+`/g).flatMap((code) => code.split(/\W+/)));
    for (const name of ["types", "client", "errors", "store", "collection", "react"]) {
      const declarations = await readFile(join(folder, `node_modules/@streamld/client/dist/${name}.d.ts`), "utf8");
      const names = [...declarations.matchAll(/^(?: {4}(?:readonly )?|export declare function )(\w+)[?:(<]/gm)].map((match) => match[1]);

      assert.ok(names.length > 0, name);
      assert.deepEqual(
        names.filter((word) => word !== "constructor" && !words.has(word)),
        [],
      );
    }
  });

  it("says how large the client is", async () => {
    const [, kilobytes] = /(\d+) KB compressed/.exec(readme);
    const compressed = gzipSync(await readFile(join(package_, "dist/index.js")));

    // The size varies with the release of Node, so either neighboring number of kilobytes is correct.
    assert.ok(Math.abs(compressed.length / 1000 - Number(kilobytes)) < 1, `the client has ${compressed.length} bytes`);
  });

  it("has its types checked by TypeScript 5 too", async () => {
    assert.match((await run(process.execPath, [compilers[1], "--version"])).stdout, /^Version 5\./);
  });

  it("has types that a strict compiler takes, in modules of both kinds", async () => {
    const [, code] = examples[0];
    const status = 'export const status: import("@streamld/client").ConnectionStatus = client.status;\n';
    await writeFile(join(folder, "typed.ts"), code + status);
    await writeFile(join(folder, "typed.cts"), `import { createClient } from "@streamld/client";\nconst client = createClient();\n${status}`);
    await cp(new URL("support/typed.ts", import.meta.url), join(folder, "all.ts"));
    await cp(new URL("support/typed.ts", import.meta.url), join(folder, "all.cts"));
    const options = ["--noEmit", "--strict", "--skipDefaultLibCheck", "--module", "nodenext", "--target", "es2022", "--lib", "es2022,dom"];

    await assertCompiles(folder, ...options, "typed.ts", "typed.cts", "all.ts", "all.cts");
  });

  it("has a chart element that a server can import, and that a bundler keeps", async () => {
    await writeFile(join(folder, "chart.js"), 'import "@streamld/client/chart";');

    await run(process.execPath, ["chart.js"], { cwd: folder });
    const { stdout } = await run(join(web, "node_modules/.bin/esbuild"), ["--bundle", "--format=esm", "chart.js"], { cwd: folder });

    for (const text of ["customElements.define", "Leon Sorokin"]) assert.ok(stdout.includes(text), text);
  });

  it("has types for the chart element, also in JSX", async () => {
    const code = `import "@streamld/client/chart";
      document.createElement("streamld-chart").token = async () => "a";
      export const good = <p><streamld-chart stream="s" className="wide" token={() => "a"} /></p>;
      // @ts-expect-error: not a string
      export const bad = <streamld-chart stream={1} />;`;
    const app = join(folder, "app");
    await mkdir(join(app, "node_modules"), { recursive: true });
    await symlink(join(web, "node_modules/@types"), join(app, "node_modules/@types"));
    await writeFile(join(app, "chart.tsx"), code);
    const options = ["--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "--jsx", "react-jsx"];

    await assertCompiles(app, ...options, "chart.tsx");
  });

  it("has a collection whose types TanStack DB takes", async () => {
    const [, code] = /```ts\n(.*?)```/s.exec(reference);
    await symlink(join(import.meta.dirname, "../node_modules/@tanstack"), join(folder, "node_modules/@tanstack"));
    await writeFile(join(folder, "todos.ts"), `${code}todos.get(1)?.text.trim();\n// @ts-expect-error: no text\ntodos.insert({ id: 1 });\n`);
    const options = ["--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "--target", "es2022"];

    await assertCompiles(folder, ...options, "todos.ts");
  });

  /** The first example, on a stream of its own. */
  const exampleOn = (stream) => examples[0][1].replaceAll("http://127.0.0.1:8080", gateway.base).replaceAll('"orders"', `"${stream}"`);

  it("works by require(), too", async () => {
    const [load, ...job] = exampleOn("required").split("\n");
    const required = load.replace("import", "const").replace(/from (.*);/, "= require($1);");
    const file = join(folder, "required.cjs");
    await writeFile(file, `${required}\n(async () => {${job.join("\n")}})();`);

    assert.equal((await run(process.execPath, [file], { timeout: 60_000 })).stdout, examples[0][2]);
  });

  it("works in what a bundler makes of it", async () => {
    await writeFile(join(folder, "page.js"), exampleOn("bundled"));
    const bundle = join(folder, "page.bundle.mjs");
    await run(join(web, "node_modules/.bin/esbuild"), ["page.js", "--bundle", "--format=esm", `--outfile=${bundle}`], { cwd: folder });

    assert.equal((await run(process.execPath, [bundle], { timeout: 60_000 })).stdout, examples[0][2]);
  });

  for (const [number, [, code, output]] of examples.entries()) {
    it(`example ${number + 1} prints what it says`, async () => {
      const file = join(folder, `example-${number}.js`);
      await writeFile(file, code.replaceAll("http://127.0.0.1:8080", gateway.base));

      const { stdout, stderr } = await run(process.execPath, [file], { timeout: 60_000 });

      assert.equal(stderr, "");
      assert.equal(stdout, output);
    });
  }
});
