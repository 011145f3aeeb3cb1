// engines: sqlite
// builds: release
//
// The parts of the chart element that need no browser.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { generator } from "../support/random.mjs";
import { load } from "./support/sources.mjs";

const modules = await Promise.all(
  ["table", "line", "scene", "sample", "defaults", "settings", "advice", "text", "palette"].map((name) => load(`../../client/src/chart/${name}.ts`)),
);
const { Table, bucketOf, Line, sceneOf, Sample, choose, settingsOf, formatList, selectorSeparator, advise, formatOf, Palette } = Object.assign(
  {},
  ...modules,
);

const [start, day] = [1.8e9, 86_400];
const times = (length, make) => Array.from({ length }, (_, index) => make(index)).flat();
const event = (seconds, payload, key) => ({ stream: "s", createdAtMs: 1000 * (start + seconds), payload, key });
const lineAt = (seconds) =>
  new Line(
    seconds.map((one) => bucketOf(1000 * one, 1)),
    1,
  );

function tableOf(events, fields = [""]) {
  const table = new Table({ fields, by: [], time: "stored", steps: 100 }, { stepMs: 10_000, series: [] });
  for (const one of events) table.add(one);
  return table;
}

test("buckets that live events continue equal those of the gateway", async (t) => {
  const gateway = await startGateway(t);
  const random = generator();
  const pick = (...values) => values[random.between(0, values.length - 1)];
  const value = () =>
    pick(
      random.real(),
      random.between(-9, 9),
      pick("2.5", ".5", "5.", "-1E3", "007", "+1", " 1", "0x1", "", "1e999", "nan", null, true, [1], undefined),
    );
  const clocks = ["", "Z", "-02", " 02", "T10:00", " 10:00:60", "t10:00:01,23456z", "T10:00+0530", "T10:00 01:00", "T24:00", "T10"];
  const time = (n) => pick(1.583e9 + random.real() * n ** 3, `${1.583e12 - n}`, `2020-02-${pick(28, 29, 30)}${pick(...clocks)}`, pick(null, 1e18));
  const get = async (path) => (await fetch(gateway.base + at("s", path))).json();
  const grow = async (from) => {
    for (let n = from; n < from + 200; n += 1) {
      const payload = JSON.stringify({ a: value(), "b/": [value()], t: time(n), l: pick("é", 1, "1", 1.5, false, null, {}, undefined), n });
      const [type, body] = pick(["application/json", payload], ["text/plain", pick(payload, payload, "3\n", "text")]);
      await publish(gateway, "s", body, { query: pick("", "?key=a", "?key=b"), headers: { "content-type": type } });
    }
    assert.ok((await call(gateway, "POST", at("s", "/events?key=a&tombstone=true"))).status < 300);
  };
  const queries = [
    { fields: ["/a", "/b~1/0"], by: ["key", "/l"], time: "/t", steps: 50 },
    { fields: ["/a", ""], by: ["stream"], time: "stored", steps: 7 },
    { fields: ["/a"], by: ["/n"], time: "/t", steps: 5000 },
    { fields: [], by: ["key"], time: "/t", steps: 20 },
  ];
  const read = ({ fields, by, time, steps }) =>
    get(
      `/buckets?limit=50&${[`steps=${steps}`, ...fields.map((one) => `field=${one}`), ...by.map((one) => `by=${one}`), ...(time === "stored" ? [] : [`time=${time}`])].join("&")}`,
    );
  const countsOf = ({ groups }) =>
    new Set([...groups].flatMap(([id, { series }]) => [...series[0]].map(([from, { count }]) => `${id} ${from} ${count}`)));
  await grow(0);
  const responses = await Promise.all(queries.map(read));
  await grow(200);
  const { events } = await get(`/events?after=${responses[0].next}&limit=1000`);

  for (const [index, query] of queries.entries()) {
    const [live, fresh] = [new Table(query, responses[index]), new Table(query, await read(query))];
    for (const one of events) live.add({ ...one, stream: one.streamId });
    assert.deepEqual(countsOf(live), countsOf(fresh));
    // The next test compares the means, whose rounding can differ.
    for (const { series } of [...live.groups.values(), ...fresh.groups.values()])
      for (const bucket of series.flatMap((one) => [...one.values()])) bucket.mean = 0;
    for (const { incomplete } of [live, fresh]) incomplete.delete("untimed");
    if (query.fields.length > 0) assert.deepEqual(live, fresh);
  }
});

