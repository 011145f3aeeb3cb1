// One seeded run: a page opens views and publishes while its network, its backend and its gateway fail, and while
// its user loses and regains rooms, or logs out.

import assert from "node:assert/strict";
import { rename, rm } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { connect } from "../../support/client.mjs";
import { startCompanyProxy } from "../../support/company_proxy.mjs";
import { runToEnd } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { quoted, sqliteOk } from "../../support/process.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { generator } from "../../support/random.mjs";
import { until, within } from "../../support/wait.mjs";
import { viewKinds } from "./chaos_views.mjs";
import { Backend, startRoomGateway } from "./rooms.mjs";
import { sharedOptions } from "./shared_worker.mjs";
import { spiedNetwork } from "./spied_network.mjs";

const steps = 60;
const tokenLifetime = 3;
/** The gateway checks tokens four times per second, and a busy machine delays that. */
const accessMarginMs = 2000;

const subjectOf = (token) => token && JSON.parse(Buffer.from(token.split(".")[1], "base64url")).sub;

export class ChaosRun {
  #random;
  #option;
  #backend = new Backend([1, 2]);
  #views = new Set();
  #publishes = [];
  /** The time at which access ends, for each room that the user has left. */
  #left = new Map();
  #status = 0;
  #requests = 0;
  /** Counts the failed token requests, logins and invitations. An operation that began before one can be refused. */
  #disruptions = 0;
  /** While the user is logged out: the guest's `sub`, if any, the token function, and the views that have opened since. */
  #guest;
  #counter = 2;
  #network = spiedNetwork();
  #isShared;

  constructor(seed) {
    this.#random = generator(seed);
    this.#option = seed % 2 ? "token" : "authorize";
  }

