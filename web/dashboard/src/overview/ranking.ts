// A short table of links, ordered by a number that is also drawn as a bar.

import { element, setText } from "../dom/element.js";

export interface RankingRow {
  /** Identifies the row across updates. */
  readonly key: string;
  readonly href: string;
  /** One text for each column. The first is the link, the last is `value` as text. */
  readonly cells: readonly string[];
  readonly value: number;
  readonly warning?: string;
}

export interface Ranking {
  readonly element: HTMLElement;
  /** `whyEmpty` replaces the table if there are no rows. */
  show(rows: readonly RankingRow[], whyEmpty: string): void;
}

interface RowView {
  readonly element: HTMLElement;
  show(row: RankingRow, greatest: number): void;
}

export function ranking(name: string, title: string, columns: readonly string[]): Ranking {
  const headings = columns.map((text) => element("th", "", { scope: "col" }, text));
  const head = element("thead", "", {}, element("tr", "", {}, ...headings));
  const body = element("tbody");
  const table = element("table", "ranking__table", { "aria-label": title }, head, body);
  const empty = element("p", "ranking__empty");
  const heading = element("h2", "card__title", {}, title);
  let views = new Map<string, RowView>();

  const show = (rows: readonly RankingRow[], whyEmpty: string) => {
    table.hidden = rows.length === 0;
    empty.hidden = !table.hidden;
    setText(empty, whyEmpty);
    views = new Map(rows.map(({ key }) => [key, views.get(key) ?? rowView(columns.length)]));
    for (const row of rows) views.get(row.key)?.show(row, rows[0]?.value ?? 1);
    const ordered = [...views.values()].map((view) => view.element);
    setChildren(body, ordered);
  };
  const classes = `card ranking ranking--${name}`;
  return { element: element("section", classes, {}, heading, table, empty), show };
}

/** Keeps the keyboard focus, which an element loses when it is moved. */
function setChildren(parent: HTMLElement, children: readonly HTMLElement[]): void {
  const isUnchanged =
    parent.childElementCount === children.length &&
    children.every((child, index) => parent.children[index] === child);
  if (isUnchanged) return;
  const focused = document.activeElement;
  parent.replaceChildren(...children);
  if (focused instanceof HTMLElement && parent.contains(focused))
    focused.focus({ preventScroll: true });
}

function rowView(columnCount: number): RowView {
  const link = element("a", "ranking__link");
  const warning = element("span", "badge badge--bad");
  const middle = Array.from({ length: columnCount - 2 }, () => element("td", "is-quiet"));
  const value = element("span", "ranking__value");
  const bar = element("span", "meter__done");
  const meter = element("span", "meter", { "aria-hidden": "true" }, bar);
  const first = element("td", "", {}, element("div", "ranking__name", {}, link, warning));
  const last = element("td", "", {}, element("div", "ranking__amount", {}, meter, value));

  const show = (row: RankingRow, greatest: number) => {
    [link, ...middle, value].forEach((target, index) => {
      setText(target, row.cells[index] ?? "");
      target.title = target.textContent ?? "";
    });
    link.href = row.href;
    warning.hidden = !row.warning;
    setText(warning, row.warning ?? "");
    bar.style.inlineSize = `${((100 * row.value) / greatest).toFixed(1)}%`;
  };
  return { element: element("tr", "", {}, first, ...middle, last), show };
}
