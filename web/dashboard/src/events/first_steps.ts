// What somebody sees who has no events yet: the command that publishes the first one.

import { copyButton } from "../dom/copy_button.js";
import { element } from "../dom/element.js";
import { access } from "../gateway/access.js";
import { curl } from "../gateway/curl.js";
import { streamPath } from "../gateway/rest.js";

export function firstSteps(title: string, stream: string, key = ""): HTMLElement {
  return element(
    "section",
    "first",
    {},
    element("h2", "first__title", {}, title),
    element(
      "p",
      "",
      {},
      "Run this command in a terminal to publish an event. This page updates automatically.",
    ),
    publishCommand(stream, '{"hello":"world"}', key),
  );
}

export function publishCommand(stream: string, payload: string, key: string): HTMLElement {
  const query = key && `?${new URLSearchParams({ key })}`;
  // Good for every curl: `--json` came with 7.82.
  return commandLine(curl(`-d '${payload}'`, streamPath(stream, `/events${query}`)));
}

/** A shell command with a button that copies it. */
export function commandLine(command: string): HTMLElement {
  const code = element("code", "first__command", { tabindex: 0 }, command);
  const copy = copyButton("button", () => command);
  return element("div", "first__line", {}, code, copy);
}

export function noStreams(): HTMLElement {
  // The store may have streams that the token cannot read, and the example pages send no token.
  if (access.value.token !== undefined)
    return firstSteps("No streams are visible to your token", "demo");
  const steps = firstSteps("No streams yet", "demo");
  steps.append(examples());
  return steps;
}

/** Pages that the gateway serves for people to copy. */
function examples(): HTMLElement {
  const link = (file: string, name: string) =>
    element("a", "", { href: `./examples/${file}` }, name);
  return element(
    "p",
    "",
    {},
    "To subscribe from your own web page, start from an example: ",
    link("eventsource.html", "EventSource"),
    ", ",
    link("websocket.html", "WebSocket"),
    ", ",
    link("client.html", "client library"),
    ".",
  );
}
