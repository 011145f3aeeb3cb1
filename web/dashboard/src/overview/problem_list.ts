// The gateway's current problems, each with its remedy.

import { element, setText } from "../dom/element.js";
import { formatRoute, linkToStream } from "../route.js";

export interface Problem {
  readonly type: string;
  readonly severity: "error" | "warning" | "info";
  readonly description: string;
  readonly remedy: string;
  readonly stream?: string;
  readonly consumer?: string;
  /** The pattern that `consumer` reads, if it reads one. */
  readonly match?: string;
}

interface ProblemList {
  readonly element: HTMLElement;
  show(problems: readonly Problem[]): void;
}

const badges = {
  error: { label: "Error", classes: "badge badge--bad" },
  warning: { label: "Warning", classes: "badge" },
  info: { label: "Note", classes: "badge badge--quiet" },
};

/** Text between backticks. In a command, a quoted name can contain a backtick too. */
const codeSpan = /`((?:\\.|'[^']*'|[^`'\\])*)`/;

export function problemList(): ProblemList {
  const list = element("ul", "problems", { "aria-label": "Problems", tabindex: 0, hidden: true });
  let shown = "";
  const show = (problems: readonly Problem[]) => {
    list.hidden = problems.length === 0;
    // The numbers in a description change often, which must not disturb the focus or a selection.
    const identity = JSON.stringify(problems.map((problem) => ({ ...problem, description: "" })));
    if (identity !== shown) {
      const hadFocus = list.contains(document.activeElement);
      list.replaceChildren(...problems.map(problemItem));
      if (hadFocus) list.focus();
      shown = identity;
    }
    list.querySelectorAll(".problem__description").forEach((paragraph, index) => {
      setText(paragraph, sentence(problems[index]?.description ?? ""));
    });
  };
  return { element: list, show };
}

function problemItem(problem: Problem): HTMLElement {
  const { label, classes } = badges[problem.severity];
  const remedy = sentence(problem.remedy)
    .split(codeSpan)
    .map((part, index) => (index % 2 === 1 ? element("code", "", {}, part) : part));
  return element(
    "li",
    "problem",
    {},
    element("span", classes, {}, label),
    element("p", "problem__description"),
    element("p", "hint", {}, ...remedy, " ", linkTo(problem)),
  );
}

function linkTo({ type, stream, consumer, match }: Problem): HTMLElement | "" {
  if (match !== undefined) {
    const href = formatRoute({ view: "pattern-consumers", match });
    return element("a", "", { href }, "View consumers");
  }
  if (stream === undefined) return "";
  if (type.startsWith("capture-") && stream.endsWith("}")) {
    const search = stream.replace(/{.*/, "");
    return element(
      "a",
      "",
      { href: formatRoute({ view: "streams", search, order: "name" }) },
      "View streams",
    );
  }
  const view = consumer ? "consumers" : type === "schema-unusable" ? "schema" : undefined;
  const href = view ? formatRoute({ view, stream }) : linkToStream(stream);
  return element("a", "", { href }, `View ${view ?? "stream"}`);
}

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
