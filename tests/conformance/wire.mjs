// The connections of one check, which all end with it.

import { on, once } from "node:events";
import http from "node:http";
import http2 from "node:http2";
import https from "node:https";
import { isIP } from "node:net";
import { text } from "node:stream/consumers";
import tls from "node:tls";
import WebSocket from "ws";

export class Wire {
  #closers = [];

  constructor({ hosts, isSecure, headers, ca }) {
    Object.assign(this, { hosts, isSecure, headers, ca });
  }

  /** Links are the server's word: headers with tokens go only to hosts that the user named. */
  #allowed(address) {
    const url = new URL(address);
    if (!this.hosts.includes(url.host)) throw new Error(`${url.host} is another host: see --allow-host`);
    if (this.isSecure && !["https:", "wss:"].includes(url.protocol)) throw new Error(`the link to ${url} leaves TLS`);
    return url;
  }

  #own(connection) {
    this.#closers.push(() => connection.destroy());
    return connection.on("error", () => {}); // Whoever waits for it hears the error.
  }

  /** Over HTTP/2 where TLS offers it, as a browser would. */
  request = async (address, { method = "GET", headers: own, body } = {}) => {
    const url = this.#allowed(address);
    const headers = { ...this.headers, ...own };
    const answer = (version, status, fields, stream) => ({ version, status, headers: fields, stream, text: () => text(stream) });
    let createConnection;
    if (url.protocol === "https:") {
      const host = url.hostname.replace(/^\[|\]$/g, "");
      const socket = this.#own(
        tls.connect({ host, port: url.port || 443, servername: isIP(host) ? undefined : host, ca: this.ca, ALPNProtocols: ["h2", "http/1.1"] }),
      );
      await once(socket, "secureConnect");
      createConnection = () => socket;
      if (socket.alpnProtocol === "h2") {
        const session = this.#own(http2.connect(url.origin, { createConnection }));
        const stream = this.#own(session.request({ ...headers, ":method": method, ":path": url.pathname + url.search }));
        const [fields] = await once(stream.end(body), "response");
        return answer(2, fields[":status"], fields, stream);
      }
    }
    const sent = createConnection
      ? https.request(url, { method, headers, createConnection, defaultPort: 443 })
      : http.request(url, { method, headers, agent: false });
    const [response] = await once(this.#own(sent).end(body), "response");
    return answer(1, response.statusCode, response.headers, response);
  };

  /** Sends one message, and returns all that arrive as `{ data }`. */
  async websocket(address, message) {
    const socket = new WebSocket(this.#allowed(address), { headers: this.headers, ca: this.ca });
    this.#closers.push(() => socket.terminate());
    socket.on("error", () => {}).on("close", () => socket.emit("message", null));
    const arrivals = on(socket, "message");
    await once(socket, "open");
    socket.send(JSON.stringify(message));
    return (async function* () {
      for await (const [data] of arrivals) {
        if (data === null) return;
        yield { data: String(data) };
      }
    })();
  }

  close() {
    for (const close of this.#closers.reverse()) close();
  }
}

/** The blocks of an event stream that have data, as `{ id, data }`. */
export async function* eventsOf(stream) {
  let rest = "";
  let data = [];
  let id;
  for await (const chunk of stream.setEncoding("utf8")) {
    const lines = (rest + chunk).split(/\r\n|\n|\r(?!$)/);
    rest = lines.pop();
    for (const line of lines) {
      const [, name, value] = /^([^:]*):? ?(.*)$/s.exec(line);
      if (name === "id") id = value;
      if (name === "data") data.push(value);
      if (line !== "") continue;
      if (data.length > 0) yield { id, data: data.join("\n") };
      data = [];
    }
  }
}