test("a line has the extremes of each bucket, and breaks at nulls", () => {
  const buckets = [[1, 90, 2, -5, 3], [4], [null], [5], [6, null, 7], [8]];
  const table = tableOf(buckets.flatMap((values, index) => values.map((value, place) => event(10 * index + place, value))));

  const [{ line }] = sceneOf(table, { now: 0, since: -Infinity, until: Infinity }).figures[0].lines;

  assert.deepEqual(
    line.segments().map((points) => points.map(([, value]) => value).join(" ")),
    ["1 -5 90 3 4", "5 6", "7 8"],
  );
});

for (const [name, segments, seconds] of [
  ["an outage among few samples", 2, [1, 2, 600, 601]],
  ["an outage between bursts", 2, times(100, (i) => (i > 30 && i < 70 ? [] : [60 * i, 60 * i + 0.02, 60 * i + 0.04]))],
  ["many outages", 10, times(60, (i) => 10 * i + 3600 * Math.floor(i / 6))],
  ["a lone sample in an outage", 3, [...times(9, (i) => i), 500, ...times(9, (i) => 1000 + i)]],
  ["weekends and a holiday", 1, times(100, (i) => (i % 7 > 4 || i === 14 ? [] : i * day))],
  ["monthly samples", 1, times(30, (i) => Date.UTC(2000, i) / 1000)],
  ["a publisher that slows down", 1, [...times(500, (i) => i), ...times(20, (i) => 500 + 60 * i)]],
])
  test(`a line with ${name} has ${segments} part(s)`, () => assert.equal(lineAt(seconds).segments().length, segments));

test("a line breaks between runs that each fit into one bucket", () => {
  const table = tableOf(times(3, (run) => times(60, (second) => event(run * day + second, 1))));
  const [{ series }] = table.groups.values();

  assert.equal(new Line(series[0].values(), table.stepMs).segments().length, 3);
});

test("a series has no value during an outage, or after it has fallen silent", () => {
  const line = lineAt([0, 60, 120, 6000, 6060]);

  assert.deepEqual(
    [30e3, 3000e3, 9000e3].map((time) => line.bucketAt(time, 1000)?.last),
    [1, undefined, undefined],
  );
  assert.deepEqual([line.current(6150e3), line.current(9000e3)], [1, null]);
});

test("a sliding period keeps its step, and counts the samples on its axis", () => {
  const table = tableOf([]);
  for (let second = 0; second < 3000; second += 1) {
    table.add(event(second, second));
    const now = 1000 * (start + second);
    table.dropBefore(now - 100_000);
    const { range, samples } = sceneOf(table, { now, since: now - 100_000, until: Infinity });
    if (second > 100) assert.ok(samples === 1 + (range[1] - range[0]) / 1000 && samples > 100 && samples <= 110);
  }
});

test("a count is 0 for a step without events, and omits the unfinished step", () => {
  const table = tableOf(
    [0, 1, 25].map((second) => event(second, "text")),
    [],
  );

  const [{ title, lines }] = sceneOf(table, { now: 1000 * (start + 35), since: 0, until: Infinity }).figures;

  assert.deepEqual([title, ...lines[0].line.buckets.map(({ last }) => last)], ["Events per 10 seconds", 2, 0, 1]);
});

test("a total omits the step that the period cuts, and says so if it has no whole step", () => {
  const table = tableOf(times(30, (second) => (second < 5 ? [] : event(second, 2))));
  const sumsAt = (since, now) => {
    const [{ title, lines }] = sceneOf(
      table,
      { now: 1000 * (start + now), since: 1000 * (start + since), until: Infinity },
      { aggregate: "sum" },
    ).figures;
    return [title, ...lines[0].line.buckets.map(({ last }) => last)];
  };

  assert.deepEqual(sumsAt(5, 29.5), ["Payload, sum per 10 seconds", 20]);
  assert.deepEqual(sumsAt(25, 29.5).at(0), "Payload, sum per 10 seconds so far");
});

