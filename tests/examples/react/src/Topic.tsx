// Shows and changes one row of a live table with `useCollection`.

import { useCollection } from "@streamld/client/react";
import { client } from "./client";

export function Topic() {
  const { rows, pending, isReady, set } = useCollection<string>("chat-settings", { client });
  if (!isReady) return null;

  function changeTopic() {
    const topic = prompt("New topic");
    if (topic) set("topic", topic).catch((error) => alert(error.message));
  }

  return (
    <header>
      <h1>{rows.get("topic") ?? "No topic"}</h1>
      <button type="button" onClick={changeTopic} disabled={pending.has("topic")}>
        Change topic
      </button>
    </header>
  );
}
