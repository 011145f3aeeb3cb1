// A payload in full, as published: JSON laid out over lines, another text as it is, bytes as a picture or a dump.

import { element, legible } from "../dom/element.js";
import { bytes } from "../dom/format.js";
import { bytesOf, type Content, hexDump } from "./content.js";
import { layOut } from "./json_text.js";

const colouredLength = 100_000; // Characters: each token costs an element.
const shownLength = 400_000;
const dumpedLength = 64 * 1024; // Characters of base64; a multiple of four.

export function payloadView(content: Content, contentType = ""): HTMLElement {
  const parts = content.form === "bytes" ? dumped(content.text, contentType) : written(content);
  const attributes = { role: "region", tabindex: 0, "aria-label": "Payload" };
  return element("pre", "inspector__payload", attributes, ...parts);
}

function written({ form, text }: Content): readonly (Node | string)[] {
  const shown = legible(text.slice(0, shownLength));
  const left = text.length - shownLength;
  const rest = left > 0 ? [`\n… ${bytes(left)} more. Use Copy to get the full text.`] : [];
  if (form === "text") return [shown, ...rest];
  const tokens = layOut(shown);
  if (text.length > colouredLength) return [tokens.map((token) => token.text).join(""), ...rest];
  return tokens.map(({ kind, text: part }) =>
    kind === "mark" ? part : element("span", `json__${kind}`, {}, part),
  );
}

/** Only what browsers show as a still picture: it runs no script. */
function dumped(base64: string, contentType: string): readonly (Node | string)[] {
  const dump = hexDump(bytesOf(base64.slice(0, dumpedLength)));
  const rest = base64.length > dumpedLength ? "\n… Use Download to get the full payload." : "";
  if (!/^image\/(png|jpeg|gif|webp|avif|bmp)$/.test(contentType)) return [dump, rest];
  const src = `data:${contentType};base64,${base64}`;
  return [
    element("img", "inspector__picture", { src, alt: "Image preview of the payload" }),
    dump,
    rest,
  ];
}
