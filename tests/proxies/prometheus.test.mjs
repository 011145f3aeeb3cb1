// engines: sqlite
// builds: release
// tools: prometheus
// load: long
//
// Prometheus with what stands in docker/monitoring/: its alerts, and the queries of the Grafana board.

import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { parse } from "yaml";
import { makeCertificate } from "../support/certificate.mjs";
import { operatorFile, tokenLines, tokenOf } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, fill } from "../support/http.mjs";
import { signingKey, startKeyServer } from "../support/key_server.mjs";
import { run } from "../support/process.mjs";
import { changed, docker, startServer } from "../support/proxies.mjs";
import { needsCommand } from "../support/tools.mjs";
import { until } from "../support/wait.mjs";

const folder = join(docker, "monitoring");
const alertsFile = join(folder, "alerts.yml");
const alerts = parse(await readFile(alertsFile, "utf8")).groups.flatMap(({ rules }) => rules);

/** What Prometheus has read, a value a minute: where all is well, and where the alert has to come. */
const cases = {
  StreamldDown: { up: ["1x40", "0x40"] },
  StreamldRefusesPublishes: { streamld_publishes_failed_total: ["7x40", "0+1x40"] },
  StreamldAnswersWithErrors: {
    'streamld_http_responses_total{class="2xx"}': ["0+6000x40", "0+600x40"],
    'streamld_http_responses_total{class="5xx"}': ["0+6x40", "0+60x40"],
  },
  StreamldPublishesSlowly: slowTimes("streamld_publish_duration_seconds"),
  StreamldDeliversSlowly: slowTimes("streamld_commit_to_wire_seconds"),
  StreamldConsumerIsBehind: { 'streamld_consumer_lag_events{stream="orders",consumer="%"}': ["10x40", "0+1000x40"] },
  StreamldConsumerHoldsBackRetention: { 'streamld_retention_held_seconds{stream="orders",consumer="%"}': ["30x40", "0+60x40"] },
  StreamldConsumerLostEvents: { 'streamld_consumer_lost_events{stream="orders",consumer="%"}': ["0x40", "0x25 3x15"] },
  StreamldReadersLostEvents: { 'streamld_gaps_total{reason="trimmed"}': ["3x40", "0x25 1x15"] },
  StreamldRefusesAtALimit: { 'streamld_refused_total{limit="connections"}': ["3x40", "0+1x40"] },
  StreamldIsNearlyFull: { streamld_connections: ["80x40", "95x40"], streamld_connections_max: ["100x40", "100x40"] },
  StreamldMemoryIsShort: { streamld_memory_short: ["0x40", "1x40"] },
  StreamldNearsFileLimit: { streamld_process_open_fds: ["70x40", "90x40"], streamld_process_max_fds: ["100x40", "100x40"] },
  StreamldReportsAnError: { 'streamld_problems{type="stream-locked",severity="error"}': ["0x40", "1x40"] },
  StreamldReportsAWarning: { 'streamld_problems{type="retention-delayed",severity="warning"}': ["0x40", "1x40"] },
  StreamldLooksByPolling: { streamld_store_wakes_by_polling: ["0x40", "1x40"] },
  StreamldSettingsHaveAFault: { streamld_config_last_reload_successful: ["1x40", "0x40"] },
  StreamldCertificateExpires: { streamld_tls_certificate_expiry_timestamp_seconds: ["2000000x40", "1000000x40"] },
  StreamldTlsHandshakesFail: {
    streamld_tls_handshake_failures_total: ["0+1x40", "0+5x40"],
    streamld_connections_opened_total: ["0+10x40", "0+10x40"],
  },
  StreamldCannotReadRevocations: { streamld_revocations_up: ["1x40", "0x40"] },
  StreamldHasNoJwtKeys: { streamld_jwks_keys: ["2x40", "0x40"] },
  StreamldCannotFetchJwtKeys: { streamld_jwks_up: ["1x40", "0x40"] },
  StreamldStoreLogGrows: { streamld_store_log_bytes: ["60000000x40", "70000000x40"] },
  StreamldReplicaLags: { streamld_replica_lag_seconds: ["1x40", "60x40"] },
  StreamldReplicaPatternsStalled: { streamld_replica_patterns_stalled: ["0x40", "1x40"] },
  StreamldMirrorDoesNotCopy: { streamld_mirror_connected: ["1x40", "0x40"] },
  StreamldMirrorRefusesStreams: { streamld_mirror_refused_streams: ["0x40", "1x40"] },
  // The last two scrapes of the healthy gateway each coincide with a short repair.
  StreamldCaptureIsStale: { streamld_captures_stale: ["0x33 1 1 0x4", "0x30 1x9"] },
  StreamldCaptureOmitsChanges: { streamld_capture_unpublished_changes: ["0x40", "3x40"] },
  StreamldLogIsStuck: { streamld_log_lines_lost_total: ["9x40", "0+1x40"] },
};

