// A DNS server on loopback.

import dgram from "node:dgram";

/** Answers every question for an IPv4 address with `addresses`. */
export async function startNameServer(t, addresses, { port = 0, host = "127.0.0.1" } = {}) {
  const socket = dgram.createSocket("udp4");
  socket.on("message", (query, from) => {
    const questionEnd = query.indexOf(0, 12) + 5;
    const question = query.subarray(12, questionEnd);
    const found = question.readUInt16BE(question.length - 4) === 1 ? addresses : [];
    const head = Buffer.from(query.subarray(0, 12));
    head.writeUInt16BE(0x8180, 2); // An answer, without an error.
    head.writeUInt16BE(found.length, 6);
    head.fill(0, 8); // No further sections.
    const answers = found.map((address) => Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 1, 0, 4, ...address.split(".").map(Number)]));
    socket.send(Buffer.concat([head, question, ...answers]), from.port, from.address);
  });
  await new Promise((resolve) => socket.bind(port, host, resolve));
  t.after(() => socket.close());
  return socket.address().port;
}
