// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// Users of a static page log in through an OpenID provider, and the gateway gives each user their own streams.
// The test needs real time, because the provider, the gateway and the client must agree that a token has expired.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { sharedBrowser } from "../support/browser.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { bearer } from "../support/credentials.mjs";
import { at, call, publish, subscriptionCount } from "../support/http.mjs";
import { metric } from "../support/metrics.mjs";
import { scaled } from "../support/scale.mjs";
import { until, within } from "../support/wait.mjs";
import { serveLoginPage, startProvider } from "./support/login_provider.mjs";

const audience = "https://events.example";
const grant = JSON.stringify({ subscribe: ["user.{sub}.*"] });
// Without the percent-encoding, the grant of the first user would cover the inbox of the second.
const accounts = [
  { sub: "a", inbox: "user.a.inbox", transport: "websocket" },
  { sub: "a.b", inbox: "user.a%2Eb.inbox", transport: "sse" },
];

/** The header and the claims of a JWT, as one object. */
const decode = (jwt) => Object.assign(...jwt.split(".", 2).map((part) => JSON.parse(Buffer.from(part, "base64url"))));
const haveExpired = (tokens) => tokens.every(({ exp }) => exp * 1000 <= Date.now());

/** Logs in. `tokens` collects the tokens that the page sends to the gateway over the account's transport. */
async function logIn(page, account) {
  const tokens = [];
  const note = (jwt) => jwt && tokens.push(decode(jwt));
  if (account.transport === "sse") page.on("request", (request) => note(request.headers().authorization?.replace("Bearer ", "")));
  else page.on("websocket", (socket) => socket.on("framesent", ({ payload }) => note(JSON.parse(payload).token)));
  await page.context().route(
    ({ hostname }) => hostname !== "127.0.0.1",
    (route) => route.abort(),
  );

  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByLabel("User").fill(account.sub);
  await page.getByRole("button", { name: "Continue" }).click();
  await page.waitForFunction(() => window.client?.status.state === "open");
  return { ...account, page, tokens };
}

/** Publishes to every inbox until `stop`. Each inbox has at least `count` events. */
function keepPublishing(gateway) {
  let isStopped = false;
  const publisher = { count: 0 };
  const done = (async () => {
    for (let n = 1; !isStopped; n += 1) {
      for (const { sub, inbox } of accounts) await publish(gateway, inbox, { to: sub, n });
      publisher.count = n;
      await pause(50); // This sets the pace only.
    }
  })();
  publisher.stop = () => {
    isStopped = true;
    return done;
  };
  return publisher;
}

/** Waits until both subscriptions of every user have received the event with this number. */
async function receiveThrough(users, last) {
  const hasArrived = (n) => Object.values(window.received).every((events) => events.some(({ sequence }) => sequence >= n));
  for (const { page } of users) await page.waitForFunction(hasArrived, last, { polling: 50 });
}

async function assertPrivate([first, second]) {
  const failure = (stream) => window.client.subscribe(stream, { after: 0, onEvent() {} }).closed.catch(({ code }) => code);
  assert.equal(await within(first.page.evaluate(failure, second.inbox), "the rejection of the first user"), "forbidden");
  assert.equal(await within(second.page.evaluate(failure, first.inbox), "the rejection of the second user"), "forbidden");
}

async function rotateKey({ provider, gateway, users, publisher }) {
  const updates = () => gateway.stderr.split("JWT keys updated").length;
  const updatesBefore = updates();
  provider.rotateKey("second");
  for (const { sub, tokens } of users) {
    assert.equal(tokens[0].kid, "first");
    await until(() => tokens.at(-1).kid === "second", `${sub} sends a token with the new key`);
    await until(() => haveExpired(tokens.filter(({ kid }) => kid === "first")), `the earlier tokens of ${sub} expire`);
  }
  await until(() => updates() > updatesBefore, "the gateway logs the new keys");
  await receiveThrough(users, publisher.count + 2); // Only a token with the new key can read this event.
}

async function interruptProvider({ provider, gateway, users, publisher }) {
  const failures = () => metric(gateway, "streamld_jwks_fetches_total", { result: "failure" });
  const failuresBefore = await failures();
  const unexpired = await provider.longLivedToken("a"); // A page's token could expire too early on a busy machine.
  await provider.stop();

  gateway.signal("SIGHUP");
  await until(async () => (await failures()) > failuresBefore, "the gateway counts a failed fetch");
  await until(() => gateway.stderr.includes("cannot fetch the JWT keys"), "the gateway logs the failed fetch");
  const answer = await call(gateway, "GET", at("user.a.inbox", "/events"), { headers: bearer(unexpired), fresh: true });
  assert.equal(answer.status, 200, answer.text);

  for (const { sub, inbox, page, tokens } of users) {
    const isClosed = async () => (await page.evaluate(() => window.client.status.state)) !== "open";
    const isCutOff = async () => haveExpired(tokens) && (await isClosed()) && (await subscriptionCount(gateway, inbox)) === 0;
    await until(isCutOff, `the tokens of ${sub} expire, and the gateway ends their connections`);
  }
  const missed = publisher.count + 5;
  await until(() => publisher.count >= missed, "events are published while the users are disconnected");
  for (const { page } of users) assert.ok((await page.evaluate(() => window.received.inbox.length)) < missed);

  await provider.start();
  await receiveThrough(users, missed);
}

describe("a login through an OpenID provider", () => {
  const open = sharedBrowser();

  test("gives each user exactly their own events, across a key rotation and an outage of the provider", async (t) => {
    const origin = await serveLoginPage(t);
    const provider = await startProvider(t, { origin, audience, tokenSeconds: scaled(5, 10) });
    const { issuer } = provider;
    const gateway = await startClosedGateway(t, {}, [
      "--oidc-issuer",
      issuer,
      "--jwt-audience",
      audience,
      "--jwt-grant",
      grant,
      "--allow-origin",
      origin,
    ]);
    const users = [];
    for (const account of accounts) {
      const query = new URLSearchParams({ issuer, gateway: gateway.base, transport: account.transport });
      users.push(await logIn(await open(t, `${origin}/?${query}`), account));
    }

    const publisher = keepPublishing(gateway);
    try {
      await receiveThrough(users, 1);
      await assertPrivate(users);
      await rotateKey({ provider, gateway, users, publisher });
      await interruptProvider({ provider, gateway, users, publisher });
      await receiveThrough(users, publisher.count + 2);
    } finally {
      await publisher.stop();
    }

    await receiveThrough(users, publisher.count);
    for (const { sub, inbox, page } of users) {
      const own = Array.from({ length: publisher.count }, (_, i) => ({ stream: inbox, sequence: i + 1, payload: { to: sub, n: i + 1 } }));
      assert.deepEqual(await page.evaluate(() => window.received), { inbox: own, pattern: own });
    }
  });
});
