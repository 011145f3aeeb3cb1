// Creates the parts of a chart. Text is never interpreted as markup.

export function part<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  name: string,
  ...children: (Node | string)[]
) {
  const made = document.createElement(tag);
  made.className = `streamld-${name}`;
  if (tag === "button") made.setAttribute("type", "button");
  made.append(...children);
  return made;
}

/** Writes only changes, so that screen readers do not repeat a text. Escapes the characters that reverse a name. */
export function setText(target: Element, text: string): void {
  const shown = text.replace(
    /[\u202a-\u202e\u2066-\u2069]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16)}`,
  );
  if (target.textContent !== shown) target.textContent = shown;
}
