// A page that shows the rows of some streams as JSON, or that they are stale.

import { createClient } from "@streamld/client";
import { useCollection } from "@streamld/client/react";
import { createRoot } from "react-dom/client";

const client = createClient({ url: location.origin });

function Table({ stream }) {
  const { rows, stale } = useCollection(stream, { client });
  return <p id={stream}>{stale ? "stale" : JSON.stringify(Object.fromEntries(rows))}</p>;
}

window.showTables = (streams) =>
  createRoot(document.body.appendChild(document.createElement("main"))).render(streams.map((stream) => <Table key={stream} stream={stream} />));