test("the unfinished step has a value at once, and is drawn unless it would look like a drop", () => {
  const lineAfter = (seconds, now, aggregate, value = 1) => {
    const table = tableOf(
      seconds.map((second) => event(second, value)),
      aggregate ? [""] : [],
    );
    const [{ line }] = sceneOf(table, { now: 1000 * (start + now), since: -Infinity, until: Infinity }, { aggregate }).figures[0].lines;
    return [line.buckets.map(({ last }) => last), line.tip?.[1], line.current(1000 * (start + now)), line.current(1000 * (start + now + 9))];
  };

  assert.deepEqual(lineAfter([0, 1, 11], 12), [[2], undefined, 1, null]);
  assert.deepEqual(lineAfter([0, 1, 11, 11, 11], 12), [[2], 3, 3, null]);
  assert.deepEqual(lineAfter([0, 1], 35), [[2, 0, 0], 0, 0, null]);
  assert.deepEqual(lineAfter([0, 11, 11], 12, "sum", -5), [[-5], -10, -10, null]);
  assert.deepEqual(lineAfter([0, 35], 12), [[1, 0, 0], 1, 1, 1], "an event that is dated slightly ahead");
});

test("a count has zeros for the whole period of an older stream, also without any event", () => {
  const countsOf = (seconds, omission) => {
    const table = tableOf(
      seconds.map((second) => event(second, 1)),
      [],
    );
    if (omission) table.incomplete.add(omission);
    const period = { now: 1000 * (start + 135), since: 1000 * (start + 95), until: Infinity };
    table.dropBefore(period.since);
    return sceneOf(table, period).figures.map(({ lines: [{ line }] }) => [...line.buckets, line.unfinished].map(({ last }) => last));
  };

  assert.deepEqual(countsOf([0, 125]), [[0, 0, 1, 0]]);
  assert.deepEqual(countsOf([0]), [[0, 0, 0, 0]]);
  assert.deepEqual(countsOf([]), [[0, 0, 0, 0]]);
  assert.deepEqual(countsOf([125]), [[1, 0]]);
  assert.deepEqual(countsOf([0, 125], "trimmed"), [[1, 0]]);
  assert.deepEqual(countsOf([0], "trimmed"), []);
});

test("a count without events has a bounded number of steps", () => {
  const table = new Table({ fields: [], by: [], time: "stored", steps: Infinity }, { stepMs: 1000, series: [] });

  const [{ lines }] = sceneOf(table, { now: 1000 * start, since: 1000 * (start - 30 * day), until: 1000 * start }).figures;

  assert.ok(lines[0].line.buckets.length <= 50_000);
});

test("values are rounded, but keep four significant digits and the differences within a plot", () => {
  for (const [value, spread, unit, decimals, text] of [
    [153.718708811284, 100, undefined, undefined, "153.72"],
    [1234567.891, 1e6, "ms", undefined, "1,234,567.89 ms"],
    [0.000123456789, 1, undefined, undefined, "0.0001235"],
    [52.5200081234, 0.00003, undefined, undefined, "52.520008"],
    [0, 0, "%", undefined, "0%"],
    [1.23456789e-9, 0, undefined, undefined, "1.235e-9"],
    [2, 1, "°C", 1, "2.0 °C"],
    [-0.004, 1, undefined, 2, "0.00"],
  ])
    assert.equal(formatOf(unit, decimals, spread)(value), text);
});

test("a series keeps its style while others come and go", () => {
  const palette = new Palette();

  assert.deepEqual(
    [palette.assign(["b", "c"]), palette.assign(["a", "c"])],
    [
      [0, 1],
      [2, 1],
    ],
  );
  const styles = palette.assign([...times(49, (n) => `new ${n}`), "c"]);
  assert.deepEqual([new Set(styles).size, Math.max(...styles), styles.at(-1)], [50, 49, 1]);
});

