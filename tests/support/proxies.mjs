// Reverse proxies on free ports, each with a configuration of which only addresses and paths are changed: the ones
// in docker/ (shipped), and what Debian's packages bring with the one line that makes a proxy of them (plain).

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { env } from "node:process";
import { fileURLToPath } from "node:url";
import { namedBlock } from "./named_block.mjs";
import { freePort } from "./port.mjs";
import { run } from "./process.mjs";
import { RawConnection } from "./raw.mjs";
import { until, within } from "./wait.mjs";

export const docker = fileURLToPath(new URL("../../docker", import.meta.url));

export const manualBlock = (name) => namedBlock("docs/operations/proxies.md", name);

const children = new Set();
process.on("exit", () => {
  for (const child of children) child.kill("SIGKILL");
});

/** Puts `changes` ([from, to] pairs) into a text. Each must be there: a configuration that moved on is a failure. */
export function changed(text, changes) {
  let result = text;
  for (const [from, to] of changes) {
    assert.ok(result.includes(from), `the configuration has "${from}"`);
    result = result.replaceAll(from, () => to);
  }
  return result;
}

class ProxyServer {
  log = "";

  constructor(folder, port, tlsPort) {
    Object.assign(this, { folder, port, tlsPort, base: `http://127.0.0.1:${port}`, ws: `ws://127.0.0.1:${port}` });
  }

  write(name, text) {
    writeFileSync(join(this.folder, name), text);
    return join(this.folder, name);
  }

  async run(command, ...args) {
    const child = spawn(command, args, {
      stdio: ["ignore", "pipe", "pipe"],
      cwd: this.folder,
      env: { ...env, PATH: `${env.PATH}:/usr/sbin`, XDG_DATA_HOME: this.folder, XDG_CONFIG_HOME: this.folder, ...this.env },
    });
    this.child = child;
    children.add(child);
    const keep = (bytes) => (this.log = (this.log + bytes).slice(-64 * 1024));
    child.stdout.on("data", keep);
    child.stderr.on("data", keep);
    this.exited = new Promise((resolve, reject) => {
      child.once("error", reject);
      child.once("close", () => {
        children.delete(child);
        resolve(true);
      });
    });
    const isOver = () => child.exitCode !== null || child.signalCode !== null;
    const accepts = async (port) => {
      try {
        (await RawConnection.open(port)).destroy();
        return true;
      } catch {
        return false;
      }
    };
    await until(async () => isOver() || ((await accepts(this.port)) && (!this.tlsPort || (await accepts(this.tlsPort)))), `${command} listens`);
    return !isOver();
  }

  async stop() {
    if (children.has(this.child)) this.child.kill("SIGTERM");
    try {
      await within(this.exited, "the end of the proxy");
    } finally {
      this.child.kill("SIGKILL");
      rmSync(this.folder, { recursive: true, force: true });
    }
  }
}

/** What `launch` runs on a free port. One that was free a moment ago may be taken: then others are tried. */
export async function startServer(t, { hasTls = false }, launch) {
  for (let attempt = 1; ; attempt += 1) {
    const folder = mkdtempSync(join(tmpdir(), "streamld-proxy-"));
    chmodSync(folder, 0o755); // nginx's workers, another user, keep large bodies in it.
    const proxy = new ProxyServer(folder, await freePort(), hasTls ? await freePort() : undefined);
    const isUp = await launch(proxy);
    if (isUp) {
      t.after(() => proxy.stop());
      return proxy;
    }
    await proxy.stop();
    if (attempt === 5 || !/in use|cannot bind/i.test(proxy.log)) throw new Error(`the proxy ended: ${proxy.log}`);
  }
}

// ---------------------------------------------------------------- nginx

