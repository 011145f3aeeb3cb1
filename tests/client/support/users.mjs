// A gateway on which each user has private streams, and the tabs of one browser that use it.

import { randomUUID } from "node:crypto";
import { everything } from "../../support/closed_gateway.mjs";
import { as, dateIn, jwt, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { publish, subscriptionCount } from "../../support/http.mjs";
import { until, within } from "../../support/wait.mjs";

const secret = "a shared secret of more than 32 bytes";

/** For a `describe`. Each call of `addUser` creates a user whose inbox has one row, which is the user's name. */
export function gatewayWithUsers() {
  const settings = {
    "--tokens": operatorFile(tokenLines({ tester: everything })),
    "--jwt-keys": operatorFile(secret),
    "--jwt-grant": '{"subscribe":["inbox.{sub}"],"publish":["inbox.{sub}"]}',
    "--anonymous-grant": '{"subscribe":["news"]}',
    "--token-cookie": "session",
    "--revocations": "revocations",
  };
  const gateway = sharedGateway({ args: Object.entries(settings).flat() });

  async function addUser(name) {
    gateway.headers = as("tester");
    const sub = randomUUID();
    const inbox = `inbox.${sub}`;
    const sign = () => jwt("HS256", secret, { sub, jti: randomUUID(), exp: dateIn(3600) });
    const receive = (text) => publish(gateway, inbox, `"${text}"`, { query: `?key=${text}` });
    await receive(name);
    return {
      inbox,
      sign,
      receive,
      token: sign(),
      revoke: () => publish(gateway, "revocations", {}, { query: `?key=${sub}` }),
      hasSubscriptions: (count) => until(async () => (await subscriptionCount(gateway, inbox)) === count, `${count} subscriptions of ${name}`),
    };
  }
  return { gateway, addUser };
}

/** Runs in the page. */
function defineActions() {
  // Only the renewal of a token has such a long delay. `renew` runs it early.
  const { setTimeout } = window;
  window.setTimeout = (act, delay) => {
    if (delay > 3_000_000) window.renew = act;
    return setTimeout(act, delay);
  };
  /** The token function returns the elements of `tokens` in turn, and repeats the last one. */
  window.connect = ({ tokens, ...options } = {}) => {
    const token = tokens && (() => (tokens.length > 1 ? tokens.shift() : tokens[0]));
    window.client = window.streamld.createClient({ shared: true, retry: { minimum: 20, maximum: 100 }, token, ...options });
  };
  const client = () => window.client ?? window.streamld.pageClient();
  window.follow = (stream) =>
    new Promise((resolve) => {
      const seen = [];
      window.seen = seen;
      const options = { after: 0, onEvent: ({ payload }) => seen.push(payload), onState: (state) => state === "live" && resolve(`${seen}`) };
      client()
        .subscribe(stream, options)
        .closed.catch(({ code }) => resolve(code));
    });
  window.showTable = () =>
    new Promise((resolve) => {
      window.streamld.createStreamCollection({ match: "inbox.*" }, { client: window.client }).subscribe(({ rows, isReady, error }) => {
        window.seen = [...rows.values()];
        if (isReady || error) resolve(error?.code ?? `${window.seen}`);
      });
    });
  window.publish = (stream) =>
    client()
      .publish(stream, "sent")
      .then(
        ({ sequence }) => sequence,
        ({ code }) => code,
      );
  window.closeClient = () => client().close();
}

/** Loads a bundled client into the page. The actions use the default client until `connect` creates a shared one. */
export async function tabOf(page, script) {
  await page.addScriptTag({ content: `${script}\n(${defineActions})();` });
  const actions = ["connect", "follow", "showTable", "publish", "renew", "closeClient"];
  const callInPage = (name) => (argument) =>
    within(
      page.evaluate(([action, value]) => window[action](value), [name, argument]),
      name,
    );
  return {
    ...Object.fromEntries(actions.map((name) => [name, callInPage(name)])),
    page,
    sees: (expected) => page.waitForFunction((text) => `${window.seen}` === text, expected, { polling: 20 }),
    logIn: ({ token }) => page.context().addCookies([{ name: "session", value: token, url: page.url(), httpOnly: true }]),
    async openAnother() {
      const other = await page.context().newPage();
      await other.goto(page.url());
      return tabOf(other, script);
    },
  };
}
