// Explains why a view has no data, optionally with a command that publishes some.

import { element } from "../dom/element.js";
import { publishCommand } from "../events/first_steps.js";

export interface Explanation {
  readonly title: string;
  readonly hint: string;
  readonly example?: { readonly stream: string; readonly payload: string; readonly key: string };
}

export function emptyState() {
  const place = element("div", "split__empty", { hidden: true });
  let shown = "";
  const show = (explanation: Explanation | undefined) => {
    place.hidden = !explanation;
    if (!explanation || JSON.stringify(explanation) === shown) return;
    shown = JSON.stringify(explanation);
    const { title, hint, example } = explanation;
    const heading = element("h2", "first__title", {}, title);
    const section = element("section", "first", {}, heading, element("p", "", {}, hint));
    if (example) section.append(publishCommand(example.stream, example.payload, example.key));
    place.replaceChildren(section);
  };
  return { element: place, show };
}
