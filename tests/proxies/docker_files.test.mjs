// engines: sqlite
// builds: release
// load: long
//
// What can be known of docker/ without Docker: every file that is named exists, every stage and volume too, and the rules that
// keep an open gateway from the world hold. ./dev deployments builds and runs the images.

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { parse } from "yaml";
import { runToEnd } from "../support/gateway.mjs";
import { docker } from "../support/proxies.mjs";
import { runOk } from "../support/run.mjs";
import { last, parseDockerfile } from "./support/dockerfile.mjs";

const project = join(docker, "..");
const stages = parseDockerfile(readFileSync(join(docker, "Dockerfile"), "utf8"));
const stageNames = stages.map(({ name }) => name);

describe("Dockerfile", () => {
  for (const [index, stage] of stages.entries()) {
    test(`stage ${stage.name} copies what exists, from stages before it`, () => {
      const before = stageNames.slice(0, index);

      assert.ok(
        ["debian:bookworm-slim", "docker.io/mambaorg/micromamba:2", "scratch"].includes(stage.from) || before.includes(stage.from),
        stage.from,
      );
      for (const { stage: from, sources } of stage.steps.filter(({ word }) => word === "COPY")) {
        if (from) assert.ok(before.includes(from), `the stage ${from}`);
        else for (const source of sources) assert.ok(existsSync(join(project, source)), source);
      }
    });
  }

  // One beside the Dockerfile is read by BuildKit alone.
  test("every builder is told what to leave out", () => {
    const left = readFileSync(join(project, ".dockerignore"), "utf8").split("\n");

    for (const made of [".git", "build", "data", "**/node_modules"]) assert.ok(left.includes(made), made);
  });

  test("what runs in the end does not run as root", () => {
    for (const stage of stages.filter((one) => last(one, "CMD"))) assert.notEqual(last(stage, "USER")?.rest ?? "root", "root", stage.name);
  });

  test("the image of a release has the settings of the gateway stage", async (t) => {
    const directory = await mkdtemp(join(tmpdir(), "streamld-image-"));
    t.after(() => rm(directory, { recursive: true }));
    const image = join(directory, "image.tar");
    await runOk(join(project, "gateway/package/release/make_image.py"), directory, "arm64", "1.2.3", image);
    const read = async (name) => JSON.parse(await runOk("tar", "-xOf", image, name));
    const [manifest] = await read("manifest.json");
    const { architecture, config } = await read(manifest.Config);

    const step = (word) => last(stages.at(-1), word);
    const nanoseconds = (option) => Number(new RegExp(`--${option}=(\\d+)s`).exec(step("HEALTHCHECK").rest)[1]) * 1e9;
    assert.deepEqual([architecture, manifest.RepoTags], ["arm64", ["docker.io/library/streamld:1.2.3"]]);
    assert.deepEqual(config, {
      User: step("USER").rest,
      Env: [step("ENV").rest],
      WorkingDir: step("WORKDIR").rest,
      Volumes: { [step("VOLUME").rest]: {} },
      ExposedPorts: { [`${step("EXPOSE").rest}/tcp`]: {} },
      Healthcheck: {
        Test: ["CMD", ...step("HEALTHCHECK").command],
        Interval: nanoseconds("interval"),
        Timeout: nanoseconds("timeout"),
        StartPeriod: nanoseconds("start-period"),
      },
      Entrypoint: step("ENTRYPOINT").command,
      Cmd: step("CMD").command,
    });
  });

  test("docker build without a target makes the gateway", () => {
    assert.equal(stageNames.at(-1), "gateway");
  });
});

// ---------------------------------------------------------------- compose files

/** ${NAME:-default} as Compose fills it in where nothing is set. */
const filled = (value) => value.replace(/\$\{\w+:-([^}]*)\}/g, "$1");

/** Several files laid over one another, as `docker compose -f one -f other` does. */
function readCompose(names) {
  const merged = { services: {}, volumes: {} };
  for (const { services, volumes } of names.map((name) => parse(readFileSync(join(docker, name), "utf8")))) {
    Object.assign(merged.volumes, volumes);
    for (const [name, service] of Object.entries(services)) {
      const below = merged.services[name] ?? {};
      merged.services[name] = { ...below, ...service, depends_on: { ...below.depends_on, ...service.depends_on } };
    }
  }
  return merged;
}

for (const names of [["compose.yml"], ["compose.yml", "compose.postgres.yml"]]) {
  describe(names.join(" with "), () => {
    const { services, volumes } = readCompose(names);

    test("names files, stages, volumes and services that exist", () => {
      for (const [service, { build, volumes: mounts = [], depends_on: others }] of Object.entries(services)) {
        if (build) {
          assert.equal(join(docker, build.context), project);
          assert.ok(existsSync(join(docker, build.context, build.dockerfile)), service);
          assert.ok(stageNames.includes(filled(build.target)), `${service}: ${build.target}`);
        }
        for (const mount of mounts) assert.ok(mount.split(":")[0] in volumes, `${service}: ${mount}`);
        for (const other of Object.keys(others)) assert.ok(other in services, `${service}: ${other}`);
      }
    });

    test("only the proxy can be reached from outside, and from this machine alone", () => {
      const open = Object.keys(services).filter((service) => services[service].ports);

      assert.deepEqual(open, ["proxy"]);
      for (const port of services.proxy.ports) assert.match(port, /^127\.0\.0\.1:/);
    });

    test("the gateway takes its settings, and may take its time to end", async () => {
      const words = filled(services.gateway.command).trim().split(/\s+/);

      const { code, stdout, stderr } = await runToEnd(["check", ...words.slice(1)]);

      assert.equal(words[0], "serve");
      assert.notEqual(code, 2, stderr); // 1: the store is in another container.
      assert.match(stdout, /^listen = 0\.0\.0\.0:8080$/m);
      const drain_ms = Number(/^drain = (\d+)ms$/m.exec(stdout)[1]);
      assert.ok(Number.parseInt(services.gateway.stop_grace_period, 10) * 1000 > drain_ms);
    });
  });
}
