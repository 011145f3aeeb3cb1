// Publishes one event, as typed or as it was stored: by a request of its own, since a browser that reads the payload as
// JSON may lose digits of its numbers.

import { button, element } from "../dom/element.js";
import { field, Outcome, onSubmit } from "../dom/form_parts.js";
import { bytes, count } from "../dom/format.js";
import type { SidePane } from "../dom/side_pane.js";
import { publish } from "../gateway/commands.js";
import { GatewayError, readJson, streamPath } from "../gateway/rest.js";
import type { StreamInfo } from "../gateway/stream_info.js";
import { readAmount, times } from "../retention/rule.js";
import { linkToStream } from "../route.js";
import { bytesOf, type Content, sizeOf } from "./content.js";
import type { EventRow } from "./event_row.js";

/** What the form begins with. */
type Draft = Content & Pick<EventRow, "key" | "isSnapshot" | "contentType">;

const usualType = "application/json";
let last: Draft = { form: "json", text: '{"hello":"world"}', isSnapshot: false }; // One rarely publishes once.

/** Opens the form beside a list. */
export function publishButton(side: SidePane, stream: string): HTMLElement {
  return button("button", "Publish", () => openPublishForm(side, stream, last));
}

export function openPublishForm(side: SidePane, stream: string, draft: Draft): void {
  side.open("Publish", (close) => {
    const bar = element("header", "pane__bar", {}, element("h2", "pane__title", {}, "Publish"));
    bar.append(button("button button--quiet", "Close", close));
    return element("div", "inspector", {}, bar, publishForm(stream, draft));
  });
  side.element.querySelector<HTMLElement>(stream ? "textarea" : "input")?.focus();
}

function publishForm(stream: string, draft: Draft): HTMLElement {
  const { contentType = usualType } = draft;
  const name = textField("stream", { required: true, value: stream });
  const key = textField("key", { placeholder: "optional", value: draft.key });
  const ttl = textField("ttl", { placeholder: "no limit", title: "For example, 30 s or 5 min" });
  const payload = payloadField(draft, contentType);
  const isSnapshot = element("input", "", { name: "snapshot", type: "checkbox" });
  isSnapshot.checked = draft.isSnapshot;
  const outcome = new Outcome();
  const send = element("button", "button button--main", { type: "submit" }, "Publish");
  const form = element(
    "form",
    "pane__form",
    {},
    field("Stream", name),
    payload.element,
    element("div", "range__fields", {}, field("Key", key), field("Time to live", ttl)),
    element(
      "label",
      "pane__check",
      {},
      isSnapshot,
      "Mark as a snapshot (contains the complete state)",
    ),
    element("div", "actions", {}, send, outcome.element),
  );

  let attempt = newAttempt();
  form.addEventListener("input", () => {
    attempt = newAttempt();
  });
  form.addEventListener("keydown", ({ key: pressed, ctrlKey, metaKey }) => {
    if (pressed === "Enter" && (ctrlKey || metaKey)) form.requestSubmit();
  });
  onSubmit(form, outcome, async () => {
    const options = {
      key: key.value,
      ttl: readTtl(ttl.value, key.value),
      isSnapshot: isSnapshot.checked,
      contentType,
      attempt,
    };
    const [target, body] = [name.value, payload.read()];
    await checkTarget(target);
    const { sequence } = await publish(target, body, options);
    attempt = newAttempt();
    const link = element("a", "", { href: linkToStream(target) }, target);
    outcome.succeed(`Published as event ${count(sequence)} of `, link);
  });
  return form;
}

/** The form accepts any stream name, so hiding its button on a captured or closed stream is not enough. */
async function checkTarget(stream: string): Promise<void> {
  // A request for these names would go to another path, even if they were encoded.
  if (stream === "." || stream === "..")
    throw new Error(`A stream cannot be named "${stream}". Choose another name.`);
  const info = await readJson<StreamInfo>(streamPath(stream)).catch((error: unknown) => {
    // The stream may be new, or the token may only publish.
    if (error instanceof GatewayError && (error.status ?? 500) < 500) return undefined;
    throw error;
  });
  if (!info && stream !== stream.trim())
    throw new Error(`The name "${stream}" begins or ends with a space. Remove the space.`);
  if (info?.closed) throw new Error("This stream is closed, so it accepts no more events.");
  if (info?.capture)
    throw new Error(
      `This stream follows the table ${info.capture.table}. Change the table instead.`,
    );
}

/** Bytes cannot be typed: they go out as they were stored. */
function payloadField(
  draft: Draft,
  contentType: string,
): { readonly element: HTMLElement; readonly read: () => string | Uint8Array<ArrayBuffer> } {
  if (draft.form === "bytes") {
    const words = `Payload: ${bytes(sizeOf(draft))} of ${contentType}, sent unchanged`;
    return { element: element("p", "", {}, words), read: () => bytesOf(draft.text) };
  }
  const attributes = { name: "payload", rows: 8, spellcheck: false };
  const input = element("textarea", "field__input pane__payload", attributes);
  input.value = draft.text;
  const read = () => {
    const { value: text } = input;
    if (contentType === usualType) last = { form: "json", text, isSnapshot: false };
    if (draft.form === "json") checkJson(text);
    return text;
  };
  const label = `Payload (${contentType === usualType ? "JSON" : contentType})`;
  return { element: field(label, input), read };
}

// randomUUID() exists only where the page came over HTTPS or from this machine.
const newAttempt = (): string => crypto.getRandomValues(new Uint32Array(4)).join("-");

const textField = (
  name: string,
  attributes: Readonly<Record<string, string | boolean | undefined>>,
): HTMLInputElement => element("input", "field__input", { name, maxlength: 512, ...attributes });

function readTtl(text: string, key: string): number | undefined {
  if (!text.trim()) return undefined;
  const seconds = readAmount(text, times);
  if (!seconds) throw new Error("Time to live: enter a value such as 30 s or 5 min.");
  if (!key) throw new Error("An event with a time to live needs a key.");
  return seconds;
}

function checkJson(text: string): void {
  if (!text.trim()) throw new Error("Enter a payload.");
  try {
    JSON.parse(text);
  } catch (error) {
    throw new Error(
      `The payload is not valid JSON: ${error instanceof Error ? error.message : error}`,
    );
  }
}
