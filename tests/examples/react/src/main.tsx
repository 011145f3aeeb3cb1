// Shows the chat and the status of the connection.

import { StrictMode, useEffect, useState } from "react";
import { createRoot } from "react-dom/client";
import { Chat } from "./Chat";
import { client } from "./client";
import { Topic } from "./Topic";

function Connection() {
  const [status, setStatus] = useState(client.status);
  useEffect(() => client.onStatus(setStatus), []);
  const text = status.state === "open" ? `Connected (${status.transport})` : "Not connected";
  return <p role="status">{text}</p>;
}

createRoot(document.getElementById("root") as HTMLElement).render(
  <StrictMode>
    <Topic />
    <Chat />
    <Connection />
  </StrictMode>,
);
