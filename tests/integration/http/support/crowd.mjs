// Clients that behave badly, as a program of its own, so that they do not slow down the test that measures:
//   node crowd.mjs KIND PORT COUNT
// Holds COUNT connections open, and comes again 100 ms after it was cut off; `dropped` opens and drops COUNT a second.

import net from "node:net";
import { argv } from "node:process";

const [kind, port, count] = [argv[2], Number(argv[3]), Number(argv[4])];
const get = (headers) => `GET /streams/crowded/events?after=0 HTTP/1.1\r\nHost: localhost\r\n${headers}`;

const greetings = {
  silent: () => {},
  "slow-heads": (socket) => socket.write(get("X-Slow: ")),
  "slow-bodies": (socket) => socket.write("POST /streams/crowded/events HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n"),
  "unread-readers": (socket) => {
    socket.pause();
    socket.write(get("Accept: text/event-stream\r\n\r\n"));
  },
  dropped: (socket) => socket.destroy(),
};

function open() {
  const socket = net.connect(port, "127.0.0.1", () => greetings[kind](socket));
  socket.on("error", () => {});
  socket.resume();
  if (kind !== "dropped") socket.on("close", () => setTimeout(open, 100));
}

if (kind === "dropped") {
  const begun = Date.now();
  let opened = 0;
  setInterval(() => {
    for (; opened < ((Date.now() - begun) * count) / 1000; opened += 1) open();
  }, 10);
} else {
  for (let i = 0; i < count; i += 1) open();
}