const dice = generator(1);
const word = () => "abc"[dice.between(0, 2)];
const dateOf = (days) => new Date(1000 * day * days).toISOString().slice(0, 10);
const collectd = (time, plugin_instance) => ({
  values: [1],
  dsnames: ["value"],
  time,
  interval: 10,
  host: "h",
  plugin: "cpu",
  plugin_instance,
  type: "cpu",
  type_instance: "idle",
});

for (const [name, expected, make] of [
  ["sensors with keys", "/n by key at stored", (i) => times(30, (k) => event(i, { n: 1 }, `k${k}`))],
  ["records with keys", "/n by  at stored", (i) => event(i, { id: i, name: `n${i}`, n: "1.5" }, `k${i >> 1}`)],
  ["sources that take turns", "/n by /x at stored", (i) => event(i, { x: "abc"[i % 3], n: 1 })],
  [
    "sources in random order",
    "/n by /x at stored",
    (i) => times(3, (k) => event(30 * i + dice.real(), { mood: word(), x: `x${k}`, n: 1 })).sort((a, b) => a.createdAtMs - b.createdAtMs),
  ],
  ["numbered sensors", "/n by /sensorId at stored", (i) => event(i, { sensorId: i % 3, n: 1 })],
  ["daily weather", "/n by  at /date", (i) => event(0, { date: dateOf(i), weather: word(), n: 1 })],
  ["a data set sorted by series", "/n by /x at /date", (i) => event(0, { date: dateOf(i % 50), x: `x${i < 50}`, n: 1 })],
  ["a timestamp that is current", "/n by  at stored", (i) => event(i, { ts: start + i - 1, n: 1 })],
  ["a local time", "/n by  at stored", (i) => event(60 * i, { Time: start + 60 * i + (i < 50 ? 3600 : 7200), n: 1 })],
  ["a slow clock and a stray date", "/n by  at stored", (i) => event(i, { ts: i === 90 ? 2.08e9 : start + i - 3, n: 1 })],
  ["a shipper", "/n by  at stored", (i) => event(10 * Math.ceil(i / 10), { ts: start + i - 2, n: 1 })],
  ["hourly uploads", "/n by  at /ts", (i) => event(3600 * Math.ceil(i / 60), { ts: start + 60 * i, n: 1 })],
  ["a short recording", "/n by  at /ts", (i) => event(0, { ts: 1.6e9 + i / 10, n: 1 })],
  ["an import in a slow loop", "/n by  at /date", (i) => event(3 * i, { date: dateOf(i), n: 1 })],
  ["a thermostat's cycle", "/n by  at stored", (i) => event(300 * i, { heating: i % 2 ? "ON" : "OFF", n: 1 })],
  ["a state with long runs", "/n by  at stored", (i) => event(60 * i, { running: i % 40 < 20 ? "heat" : "idle", n: 1 })],
  ["a rare state", "/n by  at stored", (i) => event(60 * i, { running: i % 50 < 4 ? "heat" : "idle", n: 1 })],
  ["an import with a state", "/n by  at /ts", (i) => event(0, { ts: 1.6e9 + 60 * i, gear: "abc"[(i >> 4) % 3], n: 1 })],
  [
    "the states of named devices",
    "/n by /device at stored",
    (i) => times(3, (k) => event(60 * i + k, { device: `d${k}`, running: k > 0 && i % 40 < 12 ? "heat" : "idle", n: 1 })),
  ],
  [
    "the states of unnamed sources",
    "/n by /x at stored",
    (i) => times(2, (k) => event(60 * i + k, { running: i % 60 < 30 ? "heat" : "idle", x: `x${k}`, n: 1 })),
  ],
  ["a source with an outage", "/n by /x at stored", (i) => times(i > 40 && i < 70 ? 1 : 2, (k) => event(60 * i + k, { x: `x${k}`, n: 1 }))],
  ["sources with different rates", "/n by /x at stored", (i) => times(i % 10 ? 1 : 2, (k) => event(60 * i + k, { x: `x${k}`, n: 1 }))],
  ["irregular turns", "/n by  at stored", (i) => event(i * i + (i % 7) * 60 * i, { door: "ab"[i % 2], n: 1 })],
  ["turns within batches", "/n by  at stored", (i) => times(2, (k) => event(10 * i, { x: "ab"[k], n: 1 }))],
  ["batches with their own time", "/n by /x at stored", (i) => times(2, (k) => event(10 * i + 3, { ts: start + 10 * i, x: "ab"[k], n: 1 }))],
  ["consecutive versions", "/n by  at stored", (i) => event(i, { firmware: i < 50 ? "a" : "b", n: 1 })],
  ["irregular topics", "/n by /topic at stored", (i) => event(i + dice.real(), { topic: word(), n: 1 })],
  ["a duration and a boot time", "/time by  at stored", (i) => event(i, { time: i, booted_at: 1.7e9 + (i >> 6) })],
  ["a failing probe", "/ms by  at stored", (i) => event(i, { ms: null })],
  ["arrays of objects", " by  at stored", (i) => event(i, [{ n: 1 }])],
  [
    "collectd",
    "/values/0 by /host,/plugin,/plugin_instance,/type,/type_instance at stored",
    (i) => times(2, (core) => event(10 * i + 20, collectd(start + 10 * i, `${core}`))),
  ],
  ["an import whose time has an unknown name", "/batt by  at /tst", (i) => event(0, { batt: 90, tst: start - 6000 + 60 * i })],
  ["a clock with an unknown name", "/c by  at stored", (i) => event(i, { E: 1000 * (start + i), c: "97000" })],
  ["a counter of the size of a time", "/bytes by  at stored", (i) => event(i, { bytes: 1.5e9 + 1000 * i })],
])
  test(`the defaults fit ${name}`, () => {
    const { fields, by, time } = choose({}, new Sample(times(100, make)));
    assert.equal(`${fields} by ${by} at ${time}`, expected);
  });

