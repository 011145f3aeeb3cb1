// Shows a collection in each of its states: connecting, live, pending, rejected, stale and revoked.

import { StreamldError } from "@streamld/client";
import type { CollectionView } from "@streamld/client/react";
import type { ReactNode } from "react";
import { NoResponseError } from "./api.js";

interface Props<Row> {
  title: string;
  view: CollectionView<Row>;
  /** The error of the user's last change. */
  rejection?: Error | undefined;
  /** Returns the cells of a row. */
  children: (row: Row, key: string) => ReactNode;
}

export function Table<Row>({ title, view, rejection, children }: Props<Row>) {
  if (view.error instanceof StreamldError && view.error.code === "forbidden")
    return <p role="alert">Your access to this tenant was revoked.</p>;
  if (view.error) return <p role="alert">{view.error.message}</p>;

  const rows = [...view.rows].sort(([a], [b]) => a.localeCompare(b));
  return (
    <>
      <header>
        <h3>{title}</h3>
        <span role="status">{statusOf(view)}</span>
      </header>
      <table aria-label={title}>
        <tbody>
          {rows.map(([key, row]) => (
            <tr key={key} aria-busy={view.pending.has(key)}>
              {children(row, key)}
            </tr>
          ))}
        </tbody>
      </table>
      {view.isReady && rows.length === 0 && <p>This table is empty.</p>}
      {view.stale && <p role="alert">These rows may be out of date.</p>}
      {rejection && <p role="alert">{explain(rejection)}</p>}
    </>
  );
}

function explain(rejection: Error) {
  if (rejection instanceof NoResponseError)
    return `${rejection.message} If it still saves the change, the table will show it.`;
  return `The change failed. ${rejection.message}`;
}

function statusOf({ state, pending, stale }: CollectionView) {
  if (state !== "live") return "Connecting…";
  if (pending.size > 0) return "Saving…";
  return stale ? "Stale" : "Live";
}
