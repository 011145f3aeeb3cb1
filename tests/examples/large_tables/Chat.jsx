// The page of docs/guides/large-tables.md, which shows useRows.js.

import { useState } from "react";
import { useRows } from "./useRows.js";

const allRooms = { match: "messages.*" };

// Debounce the search in production.
function Room({ room }) {
  const [search, setSearch] = useState("");
  const [limit, setLimit] = useState(50);
  const query = new URLSearchParams({ room, search, limit });
  const { rows, notice } = useRows(`messages.${room}`, `/api/messages?${query}`);
  return (
    <main>
      <input aria-label="Search" value={search} onChange={(event) => setSearch(event.target.value)} />
      <p role="status">{notice}</p>
      <ul>
        {rows.map(({ id, body }) => (
          <li key={id}>{body}</li>
        ))}
      </ul>
      {rows.length === limit && (
        <button type="button" onClick={() => setLimit(limit + 50)}>
          Older
        </button>
      )}
    </main>
  );
}

// `key={room}` clears the rows when the room changes.
export function Chat({ rooms }) {
  const [room, setRoom] = useState(rooms[0]);
  const { rows } = useRows(allRooms, "/api/unread");
  return (
    <>
      <nav>
        {rooms.map((id) => (
          <button type="button" key={id} onClick={() => setRoom(id)}>
            Room {id} ({rows.find((row) => row.room === id)?.unread ?? 0})
          </button>
        ))}
      </nav>
      <Room key={room} room={room} />
    </>
  );
}
