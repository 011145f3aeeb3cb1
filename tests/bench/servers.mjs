// The programs that are compared: each is started on a loopback port and in a folder of its own, pinned like all others,
// and ended by its own process id. One that does not speak HTTP names its `protocol`.

import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { basename, dirname, join } from "node:path";
import { env } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { makeCertificate } from "../support/certificate.mjs";
import { createStream } from "./jetstream.mjs";
import { here, isPinned, load, outputs, pinned } from "./machine.mjs";
import { secretFile } from "./tokens.mjs";

const running = new Map();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
process.on("exit", () => {
  for (const [child, dir] of running) {
    child.kill("SIGKILL");
    rmSync(dir, { recursive: true, force: true });
  }
});

async function freePort() {
  const probe = createServer();
  await new Promise((resolve) => probe.listen(0, "127.0.0.1", resolve));
  const { port } = probe.address();
  await new Promise((resolve) => probe.close(resolve));
  return port;
}

async function accepts(port, child) {
  for (let attempt = 0; attempt < 400; attempt += 1) {
    const isOpen = await new Promise((resolve) => {
      const socket = connect(port, "127.0.0.1", () => resolve(true));
      socket.on("error", () => resolve(false));
      socket.on("connect", () => socket.destroy());
    });
    if (isOpen) return;
    if (child.exitCode !== null) break;
    await sleep(25);
  }
  throw new Error(`${child.spawnargs.join(" ")} does not listen`);
}

/** The process and its children: nginx and redis have some. */
function familyOf(pid) {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean);
  return [pid, ...children.map(Number)];
}

async function start(name, command, { isFree = false, signal = "SIGTERM", preload } = {}) {
  await mkdir(outputs, { recursive: true });
  const dir = await mkdtemp(join(outputs, `${name}-`));
  const port = await freePort();
  const asked = await command(dir, port);
  const words = isFree ? asked : pinned(asked);
  const log = [];
  const surroundings = { ...env, PATH: `${env.PATH}:/usr/sbin`, LC_ALL: "C", DO_NOT_TRACK: "1", ...(preload && { LD_PRELOAD: preload }) };
  const child = spawn(words[0], words.slice(1), { stdio: ["ignore", "ignore", "pipe"], env: surroundings });
  child.stderr.on("data", (bytes) => log.length < 50 && log.push(String(bytes)));
  running.set(child, dir);
  const ended = new Promise((resolve) => child.once("close", resolve));
  const stop = async () => {
    child.kill(signal);
    const timer = setTimeout(() => child.kill("SIGKILL"), 15_000);
    await ended;
    clearTimeout(timer);
    running.delete(child);
    await rm(dir, { recursive: true, force: true });
  };
  try {
    await accepts(port, child);
    // A program also starts if the library is missing, or if it is linked statically.
    if (preload && !readFileSync(`/proc/${child.pid}/maps`, "utf8").includes(basename(preload))) throw new Error(`${name} did not load ${preload}`);
  } catch (error) {
    await stop();
    throw new Error(`${error.message}\n${log.join("")}`);
  }
  const pidsNow = () => familyOf(child.pid).join(",");
  return { name, dir, port, pidsNow, stop };
}

export async function withServer(server, use) {
  const started = await server.start();
  try {
    return await use(started);
  } finally {
    await started.stop();
  }
}

/** streamld or Redis on a disk whose sync takes 2 ms more. */
export const withSlowSync = (server) => ({ ...server, start: () => server.start({ preload: join(dirname(load), "libslow_sync.so") }) });

let tlsFiles;

/** All servers of a run use the same certificate. */
function sharedCertificate() {
  tlsFiles ??= makeCertificate(outputs);
  return tlsFiles;
}

const tlsFlags = ({ certificate, key }) => ["--tls-certificate", certificate, "--tls-key", key];

/** streamld and the Bun server take the same flags for TLS and tokens. */
async function securityFlags(dir, { hasTls, hasTokens }) {
  const flags = hasTls ? tlsFlags(await sharedCertificate()) : [];
  if (!hasTokens) return flags;
  await writeFile(secretFile(dir), randomBytes(32).toString("hex"), { mode: 0o600 });
  return [...flags, "--jwt-keys", secretFile(dir)];
}

