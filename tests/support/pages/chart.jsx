// A chart in React. `show(props)` renders it, and `show()` removes it.

import "@streamld/client/chart";
import { StrictMode } from "react";
import { createRoot, hydrateRoot } from "react-dom/client";

const root = createRoot(document.querySelector("main"));
window.show = (props) => root.render(<StrictMode>{props && <streamld-chart {...props} />}</StrictMode>);

/** Hydrates the container's HTML as the manual says. Resolves to the error of a mismatch, if any. */
window.hydrate = (container, props) =>
  new Promise((resolve) => {
    const chart = <streamld-chart {...props} ref={() => resolve()} dangerouslySetInnerHTML={{ __html: "" }} suppressHydrationWarning />;
    hydrateRoot(container, chart, { onRecoverableError: (error) => resolve(`${error}`) });
  });
