// A page with a table by React's hook, over a shared client.

import { createClient } from "@streamld/client";
import { useCollection } from "@streamld/client/react";
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";

const client = createClient({ shared: true });

function Stock() {
  const { rows, pending, remove } = useCollection("stock", { client });
  return (
    <div aria-busy={pending.size > 0}>
      {[...rows].map(([key, left]) => (
        <button key={key} type="button" onClick={() => remove(key)}>
          {`${key}: ${left}`}
        </button>
      ))}
    </div>
  );
}

createRoot(document.body.appendChild(document.createElement("main"))).render(
  <StrictMode>
    <Stock />
  </StrictMode>,
);
