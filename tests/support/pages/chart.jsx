// A chart in React. `show(props)` renders it, and `show()` removes it.

import "@streamld/client/chart";
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";

const root = createRoot(document.querySelector("main"));
window.show = (props) => root.render(<StrictMode>{props && <streamld-chart {...props} />}</StrictMode>);
