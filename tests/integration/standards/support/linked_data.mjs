// What a JSON-LD processor makes of the gateway's answers. Contexts are fetched from the gateway alone.

import jsonld from "jsonld";
import { call } from "../../../support/http.mjs";

export const namespace = "https://openfaster.org/streamld#";

export function expand(gateway, document) {
  const documentLoader = async (documentUrl) => {
    if (!documentUrl.startsWith(`${gateway.base}/`)) throw new Error(`not the gateway's: ${documentUrl}`);
    const answer = await call(gateway, "GET", documentUrl.slice(gateway.base.length));
    if (answer.status !== 200) throw new Error(`${documentUrl}: ${answer.status}`);
    return { documentUrl, document: answer.json };
  };
  return jsonld.expand(document, { base: gateway.base, documentLoader });
}

/** The members and types of a message that are not in StreamLD's namespace once it is expanded; a payload may be anything. */
export async function strays(gateway, message) {
  const [node] = await expand(gateway, message);
  return straysOf(message, node ?? {});
}

function straysOf(message, node) {
  const found = (node["@type"] ?? ["no type"]).filter((type) => !type.startsWith(namespace));
  const members = Object.entries(message).filter(([name]) => !name.startsWith("@"));
  for (const [name, value] of members) {
    const expanded = node[`${namespace}${name}`];
    if (!expanded) found.push(name);
    else if (name === "event") found.push(...straysOf(value, expanded[0]));
    else if (name === "events") found.push(...value.flatMap((event, i) => straysOf(event, expanded[0]["@list"][i])));
  }
  return found;
}
