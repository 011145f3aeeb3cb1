// The static executable in a root directory that has no libraries, no /proc, no /dev and no /tmp.

import assert from "node:assert/strict";
import { chown, copyFile, mkdir, readdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { makeCertificate } from "../support/certificate.mjs";
import { startGateway } from "../support/gateway.mjs";
import { publish, readAll } from "../support/http.mjs";
import { startNameServer } from "../support/name_server.mjs";
import { PostgresServer, psqlOk, serverFolder, serverUser } from "../support/postgres.mjs";
import { curl, run } from "../support/process.mjs";
import { runOk } from "../support/run.mjs";
import { temporaryDirectory, unpack } from "./support/downloads.mjs";

const emptyRoot = (t) => unpack(t, "amd64", "*/streamld");
const chroot = (root) => ["env", "-i", "/usr/sbin/chroot", root, "/streamld"];
const streamld = (root, ...args) => runOk(...chroot(root), ...args);

/** Stops the gateway before the test's directories are removed. */
async function withGateway(t, root, options, use) {
  const gateway = await startGateway(t, { store: "sqlite:/events.db", ...options, shell: `exec ${chroot(root).join(" ")} "$@";` });
  await use(gateway);
  await gateway.stop();
}

async function put(root, path, text) {
  await mkdir(dirname(join(root, path)), { recursive: true });
  await writeFile(join(root, path), text);
}

const tls = { args: ["--tls-certificate", "/server.pem", "--tls-key", "/server.key"] };

test("it serves TLS, makes a backup and reads the backup", async (t) => {
  const root = await emptyRoot(t);
  assert.deepEqual(await readdir(root), ["streamld"]);
  const { certificate } = await makeCertificate(root);

  await withGateway(t, root, tls, async ({ port }) => {
    await curl("--cacert", certificate, "--json", '"over TLS"', `https://localhost:${port}/streams/demo/events`);
    await streamld(root, "backup", "sqlite:/events.db", "/backup.db");
  });

  assert.equal(await streamld(root, "read", "demo", "--store", "sqlite:/backup.db", "--format", "payload"), '"over TLS"\n');
});

/** A server that requires TLS and SCRAM for the role `app`. Returns the part of its URL that follows the host. */
async function startPostgres(t, root) {
  const directory = serverFolder();
  const { certificate, key } = await makeCertificate(directory);
  const { uid, gid } = serverUser();
  await chown(key, uid, gid);
  await writeFile(join(directory, "hba"), "host all postgres all trust\nhostssl all app all scram-sha-256\n");
  const settings = { ssl: "on", ssl_cert_file: certificate, ssl_key_file: key, hba_file: join(directory, "hba") };
  const server = await PostgresServer.create(t, { settings });
  await psqlOk(server.url(), "CREATE ROLE app LOGIN PASSWORD 'secret'; CREATE DATABASE app OWNER app;");
  await copyFile(certificate, join(root, "ca.pem"));
  return `:${server.port}/app?channel_binding=require&sslrootcert=/ca.pem`;
}

test("it reaches Postgres by a name in /etc/hosts, with SCRAM and verify-full", async (t) => {
  const root = await emptyRoot(t);
  const rest = `${await startPostgres(t, root)}&sslmode=verify-full`;
  await put(root, "etc/hosts", "127.0.0.1 localhost\n");
  // If the executable obeyed this line, the lookup would end at the module that it cannot load.
  await put(root, "etc/nsswitch.conf", "hosts: myhostname [UNAVAIL=return] files\n");
  const store = `postgres://app:secret@localhost${rest}`;

  await withGateway(t, root, { store }, (gateway) => publish(gateway, "demo", '"in Postgres"'));

  assert.equal(await streamld(root, "read", "demo", "--store", store, "--format", "payload"), '"in Postgres"\n');
  const refused = await run("chroot", [root, "/streamld", "check", "--store", `postgres://app:wrong@localhost${rest}`]);
  assert.match(refused.stderr, /password/);
});

test("it reaches Postgres by a name in DNS", async (t) => {
  const root = await emptyRoot(t);
  const store = `postgres://app:secret@database.example${await startPostgres(t, root)}&sslmode=verify-ca`;
  await startNameServer(t, ["127.0.0.1"], { port: 53, host: "127.0.0.77" });
  await put(root, "etc/resolv.conf", "nameserver 127.0.0.77\n");

  await withGateway(t, root, { store }, async (gateway) => {
    await publish(gateway, "demo", "1");
    assert.equal((await readAll(gateway, "demo")).length, 1);
  });
});

test("it finds the CA certificates of each distribution", async (t) => {
  const server = await emptyRoot(t);
  const { text } = await makeCertificate(server);
  const other = await makeCertificate(await temporaryDirectory(t));

  await withGateway(t, server, tls, async ({ port }) => {
    const connect = async (path, certificate, ...variables) => {
      const root = await emptyRoot(t);
      await put(root, path, certificate);
      const [, , ...command] = chroot(root);
      return run("env", ["-i", ...variables, ...command, "streams", "--url", `https://localhost:${port}`]);
    };
    const debian = "etc/ssl/certs/ca-certificates.crt";
    const others = ["etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "etc/pki/tls/certs/ca-bundle.crt", "etc/ssl/ca-bundle.pem"];

    for (const path of [debian, ...others, "etc/ssl/cert.pem"]) assert.equal((await connect(path, text)).code, 0, path);
    assert.equal((await connect("own.pem", text, "SSL_CERT_FILE=/own.pem")).code, 0);
    assert.match((await connect(debian, other.text)).stderr, /certificate/);
  });
});
