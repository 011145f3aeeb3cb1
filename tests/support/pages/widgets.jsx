// A page of widgets that read streams by React's hook. What they are is said by `show`.

import { createClient } from "@streamld/client";
import { useStream } from "@streamld/client/react";
import { StrictMode } from "react";
import { createRoot, hydrateRoot } from "react-dom/client";

export function Widget({ stream, options }) {
  const { events, state, error, hasOlder, loadOlder, publish } = useStream(stream, options);
  return (
    <section data-stream={stream} data-state={state}>
      <p>{events.map(({ sequence }) => sequence).join(" ")}</p>
      {hasOlder && (
        <button type="button" onClick={loadOlder}>
          Older
        </button>
      )}
      <button type="button" onClick={() => publish({ from: "widget" })}>
        Publish
      </button>
      {error && <strong>{error.message}</strong>}
    </section>
  );
}

export const Widgets = ({ list }) => (
  <StrictMode>
    {list.map(({ id, ...widget }) => (
      <Widget key={id} {...widget} />
    ))}
  </StrictMode>
);

if (globalThis.document) {
  const faults = [];
  const element = document.querySelector("main");
  let root;
  const client = createClient();
  window.page = {
    faults,
    /** `isOwn`: the widgets are given a client; else they use the page's. */
    show(list, isOwn = true) {
      const given = list.map((widget) => (isOwn ? { ...widget, options: { ...widget.options, client } } : widget));
      const page = <Widgets list={given} />;
      const onRecoverableError = (error) => faults.push(`${error}`);
      if (root) root.render(page);
      else if (element.childElementCount > 0) root = hydrateRoot(element, page, { onRecoverableError });
      else {
        root = createRoot(element);
        root.render(page);
      }
    },
  };
}