/** options: name and binary, for another build; store, a URL; isFree, to have all cores and a shard on each; hasTls; hasTokens; retention. */
export const streamld = (options = {}) => ({
  name: options.name ?? "streamld",
  start: ({ preload } = {}) =>
    start(
      "streamld",
      async (dir, port) => [
        options.binary ?? env.STREAMLD_BIN ?? "build/release/streamld",
        "serve",
        "--listen",
        `127.0.0.1:${port}`,
        "--store",
        options.store ?? `sqlite:${join(dir, "events.db")}`,
        "--log-level",
        "warning",
        ...(await securityFlags(dir, options)),
        ...(options.retention ? ["--retention", options.retention] : []),
        ...(isPinned() && !options.isFree ? ["--shards", "1"] : []),
      ],
      { isFree: options.isFree, signal: "SIGKILL", preload }, // Nobody needs its drain or its store.
    ),
});

export const bare = (sending) => ({
  name: `bare loop, ${sending}`,
  start: () => start("bare", (_, port) => [load, "bare", "--port", String(port), "--sending", sending]),
});

export const bareAppend = {
  name: "bare append",
  start: () => start("append", (dir, port) => [load, "append", "--port", String(port), "--file", join(dir, "log")]),
};

export const bunWith = (security, ...flags) => ({
  name: "Bun",
  start: () =>
    start("bun", async (dir, port) => [
      join(here, "peers/node_modules/.bin/bun"),
      join(here, "peers/bun_server.mjs"),
      String(port),
      ...(await securityFlags(dir, security)),
      ...flags,
    ]),
});

export const bun = bunWith({});

export const node = {
  name: "Node",
  start: () => start("node", (_, port) => [process.execPath, join(here, "peers/node_server.mjs"), String(port)]),
};

const nginxModules = ["/usr/share/nginx/modules", "/usr/lib/nginx/modules"];

/** One worker: the servers have one core. */
const nginxSettings = (dir, port, { main, http, locations, listen = "" }) => `
${main}
daemon off;
pid ${dir}/pid;
error_log ${dir}/error.log error;
worker_processes ${isPinned() ? 1 : "auto"};
worker_rlimit_nofile 20000;
events { worker_connections 20000; }
http {
  access_log off;
  client_body_temp_path ${dir}/body;
  proxy_temp_path ${dir}/proxy;
  fastcgi_temp_path ${dir}/fastcgi;
  uwsgi_temp_path ${dir}/uwsgi;
  scgi_temp_path ${dir}/scgi;
  client_body_buffer_size 1m;
  client_max_body_size 16m;
  keepalive_requests 100000000;
  ${http}
  server {
    listen 127.0.0.1:${port} backlog=4096 ${listen};
    ${locations}
  }
}`;

const nginx = (name, settings) => ({
  name,
  start: async () => {
    const server = await start("nginx", async (dir, port) => {
      await writeFile(join(dir, "nginx.conf"), nginxSettings(dir, port, await settings(dir)));
      return ["nginx", "-p", dir, "-e", join(dir, "error.log"), "-c", join(dir, "nginx.conf")];
    });
    // It listens before it has a worker.
    while (!server.pidsNow().includes(",")) await sleep(10);
    return server;
  },
});

/** Publishes and subscriptions under the paths of streamld. */
const nchanLocations = `
    location ~ ^/streams/([a-z0-9]+)/events$ {
      nchan_channel_id $1;
      nchan_pubsub http eventsource;
      nchan_message_timeout 1h;
    }
    location = /replication {
      nchan_channel_id $arg_stream;
      nchan_subscriber websocket;
    }`;

function nchanSettings() {
  const folder = nginxModules.find((each) => existsSync(join(each, "ngx_nchan_module.so")));
  if (!folder) throw new Error("nginx has no nchan (libnginx-mod-nchan)");
  return { main: `load_module ${folder}/ngx_nchan_module.so;`, http: "nchan_shared_memory_size 1024m;", locations: nchanLocations };
}

export const nchan = nginx("nchan", nchanSettings);

/** The load generator selects the cipher and the HTTP version. */
export const nchanWithTls = nginx("nchan", async () => {
  const { certificate, key } = await sharedCertificate();
  const plain = nchanSettings();
  const tls = `ssl_certificate ${certificate}; ssl_certificate_key ${key}; ssl_protocols TLSv1.3;`;
  return { ...plain, listen: "ssl http2", http: `${plain.http} ${tls}` };
});

