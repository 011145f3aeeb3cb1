// Shows a list of events with `useStream`, in each of its states. A tombstone has `deleted` set, and a null `payload`.

import { useStream } from "@streamld/client/react";
import { useState } from "react";
import { client } from "./client";

type Message = { text: string };

export function Chat() {
  const { events, state, error, gap, hasOlder, loadOlder, hasEnded, publish } = useStream<Message>("chat", { client, last: 20 });
  const [draft, setDraft] = useState("");
  const [sendError, setSendError] = useState("");

  async function send() {
    setDraft("");
    setSendError("");
    try {
      // The message appears in `events` when the subscription delivers it.
      await publish({ text: draft });
    } catch (failure) {
      setSendError(`Could not send "${draft}": ${(failure as Error).message}`);
    }
  }

  const isEmpty = events.length === 0;
  return (
    <section>
      {error && <p role="alert">Could not load messages: {error.message}</p>}
      {gap && <p>Earlier messages are no longer available.</p>}
      {isEmpty && state !== "closed" && <p>{state === "live" ? "No messages yet." : "Loading…"}</p>}
      {hasOlder && !gap && (
        <button type="button" onClick={loadOlder}>
          Load older messages
        </button>
      )}
      <ul>
        {events.map(({ sequence, payload, deleted }) => (
          <li key={sequence}>{deleted ? "Deleted" : payload.text}</li>
        ))}
      </ul>
      {hasEnded && <p>This chat is closed.</p>}
      <form
        onSubmit={(event) => {
          event.preventDefault();
          send();
        }}
      >
        <input aria-label="Message" value={draft} onChange={(event) => setDraft(event.target.value)} required />
        <button type="submit">Send</button>
      </form>
      {sendError && <p role="alert">{sendError}</p>}
    </section>
  );
}
