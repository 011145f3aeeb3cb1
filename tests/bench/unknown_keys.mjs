// Whether a flood of JWTs with unknown key IDs delays valid requests, and how many key fetches it causes:
//   STREAMLD_BIN=... node tests/bench/unknown_keys.mjs [ROUNDS [REQUESTS [REQUESTS_PER_SECOND]]]

import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { createPrivateKey, generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { bearer, dateIn, encoded, jwt } from "../support/credentials.mjs";
import { Gateway } from "../support/gateway.mjs";
import { call, publish } from "../support/http.mjs";
import { until } from "../support/wait.mjs";

const [rounds = 5, requests = 10_000, rate = 2000] = process.argv.slice(2).map(Number);
const connections = 16;
const probesPerSecond = 500;
const providerDelayMs = 500;
const audience = "bench";
const labels = { alone: "alone", valid: "beside valid tokens", unknown: "beside unknown key IDs" };

const sign = (key, issuer, sub) => jwt("RS256", key, { iss: issuer, aud: audience, sub, exp: dateIn(86_400) }, { kid: "known" });
const percentile = (values, share) => [...values].sort((a, b) => a - b)[Math.floor(values.length * share)];

async function request(gateway, token, status) {
  const began = performance.now();
  const answer = await call(gateway, "GET", "/streams/bench", { headers: bearer(token) });
  assert.equal(answer.status, status, answer.text);
  return performance.now() - began;
}

/** A connection that had to wait for a key fetch does not catch up, because that burst would exceed the pace of the other load. */
async function sendLoad(gateway, tokens, status) {
  const interval = (1000 * connections) / rate;
  const sendShare = async (_, first) => {
    let due = performance.now() + (first * interval) / connections;
    for (let i = first; i < tokens.length; i += connections) {
      if (due > performance.now()) await pause(due - performance.now());
      await request(gateway, tokens[i], status);
      due = Math.max(due + interval, performance.now());
    }
  };
  await Promise.all(Array.from({ length: connections }, sendShare));
}

/** The child process. It reports when it has prepared a load, and again when it has sent that load. */
async function generateLoad() {
  const [{ port, issuer, jwk }] = await once(process, "message");
  const key = createPrivateKey({ key: jwk, format: "jwk" });
  const valid = Array.from({ length: requests }, (_, i) => sign(key, issuer, `user-${i}`));
  const withUnknownKid = (token) => token.replace(/^[^.]+/, encoded({ alg: "RS256", typ: "JWT", kid: randomUUID() }));
  process.on("disconnect", () => process.exit());
  process.on("message", async (kind) => {
    const tokens = kind === "unknown" ? valid.map(withUnknownKid) : valid;
    process.send("started");
    if (kind === "alone") await pause((1000 * requests) / rate);
    else await sendLoad({ port }, tokens, kind === "valid" ? 200 : 401);
    process.send("finished");
  });
  process.send("ready");
}

/** The keys stay fresh for an hour, so only unknown key IDs cause further fetches. */
async function startProvider(publicKey) {
  const provider = { fetches: 0 };
  const keys = [{ ...publicKey.export({ format: "jwk" }), kid: "known", alg: "RS256", use: "sig" }];
  const server = createServer(async ({ url }, response) => {
    if (url === "/jwks") provider.fetches += 1;
    await pause(providerDelayMs);
    response.writeHead(200, { "content-type": "application/json", "cache-control": "max-age=3600" });
    response.end(JSON.stringify(url === "/jwks" ? { keys } : { issuer: provider.issuer, jwks_uri: `${provider.issuer}/jwks` }));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  provider.issuer = `http://127.0.0.1:${server.address().port}`;
  return provider;
}

/** Probes do not wait for each other, so a stall of the gateway shows in every probe that it delays. */
async function measure({ gateway, provider, load, token }, kind) {
  const fetchesBefore = provider.fetches;
  load.send(kind);
  await once(load, "message");
  const began = performance.now();
  const probes = [];
  const timer = setInterval(() => probes.push(request(gateway, token, 200)), 1000 / probesPerSecond);
  await once(load, "message");
  clearInterval(timer);
  const seconds = (performance.now() - began) / 1000;
  const latencies = await Promise.all(probes);
  return { p50: percentile(latencies, 0.5), p99: percentile(latencies, 0.99), seconds, fetches: provider.fetches - fetchesBefore };
}

function summarize(results) {
  const range = (values) => `${percentile(values, 0.5).toFixed(2)} (${Math.min(...values).toFixed(2)}..${Math.max(...values).toFixed(2)})`;
  console.log(`\nmedian (minimum..maximum) of ${rounds} rounds:`);
  for (const [kind, label] of Object.entries(labels)) {
    const of = (field) => results.map((round) => round[kind][field]);
    console.log(`${label}: p50 ${range(of("p50"))} ms, p99 ${range(of("p99"))} ms, key fetches per round: ${of("fetches").join(", ")}`);
  }
  for (const [one, other] of [
    ["valid", "alone"],
    ["unknown", "alone"],
    ["unknown", "valid"],
  ])
    console.log(`p99 ${labels[one]} / ${labels[other]}: ${range(results.map((round) => round[one].p99 / round[other].p99))}`);
}

async function compare() {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const provider = await startProvider(publicKey);
  const { issuer } = provider;
  const token = sign(privateKey, issuer, "probe");
  const grant = JSON.stringify({ subscribe: ["bench"], publish: ["bench"] });
  const gateway = await new Gateway({ args: ["--oidc-issuer", issuer, "--jwt-audience", audience, "--jwt-grant", grant] }).start();
  const load = fork(fileURLToPath(import.meta.url), process.argv.slice(2));
  load.on("exit", (code) => assert.ok(load.killed, `the load generator exited with code ${code}`));
  try {
    load.send({ port: gateway.port, issuer, jwk: privateKey.export({ format: "jwk" }) });
    await once(load, "message");
    await until(async () => (await call(gateway, "GET", "/streams", { headers: bearer(token) })).status === 200, "the gateway has the keys");
    await publish(gateway, "bench", 1, { headers: bearer(token) });
    const setup = { gateway, provider, load, token };
    await measure(setup, "valid"); // This warms up all three processes.

    const kinds = Object.keys(labels);
    const results = Array.from({ length: rounds }, () => ({}));
    for (const [index, round] of results.entries()) {
      for (const kind of kinds.map((_, turn) => kinds[(index + turn) % kinds.length])) {
        round[kind] = await measure(setup, kind);
        const { p50, p99, seconds, fetches } = round[kind];
        console.log(
          `round ${index + 1}, ${labels[kind]}: p50 ${p50.toFixed(2)} ms, p99 ${p99.toFixed(2)} ms, ${seconds.toFixed(1)} s, key fetches: ${fetches}`,
        );
      }
    }
    summarize(results);
  } finally {
    load.kill();
    await gateway.discard();
  }
}

await (process.send ? generateLoad() : compare());
