import { renderToString } from "react-dom/server";
import { Widgets } from "./widgets.jsx";

export const render = (list) => renderToString(<Widgets list={list} />);