/** Half of them take between 0.1 and 1 s; or one in a thousand does. */
function slowTimes(name) {
  return {
    [`${name}_bucket{le="0.1"}`]: ["0+999x40", "0+500x40"],
    [`${name}_bucket{le="1"}`]: ["0+1000x40", "0+1000x40"],
    [`${name}_bucket{le="+Inf"}`]: ["0+1000x40", "0+1000x40"],
  };
}

/** `name{labels}` of one of two gateways. */
const seriesOf = (selector, instance) =>
  `${selector.replace(/\{|$/, `{job="streamld",instance="${instance}",`).replace("%", instance)}`.replace(/,?\}?$/, "}");

async function assertRuleTest(t, ruleTest) {
  const place = await mkdtemp(join(tmpdir(), "streamld-alerts-"));
  t.after(() => rm(place, { recursive: true, force: true }));
  const file = join(place, "alerts.test.yml");
  await writeFile(file, JSON.stringify({ rule_files: [alertsFile], evaluation_interval: "1m", tests: [{ interval: "1m", ...ruleTest }] }));

  const { code, stdout, stderr } = await run("promtool", ["test", "rules", file], { seconds: 60 });

  assert.equal(code, 0, stdout + stderr);
}

describe("alerts", { skip: needsCommand("promtool", "--version") }, () => {
  test("are rules that Prometheus takes", async () => {
    const { code, stdout, stderr } = await run("promtool", ["check", "rules", alertsFile]);

    assert.equal(code, 0, stdout + stderr);
  });

  test("each comes where something is wrong, and there only", async (t) => {
    const input_series = Object.values(cases)
      .flatMap(Object.entries)
      .flatMap(([selector, values]) => ["sound", "ill"].map((instance, i) => ({ series: seriesOf(selector, instance), values: values[i] })));
    const firing = {
      expr: 'count by (alertname, instance, consumer) (ALERTS{alertstate="firing"})',
      eval_time: "35m",
      exp_samples: Object.keys(cases).map((alertname) => ({ labels: `{alertname="${alertname}",${whose(alertname)}="ill"}`, value: 1 })),
    };

    assert.deepEqual(alerts.map(({ alert }) => alert).sort(), Object.keys(cases).sort());
    await assertRuleTest(t, { input_series, promql_expr_test: [firing] });
  });

  test("a consumer that holds back retention has one alert, with the command that deletes it", async (t) => {
    const holds = [
      [{ stream: "orders", consumer: "billing" }, "--delete -- 'orders' 'billing'"],
      [{ match: "orders.*", consumer: "o'clock" }, "--match --delete -- 'orders.*' 'o'\\''clock'"],
    ];
    const selectors = [
      'streamld_problems{type="retention-held",severity="warning"}',
      ...holds.map(([labels]) => `streamld_retention_held_seconds{${Object.entries(labels).map(([name, value]) => `${name}="${value}"`)}}`),
    ];
    const input_series = selectors.flatMap((selector) => ["a", "b"].map((instance) => ({ series: seriesOf(selector, instance), values: "1000x20" })));
    const exp_alerts = holds.map(([labels, words]) => ({
      exp_labels: { ...labels, job: "streamld", severity: "warning" },
      exp_annotations: {
        summary: `Consumer ${labels.consumer} prevents the deletion of events in ${labels.match ?? labels.stream}`,
        description: `Let its worker catch up, or delete the consumer with \`streamld consumers ${words}\`.`,
      },
    }));

    await assertRuleTest(t, {
      input_series,
      alert_rule_test: [
        { eval_time: "15m", alertname: "StreamldConsumerHoldsBackRetention", exp_alerts },
        { eval_time: "15m", alertname: "StreamldReportsAWarning", exp_alerts: [] },
      ],
    });
  });
});

