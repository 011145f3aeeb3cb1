// A client that can be kept away from its gateway while something happens there.

import { connect } from "../../support/client.mjs";
import { CutProxy } from "../../support/proxy.mjs";

/** `away(work)`: the client hears nothing of the work, and must connect again after it. */
export async function connectWithAbsence(t, gateway, options) {
  const proxy = await CutProxy.open(t, gateway);
  const away = async (work) => {
    proxy.goSilent();
    await work();
    proxy.speakAgain();
    proxy.cut();
  };
  return { client: connect(t, proxy, options), proxy, away };
}