/** Where nginx may write when it does not run as root. */
const nginxFolders = (folder) => ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${folder}/${name};`).join(" ");

const runNginx = (proxy, file) => proxy.run("nginx", "-c", file, "-g", "daemon off;");

async function makeCertificate(folder) {
  cpSync(join(docker, "certificate"), join(folder, "certificate"));
  const { code, stderr } = await run(join(folder, "certificate"), []);
  assert.equal(code, 0, stderr);
}

/** docker/nginx.conf in front of one or two gateways. `extra`: what stands in its nginx.d/. */
export function shippedNginx(t, [first, second = first], { extra, changes = [] } = {}) {
  return startServer(t, { hasTls: true }, async (proxy) => {
    await makeCertificate(proxy.folder);
    mkdirSync(join(proxy.folder, "nginx.d"));
    if (extra) proxy.write("nginx.d/extra.conf", extra(proxy));
    const text = changed(readFileSync(join(docker, "nginx.conf"), "utf8"), [
      ["127.0.0.1:8081", `127.0.0.1:${first.port}`],
      ["127.0.0.1:8082", `127.0.0.1:${second.port}`],
      ["127.0.0.1:8080", `127.0.0.1:${proxy.port}`],
      ["127.0.0.1:8443", `127.0.0.1:${proxy.tlsPort}`],
      ["/run/streamld-nginx.pid", `${proxy.folder}/pid`],
      ["/var/log/nginx/access.log", `${proxy.folder}/access.log`],
      ["http {\n", `http {\n${nginxFolders(proxy.folder)}\n`],
      ...changes,
    ]);
    return runNginx(proxy, proxy.write("nginx.conf", text));
  });
}

/** Debian's nginx.conf and a site that is nothing but `proxy_pass`. `location`: what else stands beside it; `server`: around it. */
export function plainNginx(t, gateway, { location = "", server = "" } = {}) {
  return startServer(t, {}, (proxy) => {
    const site = `server { listen 127.0.0.1:${proxy.port}; ${server} location / { proxy_pass http://127.0.0.1:${gateway.port}; ${location} } }`;
    const text = changed(readFileSync("/etc/nginx/nginx.conf", "utf8"), [
      ["/run/nginx.pid", `${proxy.folder}/pid`],
      ["/var/log/nginx/", `${proxy.folder}/`],
      ["include /etc/nginx/sites-enabled/*;", `include ${proxy.write("site", site)}; ${nginxFolders(proxy.folder)}`],
    ]);
    return runNginx(proxy, proxy.write("nginx.conf", text));
  });
}

/** What nginx's own documentation says to add for WebSocket. */
export const websocketLines = 'proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection "upgrade";';

// ---------------------------------------------------------------- HAProxy

const runHaproxy = (proxy, file) => proxy.run("haproxy", "-db", "-f", file);

export function shippedHaproxy(t, [first, second = first], { changes = [], environment = {} } = {}) {
  return startServer(t, { hasTls: true }, async (proxy) => {
    await makeCertificate(proxy.folder);
    proxy.env = environment;
    const text = changed(readFileSync(join(docker, "haproxy.cfg"), "utf8"), [
      ["127.0.0.1:8081", `127.0.0.1:${first.port}`],
      ["127.0.0.1:8082", `127.0.0.1:${second.port}`],
      ["}:8080", `}:${proxy.port}`],
      ["}:8443", `}:${proxy.tlsPort}`],
      ...changes,
    ]);
    return runHaproxy(proxy, proxy.write("haproxy.cfg", text));
  });
}

/** The defaults of Debian's haproxy.cfg (its "global" is about paths and users) and one server. */
export function plainHaproxy(t, gateway, { changes = [] } = {}) {
  return startServer(t, {}, (proxy) => {
    const debian = readFileSync("/etc/haproxy/haproxy.cfg", "utf8");
    const defaults = changed(debian.slice(debian.indexOf("\ndefaults")), changes);
    const rest = `listen all\n    bind 127.0.0.1:${proxy.port}\n    server gateway 127.0.0.1:${gateway.port}\n`;
    return runHaproxy(proxy, proxy.write("haproxy.cfg", `${defaults}\n${rest}`));
  });
}

// ---------------------------------------------------------------- Caddy

const runCaddy = (proxy, file) => proxy.run("caddy", "run", "--adapter", "caddyfile", "--config", file);

export function shippedCaddy(t, [first, second = first], { changes = [], environment = {} } = {}) {
  return startServer(t, { hasTls: true }, (proxy) => {
    proxy.env = environment;
    const text = changed(readFileSync(join(docker, "Caddyfile"), "utf8"), [
      ["127.0.0.1:8081", `127.0.0.1:${first.port}`],
      ["127.0.0.1:8082", `127.0.0.1:${second.port}`],
      ["http://:8080", `http://:${proxy.port}`],
      ["https://localhost:8443", `https://localhost:${proxy.tlsPort}`],
      ...changes,
    ]);
    return runCaddy(proxy, proxy.write("Caddyfile", text));
  });
}

export function plainCaddy(t, gateway) {
  return startServer(t, {}, (proxy) => {
    const text = `{\n\tadmin off\n}\n\nhttp://:${proxy.port} {\n\tbind 127.0.0.1\n\treverse_proxy localhost:${gateway.port}\n}\n`;
    return runCaddy(proxy, proxy.write("Caddyfile", text));
  });
}

// ---------------------------------------------------------------- Apache httpd