const whose = (alertname) => (alertname.startsWith("StreamldConsumer") ? "consumer" : "instance");

/** Every query of the board, with Grafana's variables filled in, and what each alert compares with its bound. */
async function allQueries() {
  const { panels, templating } = JSON.parse(await readFile(join(folder, "grafana.json"), "utf8"));
  const ofBoard = panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => [title, expr]));
  const ofVariables = templating.list
    .filter(({ type }) => type === "query")
    .map(({ name, query }) => [name, /^label_values\((\w+), \w+\)$/.exec(query.query)[1]]);
  const ofAlerts = alerts.map(({ alert, expr }) => [alert, expr.trim().replace(/ (==|<|>) [\d.* ]+$/, "")]);
  const fillIn = (query) => query.replaceAll("$instance", ".*").replaceAll("$__rate_interval", "1m");
  return [...ofBoard, ...ofVariables, ...ofAlerts].map(([title, query]) => [title, fillIn(query)]);
}

test("a Prometheus that asks gateways can answer every query", { skip: needsCommand("prometheus", "--version") }, async (t) => {
  const gateway = await startGateway(t, { args: ["--metrics-stream", "orders*", "--revocations", "revocations"] });
  await fill(gateway, "orders", 3);
  await call(gateway, "PUT", at("orders", "/consumers/billing"), { body: '{"offset":1}' });
  await call(gateway, "PUT", at("orders", "/retention"), { body: '{"count":1}' });
  const { certificate, key } = await makeCertificate(gateway.dir);
  const provider = await startKeyServer(t, [signingKey("one")]);
  const logins = ["--oidc-issuer", provider.issuer, "--tokens", operatorFile(tokenLines({ prometheus: { subscribe: ["*"] } }), t)];
  const secure = await startGateway(t, { args: ["--tls-certificate", certificate, "--tls-key", key, "--mirror", gateway.base, ...logins] });
  const other = `
  - job_name: secure
    scheme: https
    authorization: { credentials: ${tokenOf("prometheus")} }
    tls_config: { ca_file: ${certificate} }
    static_configs: [{ targets: ["localhost:${secure.port}"] }]
`;
  const prometheus = await startServer(t, {}, async (server) => {
    const settings = changed(await readFile(join(folder, "prometheus.yml"), "utf8"), [
      ["127.0.0.1:8080", `127.0.0.1:${gateway.port}`],
      ["scrape_interval: 15s", "scrape_interval: 250ms"],
      ["alerts.yml", alertsFile],
    ]);
    const file = server.write("prometheus.yml", settings + other);
    return server.run("prometheus", "--config.file", file, "--storage.tsdb.path", server.folder, "--web.listen-address", `127.0.0.1:${server.port}`);
  });
  const ask = async (query) => {
    const { json } = await call(prometheus, "GET", `/api/v1/query?query=${encodeURIComponent(query)}`);
    assert.equal(json.status, "success", `${query}: ${json.error}`);
    return json.data.result;
  };
  await until(async () => (await call(prometheus, "GET", "/-/ready")).status === 200, "a ready Prometheus");
  await until(async () => (await ask("sum_over_time(up[1m]) > 2")).length === 2, "some answers of both gateways");

  const queries = await allQueries();

  assert.ok(queries.length > 40);
  for (const [title, query] of queries) {
    // Behind a scrape that took longer than its interval there are no values until the next one.
    const first = await until(async () => (await ask(query))[0], `${title}: a value of ${query}`);
    const labels = [...query.matchAll(/\bby \(([^)]*)\)/g)].flatMap(([, list]) => list.split(", ")).filter((label) => label !== "le");
    for (const label of labels) assert.ok(label in first.metric, `${title}: no label ${label}`);
  }
});