  async run(t, transport) {
    this.gateway = await startRoomGateway(t, { engine: "sqlite" });
    const errorStatus = () => {
      this.#requests += 1;
      return this.#status;
    };
    this.proxy = await CutProxy.open(t, new URL(await startCompanyProxy(t, this.gateway, { errorStatus })));
    this.#backend.lifetime = tokenLifetime;
    const token = (names) => (this.#guest ? this.#guest.token() : this.#backend.authorize(names));
    const { options } = this.#network;
    this.#isShared = transport === "shared";
    const route = this.#isShared ? sharedOptions(t, this.proxy, options) : { transport, ...options };
    this.client = connect(t, this.proxy, { ...route, [this.#option]: token });
    t.after(() => {
      for (const view of this.#views) view.close();
    });
    await this.client.publish("room.1", 0); // A client that has never reached the gateway reports a wrong URL.

    const begunAt = Date.now();
    for (let step = 0; step < steps; step += 1) {
      await this.#pick(this.#actions)();
      await pause(this.#pick([0, 0, 5, 30, 150])); // This varies the interleaving, and no check depends on it.
      this.#noteExcuses();
    }
    await this.#settle();
    const seconds = (Date.now() - begunAt) / 1000;
    // With a retry delay of at least 100 ms for each of a few views, a loop without a delay would exceed these by far.
    assert.ok(this.#requests < 200 + 100 * seconds, `${this.#requests} requests in ${seconds} s`);
    assert.ok(this.#backend.calls.length < steps + 30 * seconds, `${this.#backend.calls.length} tokens in ${seconds} s`);
  }

  #pick(items) {
    return items[this.#random.between(0, items.length - 1)];
  }

  #room() {
    return this.#pick([...this.#backend.rooms]);
  }

  get #actions() {
    const weighted = [
      [5, () => this.#open(this.#pick(Object.keys(viewKinds)), this.#room())],
      [2, () => this.#openAgain()],
      [2, () => this.#close(this.#pick([...this.#views]))],
      [4, () => this.#publish(this.#room())],
      [3, () => this.#publishAsOperator(this.#room())],
      [2, () => this.#join()],
      [1, () => this.#leave()],
      [1, () => this.#inviteAgain(this.#pick([...this.#left.keys()]))],
      [this.#guest ? 8 : 1, () => (this.#guest ? this.#logIn() : this.#logOut())],
      [2, () => this.proxy.cut()],
      [2, () => this.#breakProxy()],
      [1, () => this.#breakTokenRoute()],
      [3, () => this.#repair()],
      [1, () => (this.#random.chance(0.5) ? this.#restart() : this.#restore())],
    ];
    return weighted.flatMap(([weight, action]) => Array(weight).fill(action));
  }

  #open(kind, room) {
    const view = Object.assign(
      viewKinds[kind](this.client, `room.${room}`, () => this.#readLog(room)),
      { kind, room, disruptions: this.#disruptions },
    );
    this.#views.add(view);
    this.#guest?.views.push(view);
    if (kind === "subscription") view.own = this.#publish(room);
  }

  /** Opens another view of a table. */
  #openAgain() {
    const view = this.#pick([...this.#views].filter(({ kind }) => kind === "table" || kind === "pattern"));
    if (view && !this.#left.has(view.room)) this.#open(view.kind, view.room);
  }

  async #readLog(room) {
    const { json } = await call(this.gateway, "GET", at(`room.${room}`, "/events?limit=1000"));
    return json.events ?? [];
  }

  #close(view) {
    if (this.#views.delete(view)) view.close();
  }

  #publish(room) {
    const entry = { room, value: ++this.#counter, disruptions: this.#disruptions, user: this.#guest ? this.#guest.user : "ann" };
    entry.settled = this.client.publish(`room.${room}`, entry.value, { key: `${entry.value % 3}` }).then(
      () => Object.assign(entry, { isStored: true }),
      (error) => Object.assign(entry, { error }),
    );
    this.#publishes.push(entry);
    return entry;
  }

  #publishAsOperator(room, value = ++this.#counter) {
    return publish(this.gateway, `room.${room}`, value, { query: `?key=${Math.abs(value) % 3}` });
  }

  async #join() {
    const room = ++this.#counter;
    await this.#publishAsOperator(room);
    this.#backend.rooms.add(room);
    this.#open(this.#pick(Object.keys(viewKinds)), room);
  }

  async #leave() {
    if (this.#backend.rooms.size === 1) return;
    const room = this.#room();
    this.#backend.rooms.delete(room);
    const revokes = this.#random.chance(0.5);
    if (revokes) await this.#backend.revoke(this.gateway);
    this.#left.set(room, Date.now() + accessMarginMs + (revokes ? 0 : 1000 * (tokenLifetime + 1)));
  }

  async #inviteAgain(room) {
    if (!this.#left.delete(room)) return;
    this.#backend.rooms.add(room);
    await this.#renew();
  }

  /** The page continues without a token, or as a user who has no rooms. */
  async #logOut() {
    const stranger = Object.assign(new Backend(), { user: "bob" });
    await this.#changeUser({ ...(this.#random.chance(0.5) ? stranger : { token: () => null }), views: [] });
    this.#openAgain();
  }

  async #logIn() {
    for (const { kind, received, values } of this.#guest.views)
      assert.deepEqual([...received, ...(values?.() ?? [])], [], `a ${kind} has Ann's data`);
    await this.#changeUser(undefined);
  }

  async #changeUser(guest) {
    const outlived = this.#publishes.filter(({ user }) => user || guest);
    const watches = [...this.#views].filter(({ calls }) => calls).map((view) => [view, view.calls()]);
    this.#guest = guest;
    const renewal = this.#renew();
    if (this.#random.chance(0.5)) this.#publish(this.#room());
    await renewal;

    for (const entry of outlived.filter(({ isOutlived }) => !isOutlived))
      Object.assign(entry, { isOutlived: true, attempts: this.#attemptsOf(entry).length });
    for (const view of [...this.#views].filter(({ values }) => values)) {
      assert.deepEqual(view.values(), [], `a ${view.kind} has the previous user's data`);
      view.received.length = 0;
      guest?.views.push(view);
    }
    await within(Promise.all(outlived.map(({ settled }) => settled)), "the end of the previous user's publishes");
    await until(() => watches.every(([view, calls]) => view.calls() > calls || view.state() === "closed"), "a call of each watch");
  }

  async #renew() {
    this.#backend.fault = () => {};
    await within(this.client.renewToken(), "a token");
    this.#disruptions += 1;
  }

  #breakProxy() {
    this.#status = this.#pick([200, 404, 404, 429, 502, 503]);
    if (this.#random.chance(0.7)) this.proxy.cut();
  }

  #breakTokenRoute() {
    const throws = this.#random.chance(0.5);
    this.#backend.fault = () => {
      this.#disruptions += 1;
      if (throws) throw new Error("the token route is down");
      return "<html>\n<p>Back shortly</p>\n</html>";
    };
  }

  #repair() {
    this.#status = 0;
    this.#backend.fault = () => {};
  }

  async #restart() {
    await this.gateway.kill9();
    await this.gateway.start();
  }

  /** The backup lacks one event that views may have received, and any publish that was pending meanwhile. */
  async #restore() {
    const { path } = this.gateway;
    for (const entry of this.#publishes) entry.mayBeLost ||= !entry.isStored;
    await sqliteOk(path, `VACUUM INTO ${quoted(`${path}.copy`)};`);
    await this.#publishAsOperator(this.#room());
    await this.gateway.kill9();
    for (const suffix of ["-wal", "-shm"]) await rm(path + suffix, { force: true });
    await rename(`${path}.copy`, path);
    const { code, stderr } = await runToEnd(["restore", path]);
    assert.equal(code, 0, stderr);
    await this.gateway.start();
  }

  /** A refusal stands if the user has left the room, or if a disruption has followed the operation's start. */
  #noteExcuses() {
    for (const one of [...this.#publishes.filter(({ error }) => error), ...[...this.#views].filter((view) => view.error())])
      one.isExcused ??= this.#left.has(one.room) || !!this.#guest || one.disruptions < this.#disruptions;
  }

  #assertExcused(one, error, what) {
    this.#noteExcuses();
    assert.equal(error.code, "forbidden", `${what}: ${error.message}`);
    assert.ok(one.isExcused, `${what} was refused`);
  }

  async #settle() {
    this.#repair();
    // This also reopens the refused views. It excuses nothing unless the user was logged out.
    await (this.#guest ? this.#logIn() : within(this.client.renewToken(), "a token"));
    await within(Promise.all(this.#publishes.map(({ settled }) => settled)), "all publishes");
    const isStarting = (view) => view.state() === "connecting";
    await until(() => ![...this.#views].some(isStarting), "no view to be connecting");
    await until(() => Date.now() > Math.max(...this.#left.values()), "the end of withdrawn access");
    for (const room of this.#left.keys()) await this.#publishAsOperator(room, -1);
    for (const room of this.#backend.rooms) await this.#publishAsOperator(room);

    const logs = new Map();
    for (const room of [...this.#backend.rooms, ...this.#left.keys()]) logs.set(room, await this.#readLog(room));
    this.#checkPublishes(logs);
    for (const room of this.#left.keys()) logs.delete(room);
    for (const view of this.#views) await this.#checkView(view, logs);
    for (const view of this.#views) assert.ok(!view.received.includes(-1), `a ${view.kind} has an event after its access has ended`);
  }

  #checkPublishes(logs) {
    for (const entry of this.#publishes) {
      const copies = logs.get(entry.room).filter(({ payload }) => payload === entry.value).length;
      if (entry.error?.code === "user-changed") assert.ok(entry.isOutlived, `publish ${entry.value} was rejected without a change of user`);
      else if (entry.error) this.#assertExcused(entry, entry.error, `publish ${entry.value}`);
      this.#checkAttempts(entry);
      assert.ok(copies === 1 || (copies === 0 && (entry.error || entry.mayBeLost)), `publish ${entry.value} is stored ${copies} times`);
    }
  }

  #attemptsOf({ value }) {
    return this.#network.publishes.filter(({ payload }) => payload === value);
  }

  /** The publishes of an anonymous guest continue when Ann returns. */
  #checkAttempts(entry) {
    const attempts = this.#attemptsOf(entry);
    for (const { token } of attempts) assert.equal(subjectOf(token), entry.user ?? (token && "ann"), `the user of publish ${entry.value}`);
    // A worker hears of the change a little later than its page.
    if (entry.isOutlived && !this.#isShared) assert.equal(attempts.length, entry.attempts, `publish ${entry.value} was sent after its user had left`);
  }

  async #checkView(view, logs) {
    const what = `the ${view.kind} of room ${view.room}`;
    const log = view.kind === "pattern" ? [...logs.values()].flat() : logs.get(view.room);
    const difference = () => (log ? view.difference(log) : "it is still permitted");
    await until(() => view.error() || (view.state() === "live" && !difference()), what).catch(() =>
      assert.fail(`${what} is ${view.state()}: ${difference()}`),
    );
    const isReopened = log && view.kind !== "subscription" && view.kind !== "watch";
    if (isReopened) assert.equal(view.error(), undefined, `${what} has not recovered`);
    if (view.error()) this.#assertExcused(view, view.error(), what);
    else if (view.own?.isStored && !view.own.mayBeLost && !view.hasGap)
      assert.ok(view.received.includes(view.own.value), `${what} has missed the publish that followed it`);
  }
}
