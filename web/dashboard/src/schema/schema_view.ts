// The JSON Schema that applies to a stream: its mode, its origin, its violations and its text.

import { copyButton } from "../dom/copy_button.js";
import { element, setText } from "../dom/element.js";
import { plural } from "../dom/format.js";
import { repeat } from "../dom/schedule.js";
import { commandLine } from "../events/first_steps.js";
import { payloadView } from "../events/payload_view.js";
import { curl } from "../gateway/curl.js";
import { complaintOf, readText, streamPath } from "../gateway/rest.js";
import { refreshPause } from "../gateway/stream_info.js";
import { describeOrigin } from "../retention/origin.js";

/** The response has none of these fields if no schema applies. */
interface AppliedSchema {
  readonly mode?: "enforce" | "count";
  readonly source?: string;
  readonly prefix?: string;
  readonly misfits?: number;
  readonly warnings?: readonly string[];
  /** Why the schema cannot be used. The response then has no `schema` field. */
  readonly fault?: string;
}

export function showSchema(outlet: HTMLElement, stream: string, signal: AbortSignal): void {
  const notice = element("p", "notice", { role: "status", "data-tone": "bad" });
  const summary = element("div", "", {}, element("p", "hint", {}, "Loading…"));
  const source = element("div");
  outlet.append(element("div", "schema", { tabindex: 0 }, notice, summary, source));
  let shownResponse = "";
  let shownText: string | undefined;

  const show = (response: string) => {
    const applied = JSON.parse(response) as AppliedSchema;
    summary.replaceChildren(applied.mode ? summaryCard(applied) : noSchema(stream));
    // A new violation must not reset the selection or the focus in the schema's text.
    const text = schemaText(response, applied);
    if (text !== shownText) source.replaceChildren(...(text ? [sourceCard(text)] : []));
    shownText = text;
  };
  const refresh = async () => {
    try {
      const response = await readText(streamPath(stream, "/schema"), signal);
      notice.replaceChildren();
      if (response !== shownResponse) show(response);
      shownResponse = response;
    } catch (error) {
      const reason = complaintOf(error);
      if (!reason) return;
      setText(notice, `The schema could not be loaded: ${reason}`);
      if (!shownResponse) summary.replaceChildren();
    }
  };
  void repeat(refresh, refreshPause, signal);
}

/** Cuts the schema out of the response, because JSON.parse() would round large numbers. */
function schemaText(response: string, { warnings }: AppliedSchema): string | undefined {
  const field = '"schema":'; // Within a string, these quotes would be escaped.
  const start = response.indexOf(field);
  const end = response.lastIndexOf(warnings ? ',"warnings":[' : "}");
  return start < 0 ? undefined : response.slice(start + field.length, end).trim();
}

function summaryCard(applied: AppliedSchema): HTMLElement {
  const { mode, prefix, misfits = 0, warnings = [], fault } = applied;
  const facts = element("dl", "schema__facts");
  const add = (name: string, ...value: readonly (Node | string)[]) =>
    facts.append(element("dt", "", {}, name), element("dd", "", {}, ...value));
  add(
    "Mode",
    mode === "enforce"
      ? "Enforce: the gateway rejects events that violate the schema."
      : "Count: the gateway stores events that violate the schema, and counts them.",
  );
  add("Origin", describeOrigin(applied));
  const scope = prefix === undefined ? "" : " Includes all streams that inherit the schema.";
  const period = `Counted on this gateway since it started or since the schema changed.${scope}`;
  add("Violations", plural(misfits, "event"), element("p", "hint", {}, period));
  if (fault !== undefined) {
    const text = `Every event counts as a violation, because the schema cannot be used: ${fault}`;
    add("Error", element("p", "outcome", { "data-tone": "bad" }, text));
  }
  const items = warnings.map((warning) => element("li", "", {}, warning));
  if (items.length > 0) add("Warnings", element("ul", "schema__warnings", {}, ...items));
  return element("section", "card", {}, element("h2", "", {}, "JSON Schema"), facts);
}

function sourceCard(text: string): HTMLElement {
  const title = element("h2", "pane__title", {}, "Definition");
  const copy = copyButton("button button--quiet", () => text);
  const bar = element("div", "pane__bar", {}, title, copy);
  const view = payloadView({ form: "json", text });
  view.setAttribute("aria-label", "Schema definition");
  return element("section", "card schema__source", {}, bar, view);
}

function noSchema(stream: string): HTMLElement {
  return element(
    "section",
    "card first",
    {},
    element("h2", "first__title", {}, "No schema"),
    element(
      "p",
      "",
      {},
      "This stream accepts any payload. To validate new events, set a JSON Schema:",
    ),
    commandLine(curl("-X PUT --data-binary @schema.json", streamPath(stream, "/schema"))),
  );
}