const irregular = (make) => (i) => event(i * 20 + 19 * dice.real(), make(dice.between(0, 2)));

for (const [name, attributes, expected, make] of [
  ["sources without a telling name", {}, /set by="\/id"/, irregular((k) => ({ id: k, n: 20 * k + dice.real() }))],
  ["numbered sensors", { field: "/n" }, /set by="\/sensor"/, irregular((k) => ({ sensor: k, n: dice.real() }))],
  ["an explicit by", { by: "none" }, /^$/, irregular((k) => ({ id: k, n: 20 * k }))],
  ["a label that explains nothing", {}, /^$/, irregular((k) => ({ sky: `sky${k}`, n: dice.real() }))],
  ["booleans", { field: "/up" }, /such as true, are not numbers/, (i) => event(i, { up: true })],
  ["numbers with units", { field: "/cpu" }, /such as "1.5%", are not numbers/, (i) => event(i, { cpu: "1.5%" })],
  ["an array that is no longer published", {}, /^$/, (i) => event(i, i === 0 ? [{ n: 1 }] : { n: 1 })],
  ["a fourth field", {}, /such as \/temperature\.$/, (i) => event(i, { battery: 100, humidity: 45, link: 120, temperature: 21 })],
  ["an old time with an unknown name", {}, /set time="\/0"/, (i) => event(0, [1000 * (start - 90 * day + i), "97000.5"])],
  ["parallel arrays", {}, /one event per time/, (i) => event(i, { time: ["2026-01-01T00:00", "2026-01-01T01:00"], n: [1, 2] })],
  ["an array", {}, /\?each=element /, (i) => event(i, [{ n: 1 }])],
  ["a batch inside an object", {}, /\?each=\/a%26b\/metrics /, (i) => event(i, { links: [{}], "a&b": { metrics: [{ n: 1 }, { n: 2 }] } })],
])
  test(`the advice for ${name}`, () => {
    const [settings, sample] = [settingsOf((attribute) => attributes[attribute]), new Sample(times(100, make))];
    assert.match(advise(settings, sample, choose(settings, sample)).join(" "), expected);
  });

test("an attribute holds any list of fields", () => {
  for (const fields of [[""], ["/a", "/Max Temp"], ["/a /b"], ["/api key", "/x "]]) {
    const attributes = { field: formatList(fields, selectorSeparator) };
    assert.deepEqual(settingsOf((name) => attributes[name]).fields, fields);
  }
});
