// engines: sqlite
// builds: release
// load: long
//
// Runs the gateway with the arguments of docker/kubernetes.yaml, and sends it the requests and signals of the kubelet.

import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { parseAllDocuments } from "yaml";
import { runToEnd, startGateway } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { docker } from "../support/proxies.mjs";
import { until } from "../support/wait.mjs";

const [service, statefulSet] = parseAllDocuments(await readFile(join(docker, "kubernetes.yaml"), "utf8")).map((one) => one.toJS());
const pod = statefulSet.spec.template;
const [container] = pod.spec.containers;
const settings = Object.fromEntries(container.args.slice(1).map((argument) => argument.split("=")));

test("the Service, the probes and the volumes match the gateway's arguments", () => {
  const [port] = container.ports;

  assert.deepEqual(service.spec.selector, pod.metadata.labels);
  assert.equal(settings["--listen"], `0.0.0.0:${port.containerPort}`);
  assert.equal(service.spec.ports[0].targetPort, port.name);
  for (const probe of ["startupProbe", "livenessProbe", "readinessProbe"]) assert.equal(container[probe].httpGet.port, port.name);
  const mounts = Object.fromEntries(container.volumeMounts.map(({ name, mountPath }) => [name, mountPath]));
  assert.ok(settings["--store"].startsWith(`sqlite:${mounts[statefulSet.spec.volumeClaimTemplates[0].metadata.name]}/`));
  assert.equal(settings["--tokens"], `${mounts[pod.spec.volumes[0].name]}/tokens`);
});

test("the grace period is longer than the shutdown", () => {
  const seconds = (name) => Number(/^(\d+)s$/.exec(settings[name])[1]);

  assert.ok(pod.spec.terminationGracePeriodSeconds > seconds("--drain-delay") + seconds("--drain"));
});

test("the probes need no token, and only readiness fails during the shutdown", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "streamld-kubernetes-"));
  t.after(() => rm(directory, { recursive: true }));
  const tokens = join(directory, "tokens");
  await writeFile(tokens, (await runToEnd(["token", "make", "--subscribe", "*"])).stdout, { mode: 0o440 });
  // The long delay holds the gateway in the state that the test observes.
  const { "--listen": _, "--store": __, ...local } = { ...settings, "--tokens": tokens, "--drain-delay": "5m" };
  const gateway = await startGateway(t, { args: Object.entries(local).flat() });
  const probe = async (name) => (await call(gateway, "GET", container[name].httpGet.path, { headers: { host: "10.1.2.3:8080" } })).status;

  for (const name of ["startupProbe", "livenessProbe", "readinessProbe"]) assert.equal(await probe(name), 200, name);
  assert.equal((await call(gateway, "GET", "/streams")).status, 401);

  gateway.signal("SIGTERM");
  await until(async () => (await probe("readinessProbe")) === 503, "the readiness probe fails");
  assert.equal(await probe("livenessProbe"), 200);
  await gateway.kill9();
});
