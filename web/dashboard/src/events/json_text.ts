// Lays JSON text out over lines without reading its values, so that numbers and member order stay as published.

export type TokenKind = "name" | "string" | "number" | "word" | "mark";

export interface Token {
  readonly kind: TokenKind;
  readonly text: string;
}

/** The last string may have been cut. */
const parts = /"[^"\\]*(?:\\.[^"\\]*)*"?|[{}[\],:]|[^\s{}[\],:"]+/g;

export function layOut(json: string): readonly Token[] {
  const found = json.match(parts) ?? [];
  let depth = 0;
  return found.map((text, index): Token => {
    const next = found[index + 1] ?? "";
    if (!/^[{}[\],:]$/.test(text)) return { kind: kindOf(text, next), text };
    if (isOpening(text)) depth += 1;
    if (isClosing(text)) depth -= 1;
    return { kind: "mark", text: spaced(text, found[index - 1] ?? "", next, newLine(depth)) };
  });
}

/** Returns the name and the JSON text of each member of an object. */
export function membersOf(object: string): readonly (readonly [string, string])[] {
  const members: [string, string][] = [];
  let [depth, name, value] = [0, "", ""];
  for (const token of object.match(parts) ?? []) {
    if (depth === 1 && token === ":") [name, value] = [value, ""];
    else if (depth === 1 && name && (token === "," || token === "}")) {
      members.push([JSON.parse(name), value]);
      value = "";
    } else if (depth > 0) value += token;
    depth += Number(isOpening(token)) - Number(isClosing(token));
  }
  return members;
}

/** True if the text is a JSON number. */
export const isNumeral = (text: string): boolean =>
  /^-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?$/i.test(text);

const isOpening = (text: string): boolean => text === "{" || text === "[";
const isClosing = (text: string): boolean => text === "}" || text === "]";

/** What is empty stays on one line. */
function spaced(mark: string, before: string, next: string, line: string): string {
  if (mark === ":") return ": ";
  if (mark === ",") return `,${line}`;
  if (isOpening(mark)) return isClosing(next) ? mark : `${mark}${line}`;
  return isOpening(before) ? mark : `${line}${mark}`;
}

const newLine = (depth: number): string => `\n${"  ".repeat(depth)}`;

function kindOf(text: string, next: string): TokenKind {
  if (text.startsWith('"')) return next === ":" ? "name" : "string";
  return /^[-\d]/.test(text) ? "number" : "word";
}