/** Answers for the stream NAME with the file NAME.answer of its folder, which only we may enter. */
export const sendfile = nginx("nginx sendfile", (dir) => ({
  main: process.getuid() === 0 ? "user root;" : "",
  http: "sendfile on; tcp_nopush on; open_file_cache max=8;",
  locations: `location ~ ^/streams/([a-z]+)/events$ { alias ${dir}/$1.answer; }`,
}));

// Protected mode takes only 127.0.0.1 itself for local, and the load comes from its neighbours too.
const redisStart = (name, protocol, ...durability) => ({
  name,
  protocol,
  start: ({ preload } = {}) =>
    start(
      "redis",
      (dir, port) => [
        "redis-server",
        "--port",
        String(port),
        "--bind",
        "127.0.0.1",
        "--protected-mode",
        "no",
        "--dir",
        dir,
        "--save",
        "",
        "--maxclients",
        "15000",
        "--loglevel",
        "warning",
        "--client-output-buffer-limit",
        "pubsub 0 0 0",
        ...durability,
      ],
      { preload },
    ),
});

export const redis = redisStart("redis", "redis");

// By default, Redis forks to rewrite its log at 64 MB, which it reaches within seconds. The child would share its core.
const withoutRewrites = ["--auto-aof-rewrite-percentage", "0"];
export const redisAlways = redisStart(
  "redis, appendfsync always",
  "redis-stream",
  "--appendonly",
  "yes",
  "--appendfsync",
  "always",
  ...withoutRewrites,
);

/** Both processes share the servers' core, and the processor time of both is counted. */
export const bunWithRedis = {
  name: "Bun with Redis",
  start: async () => {
    const store = await redisAlways.start();
    try {
      const server = await bunWith({}, "--redis", `redis://127.0.0.1:${store.port}`).start();
      return { ...server, pidsNow: () => `${server.pidsNow()},${store.pidsNow()}`, stop: () => server.stop().finally(store.stop) };
    } catch (error) {
      await store.stop();
      throw error;
    }
  },
};

export const nats = {
  name: "nats",
  protocol: "nats",
  start: () => start("nats", (_, port) => ["nats-server", "-a", "127.0.0.1", "-p", String(port)]),
};

export const jetstream = {
  name: "JetStream, no fsync",
  protocol: "jetstream",
  start: async () => {
    const server = await start("jetstream", async (dir, port) => {
      const settings = `host: 127.0.0.1\nport: ${port}\njetstream { store_dir: "${dir}" }\n`;
      await writeFile(join(dir, "nats.conf"), settings);
      return ["nats-server", "-c", join(dir, "nats.conf")];
    });
    await createStream(server.port, "bench");
    return server;
  },
};

export const mosquitto = {
  name: "mosquitto",
  protocol: "mqtt",
  start: () =>
    start("mosquitto", async (dir, port) => {
      const settings = `listener ${port} 127.0.0.1\nallow_anonymous true\nset_tcp_nodelay true\nuser root\nlog_dest none\n`;
      await writeFile(join(dir, "mosquitto.conf"), settings);
      return ["mosquitto", "-c", join(dir, "mosquitto.conf")];
    }),
};

/** ntfy needs limits that admit the load, and has no use for its web application. */
const ntfyStart = (name, fileOptions, ...settings) => ({
  name,
  protocolPrefix: "ntfy-",
  start: () =>
    start("ntfy", (dir, port) => [
      "ntfy",
      "serve",
      `--listen-http=127.0.0.1:${port}`,
      `--cache-file=${join(dir, "cache.db")}${fileOptions}`,
      "--web-root=disable",
      "--log-level=warn",
      "--visitor-request-limit-exempt-hosts=127.0.0.0/8",
      "--visitor-subscription-limit=20000",
      ...settings,
    ]),
});

// A startup query would change only one connection of ntfy's pool, so the driver gets these options instead.
export const ntfy = ntfyStart("ntfy, a sync per message", "?_journal_mode=WAL&_synchronous=FULL");

/** The settings that ntfy's manual gives for a busy server. It responds before it has stored a message. */
export const ntfyBatched = ntfyStart(
  "ntfy, batches without sync",
  "",
  "--cache-batch-size=25",
  "--cache-batch-timeout=1s",
  "--cache-startup-queries=pragma journal_mode = WAL; pragma synchronous = normal; pragma temp_store = memory; pragma busy_timeout = 15000;",
);

/** The load generator's name for the way in which a server offers this transport. */
export const protocolOf = (server, transport) => server.protocol ?? (server.protocolPrefix ?? "") + transport;
