// Does what `docker build` and `docker run` would do with docker/Dockerfile, without Docker: each stage in a folder of its own
// that begins as a bare Debian (debootstrap), its commands under chroot. Then the images are run as compose.yml would: as
// process 1, as their own user, read-only but for their volumes. As root, by hand, since it takes minutes:
//
//     apt-get install --yes debootstrap iproute2
//     node tests/proxies/rehearse.mjs [--run] [stage...]
//
// Without names it is every stage but "test", which takes longest. --run: only runs what was built before.
//
// STREAMLD_REHEARSAL names the folder that it works in (build/rehearsal). Debian's packages come from where this machine has
// them from.

import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { chownSync, closeSync, cpSync, existsSync, mkdirSync, openSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { argv, env } from "node:process";
import { fileURLToPath } from "node:url";
import { parse } from "yaml";
import { until, within } from "../support/wait.mjs";
import { last, parseDockerfile } from "./support/dockerfile.mjs";

const project = fileURLToPath(new URL("../..", import.meta.url));
const folder = resolve(env.STREAMLD_REHEARSAL ?? join(project, "build/rehearsal"));
const stages = parseDockerfile(readFileSync(join(project, "docker/Dockerfile"), "utf8"));
const debian = "debian:bookworm-slim";

const say = (text) => console.log(`\n== ${text}`);
const run = (command, ...args) => execFileSync(command, args, { stdio: ["ignore", "inherit", "inherit"] });
const rootOf = (name) => join(folder, name.replace(/\W/g, "_"));

// ---------------------------------------------------------------- docker build

function makeDebian() {
  if (existsSync(rootOf(debian))) return;
  say("a bare Debian");
  const unfinished = `${rootOf(debian)}.unfinished`;
  rmSync(unfinished, { recursive: true, force: true });
  run("debootstrap", "--variant=minbase", "bookworm", unfinished);
  renameSync(unfinished, rootOf(debian));
}

const certificates = "/etc/ssl/certificates-of-this-machine.crt";

/** What a container gets from the machine, too: its name servers; here also where packages come from, and whom it trusts. */
function lendSettings(root) {
  cpSync("/etc/ssl/certs/ca-certificates.crt", join(root, certificates));
  cpSync("/etc/resolv.conf", join(root, "etc/resolv.conf"), { dereference: true });
  for (const part of ["apt/apt.conf.d", "apt/sources.list.d/debian.sources"]) {
    if (existsSync(join("/etc", part))) cpSync(join("/etc", part), join(root, "etc", part), { recursive: true });
  }
  if (existsSync(join(root, "etc/apt/sources.list.d/debian.sources"))) rmSync(join(root, "etc/apt/sources.list"), { force: true });
}

/** `sh -c` with the folders of the kernel in their place; they are gone with the command. */
function inside(root, { command, cwd = "/", user = "0:0", values = {}, setUp = "", before = "", namespaces = ["--mount", "--pid"] }) {
  const [uid, gid] = user.split(":");
  const script = `
    set -e
    mkdir -p '${root}/dev' '${root}/proc'
    mount --bind '${root}' '${root}'
    mount --rbind /dev '${root}/dev'
    mount -t proc proc '${root}/proc'
    ${setUp}
    exec ${before} unshare --root='${root}' --wd='${cwd}' --setuid=${uid} --setgid=${gid} "$@"`;
  const variables = Object.entries({ PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", HOME: "/", ...values });
  return [
    "env",
    [...variables.map((pair) => pair.join("=")), "unshare", ...namespaces, "--fork", "--kill-child", "sh", "-c", script, "sh", ...command],
  ];
}

/** The compiler's cache of this machine, if it has one, saves most of the time; what is built is the same. */
function compilerCache(root) {
  const { status, stdout } = spawnSync("ccache", ["--get-config", "cache_dir"], { encoding: "utf8" });
  if (status !== 0) return { values: {}, setUp: "" };
  const place = "/var/cache/ccache";
  mkdirSync(join(root, place), { recursive: true });
  return {
    values: { CCACHE_DIR: place, CCACHE_BASEDIR: "/src", CCACHE_NOHASHDIR: "1" },
    setUp: `mkdir -p '${stdout.trim()}' && mount --bind '${stdout.trim()}' '${root}${place}'`,
  };
}

const userOf = (root, name) => {
  if (name.includes(":")) return name;
  const [, , uid, gid] = readFileSync(join(root, "etc/passwd"), "utf8")
    .split("\n")
    .find((line) => line.startsWith(`${name}:`))
    .split(":");
  return `${uid}:${gid}`;
};

/** What git has, or would have: .dockerignore leaves out the same. */
function copyFromProject(source, target) {
  const files = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard", source], { cwd: project });
  const isFolder = statSync(join(project, source)).isDirectory();
  for (const file of files.toString().split("\0").filter(Boolean)) {
    if (!existsSync(join(project, file))) continue; // Removed, but not committed yet.
    cpSync(join(project, file), isFolder ? join(target, file.slice(source === "." ? 0 : source.length)) : join(target, basename(file)));
  }
}

function copy(step, root, cwd) {
  const target = join(root, resolve(cwd, step.target));
  mkdirSync(target, { recursive: true });
  for (const source of step.sources) {
    if (step.stage) run("cp", "-aT", join(rootOf(step.stage), source), target);
    else copyFromProject(source, target);
  }
}

function buildStage(stage) {
  say(`stage ${stage.name}`);
  const root = rootOf(stage.name);
  const begin = Date.now();
  rmSync(root, { recursive: true, force: true });
  if (stage.from !== "scratch") {
    run("cp", "-a", rootOf(stage.from), root);
    lendSettings(root);
  }
  const cache = compilerCache(root);
  const values = { DEBIAN_FRONTEND: "noninteractive", NODE_EXTRA_CA_CERTS: certificates, ...cache.values };
  let cwd = last(stages.find(({ name }) => name === stage.from) ?? { steps: [] }, "WORKDIR")?.rest ?? "/";
  for (const step of stage.steps) {
    if (step.word === "WORKDIR") {
      cwd = step.rest;
      mkdirSync(join(root, cwd), { recursive: true });
    }
    if (step.word === "ENV") Object.assign(values, step.values);
    if (step.word === "COPY") copy(step, root, cwd);
    if (step.word !== "RUN") continue;
    console.log(`-- ${step.rest}`);
    const [command, args] = inside(root, { command: step.command, cwd, values, setUp: cache.setUp });
    run(command, ...args);
  }
  const size = execFileSync("du", ["-sm", root]).toString().split("\t")[0];
  console.log(`-- ${stage.name}: ${size} MB, ${Math.round((Date.now() - begin) / 1000)} s`);
}

// ---------------------------------------------------------------- docker run

/** An image's command as process 1, as its user, in a network of its own, with what compose.yml gives it to write on. */
class Container {
  constructor(name, service) {
    const stage = stages.find((one) => one.name === name);
    this.root = rootOf(name);
    this.user = userOf(this.root, last(stage, "USER").rest);
    this.health = last(stage, "HEALTHCHECK")?.command;
    this.command = [...(last(stage, "ENTRYPOINT")?.command ?? []), ...last(stage, "CMD").command];
    this.cwd = last(stage, "WORKDIR")?.rest ?? "/";
    const { PATH: _, ...values } = last(stage, "ENV")?.values ?? {}; // The set-up needs this machine's PATH.
    this.values = values;
    this.namespaces = ["--mount", "--pid", "--net"];
    this.log = join(folder, `${name}.log`);
    // What cap_drop and no-new-privileges are to Docker. The three capabilities are needed until the user changes.
    this.before = "setpriv --no-new-privs --bounding-set=-all,+sys_chroot,+setuid,+setgid";
    const volumes = service.volumes.map((volume) => volume.split(":")).map(([volume, path]) => this.#makeVolume(`${name}-${volume}`, path));
    // Docker gives one the rights of the folder below it, but not its owner.
    const temporary = (service.tmpfs ?? [])
      .map((path) => `'${this.root}${path}'`)
      .map((path) => `mount -t tmpfs -o mode=$(stat -c %a ${path}) none ${path}`);
    this.setUp = ["ip link set lo up", ...volumes, ...temporary, `mount -o remount,bind,ro '${this.root}'`].join("\n");
  }

  /** A new volume begins as the image's folder, with its owner. */
  #makeVolume(volume, path) {
    const place = join(folder, "volumes", volume);
    rmSync(place, { recursive: true, force: true });
    mkdirSync(join(folder, "volumes"), { recursive: true });
    run("cp", "-a", join(this.root, path), place);
    return `mount --bind '${place}' '${this.root}${path}'`;
  }

  async start(isUp) {
    const [program, args] = inside(this.root, this);
    const log = openSync(this.log, "w");
    chownSync(this.log, ...this.user.split(":").map(Number)); // Docker, too, gives a container's output to its user.
    this.child = spawn(program, args, { stdio: ["ignore", log, log] });
    process.once("exit", () => this.child.kill("SIGKILL"));
    closeSync(log);
    this.ended = new Promise((done) => this.child.once("exit", (code, signal) => done({ code, signal })));
    await until(() => isUp(), `${this.command.join(" ")} is up`, 30);
  }

  /** The process that is number 1 in there: the child of `unshare`. */
  get #first() {
    return readFileSync(`/proc/${this.child.pid}/task/${this.child.pid}/children`, "utf8").trim();
  }

  /** A program of this machine in the container's network. */
  #nearby(...command) {
    if (this.child.exitCode !== null) throw new Error(`the container ended: ${readFileSync(this.log, "utf8")}`);
    return spawnSync("nsenter", [`--net=/proc/${this.#first}/ns/net`, ...command], { encoding: "utf8" });
  }

  curl(...args) {
    return this.#nearby("curl", "-sk", "--max-time", "5", ...args).stdout;
  }

  get isHealthy() {
    return this.#nearby("chroot", `--userspec=${this.user}`, this.root, ...this.health).status === 0;
  }

  /** As `docker stop` does. Returns how long it took. */
  async stop() {
    const begin = Date.now();
    process.kill(Number(this.#first), "SIGTERM");
    assert.deepEqual(await within(this.ended, "the end after SIGTERM", 10), { code: 0, signal: null });
    return Date.now() - begin;
  }
}

const compose = parse(readFileSync(join(project, "docker/compose.yml"), "utf8")).services;

async function runGateway() {
  say("the gateway, run");
  const container = new Container("gateway", compose.gateway);
  const events = "http://localhost:8080/streams/demo/events";

  await container.start(() => container.isHealthy);
  assert.match(container.curl("--json", '{"hello":"container"}', events), /"sequence":1/);
  const leave_ms = await container.stop();
  await container.start(() => container.isHealthy);
  assert.match(container.curl(events), /"payload":\{"hello":"container"\}/);
  await container.stop();

  console.log(`-- process 1, user ${container.user}, read-only: healthy; gone ${leave_ms} ms after SIGTERM; the event is there after a restart`);
}

async function runProxy(name) {
  say(`${name}, run`);
  const container = new Container(name, compose.proxy);
  const ask = (base) => container.curl("-H", "Accept: text/event-stream", `${base}/streams/demo/events`);

  await container.start(() => ask("http://localhost:8080").startsWith("retry:"));
  assert.match(ask("https://localhost:8443"), /^retry: \d+\n\n$/);
  await container.stop();

  console.log(`-- process 1, user ${container.user}, read-only: while no gateway is there, event streams are told to come back`);
}

// ---------------------------------------------------------------- all of it

assert.equal(process.getuid(), 0, "chroot needs root");
const asked = argv.slice(2).filter((word) => word !== "--run");
const chosen = stages.filter(({ name }) => (asked.length > 0 ? asked.includes(name) : name !== "test"));
mkdirSync(folder, { recursive: true });
makeDebian();
if (!argv.includes("--run")) for (const stage of chosen) buildStage(stage);
for (const { name } of chosen) {
  if (name === "gateway") await runGateway();
  else if (["nginx", "haproxy", "caddy"].includes(name)) await runProxy(name);
}
say("done");