/** Runs `site` with the modules that the manual enables, and with those of Debian's defaults that affect a proxy. */
export function runApache(proxy, site) {
  const modules = [
    "mpm_event",
    "authz_core",
    "filter",
    "deflate",
    "env",
    "setenvif",
    "reqtimeout",
    .../a2enmod (.*)/.exec(manualBlock("apache-enable"))[1].split(" "),
  ];
  const lines = [
    ...modules.map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`),
    "ServerName localhost\nTimeout 300\nUser www-data\nGroup www-data\nPidFile pid\nDefaultRuntimeDir .\nErrorLog error.log",
    "StartServers 2\nThreadLimit 64\nThreadsPerChild 25\nMaxRequestWorkers 150",
    "RequestReadTimeout body=10,minrate=500",
    `Listen 127.0.0.1:${proxy.port}`,
    site,
  ];
  // Apache signals its whole process group when it stops. Unlike FOREGROUND, NO_DETACH gives it a group of its own.
  return proxy.run("apache2", "-D", "NO_DETACH", "-d", proxy.folder, "-f", proxy.write("apache2.conf", lines.join("\n")));
}

// ---------------------------------------------------------------- blocks of the manual

const certificatePaths = ({ certificate, key }) => [
  ["/etc/ssl/localhost/fullchain.pem", certificate],
  ["/etc/ssl/localhost/privkey.pem", key],
];

/** Each function embeds a pasted block in a main configuration, and runs it on `proxy.port` with the given certificate. */
export const runPastedBlock = {
  nginx(proxy, block, tls) {
    const site = changed(block, [
      ["listen 443", `listen 127.0.0.1:${proxy.port}`],
      ...certificatePaths(tls),
      ["/var/log/nginx/", `${proxy.folder}/`],
    ]);
    const http = `access_log off; ${nginxFolders(proxy.folder)}\n${site}`;
    return runNginx(proxy, proxy.write("nginx.conf", `pid ${proxy.folder}/pid; error_log stderr; events {} http { ${http} }`));
  },
  haproxy(proxy, block, { certificate, key }) {
    const combined = proxy.write("combined.pem", readFileSync(certificate, "utf8") + readFileSync(key, "utf8"));
    const text = changed(block, [
      ["bind :443", `bind 127.0.0.1:${proxy.port}`],
      ["/etc/ssl/localhost/combined.pem", combined],
    ]);
    return runHaproxy(proxy, proxy.write("haproxy.cfg", text));
  },
  caddy(proxy, block, { certificate, key }) {
    const site = changed(block, [["localhost {", `localhost:${proxy.port} {\nbind 127.0.0.1\ntls ${certificate} ${key}`]]);
    return runCaddy(proxy, proxy.write("Caddyfile", `{\nadmin off\nauto_https off\ngrace_period 1s\n}\n${site}`));
  },
  apache(proxy, block, tls) {
    return runApache(proxy, changed(block, [["*:443", `*:${proxy.port}`], ["/var/log/apache2/", `${proxy.folder}/`], ...certificatePaths(tls)]));
  },
  traefik(proxy, block, tls) {
    const settings = changed(manualBlock("traefik-static"), [
      [":443", `127.0.0.1:${proxy.port}`],
      ["/etc/traefik/streamld.yml", proxy.write("streamld.yml", changed(block, certificatePaths(tls)))],
    ]);
    const offline = "global: { checkNewVersion: false, sendAnonymousUsage: false }\n";
    return proxy.run("traefik", `--configFile=${proxy.write("traefik.yml", offline + settings)}`);
  },
};

// ---------------------------------------------------------------- Traefik

/** Labels as a container has them, as the tree that they stand for: `traefik.http.services.site.x=1`. */
function treeOf(labels) {
  const tree = {};
  for (const label of labels) {
    const [, path, value] = /^traefik\.([^=]+)=(.*)$/s.exec(label);
    const names = path.split(".");
    const last = names.pop();
    names.reduce((node, name) => (node[name] ??= {}), tree)[last] = value;
  }
  return tree;
}

/** Traefik as `labels` and `flags` have it, in which everything that has a name is called "site". */
export async function labelledTraefik(t, gateway, { labels = [], flags = [] } = {}) {
  const traefik = await startServer(t, {}, (proxy) => {
    const { http } = treeOf(["traefik.http.routers.site.rule=PathPrefix(`/`)", "traefik.http.routers.site.service=site", ...labels]);
    http.services = { site: { loadBalancer: { servers: [{ url: `http://127.0.0.1:${gateway.port}` }], ...http.services?.site.loadbalancer } } };
    if (http.middlewares) http.routers.site.middlewares = ["site"];
    const file = proxy.write("site.yml", JSON.stringify({ http }));
    const quiet = ["--global.checkNewVersion=false", "--global.sendAnonymousUsage=false"]; // It would ask its makers.
    const address = `--entryPoints.site.address=127.0.0.1:${proxy.port}`;
    return proxy.run("traefik", ...quiet, address, `--providers.file.filename=${file}`, ...flags);
  });
  // Traefik listens before it has loaded its routes.
  await until(async () => (await fetch(`${traefik.base}/healthz`)).ok, "the route to the gateway");
  return traefik;
}
