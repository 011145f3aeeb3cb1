// An HTTP/2 client that sends frames exactly as given, and records what the gateway sends on each stream. It acknowledges SETTINGS
// and PING, but opens a flow-control window only when a test does. Of the response headers, it decodes only the status.

import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import net from "node:net";
import { RawConnection } from "../../support/raw.mjs";
import { within } from "../../support/wait.mjs";
import {
  ACK,
  bytes,
  data,
  defaultWindow,
  END_STREAM,
  errors,
  frame,
  frameBytesMax,
  headers,
  int31Max,
  ping,
  preface,
  publishFields,
  requestFields,
  settingIds,
  settings,
  types,
  windowUpdate,
} from "./http2_frames.mjs";

const nameOf = (table, number) => Object.keys(table)[number] ?? number;
const staticStatuses = [200, 204, 206, 304, 400, 404, 500];

/** The client disables the dynamic table, so the status is an entry of the static table or a literal. */
function decodeStatus(block) {
  const isTableSizeUpdate = block[0] === 0x20;
  const [index, length, ...rest] = block.subarray(isTableSizeUpdate ? 1 : 0, 6);
  if (index & 0x80) return staticStatuses[index - 0x88];
  assert.equal(index & 0x0f, 8, "the first response header is :status");
  if (length === 3) return Number(String.fromCharCode(...rest.slice(0, 3)));
  // The Huffman codes of the digits 0 to 2 have five bits. Those of 3 to 9 have six, and start at 25 (RFC 7541, appendix B).
  const bits = rest.map((byte) => byte.toString(2).padStart(8, "0")).join("");
  const codes = bits.match(/000..|011.../gy).slice(0, 3);
  return Number(codes.map((code) => Number.parseInt(code, 2) - (code.length === 5 ? 0 : 22)).join(""));
}

class Stream {
  #client;
  /** The statuses, "END_STREAM" and the error code of a reset, in the order of arrival. */
  history = [];
  /** The response body, with one character per byte. */
  text = "";
  /** The sum of the gateway's WINDOW_UPDATE frames, minus the bytes that `upload` has sent. */
  credit = 0;

  constructor(client, id) {
    this.#client = client;
    this.id = id;
  }

  get isEnded() {
    return typeof this.history.at(-1) === "string";
  }

  /** The sequence numbers in the IDs of the complete unnamed SSE events so far. */
  get eventIds() {
    return Array.from(this.text.matchAll(/(?<=\n\n)id: (\d+)\.[0-9a-f]{16}\ndata:.*\n\n/g), (match) => Number(match[1]));
  }

  /** Waits until the history starts with `expected`, and fails as soon as it differs. */
  async expect(...expected) {
    const isDecided = () => this.history.length >= expected.length || this.history.some((step, i) => step !== expected[i]);
    await this.#client.until(isDecided, `${expected} on stream ${this.id}`);
    assert.deepEqual(
      this.history.slice(0, expected.length),
      expected,
      `stream ${this.id} got ${this.history}, not ${expected}: ${this.text.slice(0, 200)}`,
    );
    return this;
  }

  expectResponse(status) {
    return this.expect(status, "END_STREAM");
  }

  async expectText(part) {
    await this.#client.until(() => this.isEnded || this.text.includes(part), `${part} on stream ${this.id}`);
    assert.ok(this.text.includes(part), `stream ${this.id} ended with ${this.history} before ${part}`);
  }

  /** Waits for `count` bytes of the body, and checks that no more follow. */
  async expectBytes(count) {
    await this.#client.until(() => this.text.length >= count, `${count} bytes on stream ${this.id}`);
    await this.#client.roundTrip();
    assert.equal(this.text.length, count);
  }
}

export class Http2Client extends RawConnection {
  #input = Buffer.alloc(0);
  #changes = new EventEmitter().setMaxListeners(0);
  #streams = new Map();
  #nextId = 1;
  #pings = 0;
  serverSettings = null;
  settingsAcks = 0;
  pingAcks = [];
  /** Each GOAWAY as {lastId, error}. */
  goaways = [];
  /** Whether the client acknowledges SETTINGS and PING. */
  acknowledges = true;

  /** Connects without sending the preface. It uses the gateway's Unix socket if `isUnix` is set. */
  static async connect(gateway, isUnix = false) {
    const socket = net.connect(isUnix ? gateway.socketPath : { port: gateway.port, host: "127.0.0.1", noDelay: true });
    await within(once(socket, "connect"), "a connection");
    return new Http2Client(socket);
  }

  constructor(socket) {
    super(socket);
    this.consume(
      (received) => this.#parse(received),
      () => this.#changes.emit("change"),
    );
  }

  async handshake({ streamWindow = defaultWindow, connectionWindow = defaultWindow } = {}) {
    this.send(preface, settings({ HEADER_TABLE_SIZE: 0, INITIAL_WINDOW_SIZE: streamWindow }));
    if (connectionWindow > defaultWindow) this.send(windowUpdate(0, connectionWindow - defaultWindow));
    await this.until(() => this.settingsAcks > 0, "the acknowledgment of SETTINGS");
    return this;
  }

  send(...frames) {
    if (this.socket.writable) this.write(bytes(frames));
  }

  /** Calls `send`, and passes all its frames to the kernel in one write. */
  batch(send) {
    this.socket.cork();
    const result = send();
    this.socket.uncork();
    return result;
  }

  stream(id) {
    if (!this.#streams.has(id)) this.#streams.set(id, new Stream(this, id));
    return this.#streams.get(id);
  }

  nextStream() {
    this.#nextId += 2;
    return this.stream(this.#nextId - 2);
  }

  request(fields, flags = 0) {
    const stream = this.nextStream();
    this.send(headers(stream.id, fields, flags));
    return stream;
  }

  get(path, more) {
    return this.request(requestFields("GET", path, more), END_STREAM);
  }

  subscribe(name, query = "", more = {}) {
    return this.get(`/streams/${name}/events?after=0${query}`, { accept: "text/event-stream", ...more });
  }

  range(name) {
    return this.get(`/streams/${name}/events`, { accept: "application/x-ndjson" });
  }

  publish(name, payload, more = {}) {
    const stream = this.request(publishFields(name, { "content-type": "application/json", ...more }));
    this.send(data(stream.id, JSON.stringify(payload), END_STREAM));
    return stream;
  }

  /** The number of bytes that the gateway's windows allow `upload` to send now. */
  sendWindow(stream) {
    return Math.min((this.serverSettings.INITIAL_WINDOW_SIZE ?? defaultWindow) + stream.credit, defaultWindow + this.stream(0).credit);
  }

  /** Sends a part of a request body within the gateway's windows. */
  async upload(stream, text, flags = 0) {
    for (let sent = 0; sent < text.length;) {
      await this.until(() => this.sendWindow(stream) > 0, `a window for stream ${stream.id} after ${sent} bytes`);
      const part = text.slice(sent, sent + Math.min(this.sendWindow(stream), frameBytesMax));
      sent += part.length;
      stream.credit -= part.length;
      this.stream(0).credit -= part.length;
      this.send(data(stream.id, part, sent === text.length ? flags : 0));
    }
  }

  /** Resolves when the gateway has read all earlier frames. */
  async roundTrip() {
    this.#pings += 1;
    const payload = String(this.#pings).padStart(8);
    this.send(ping(payload));
    await this.until(() => this.pingAcks.includes(payload), "the acknowledgment of a PING");
  }

  /** Waits for the gateway to close the connection, and checks the error code of its last GOAWAY. */
  async expectClose(error) {
    await this.until(() => this.isEnded, `the close with ${error}`);
    assert.equal(this.goaways.at(-1)?.error, error);
  }

  async until(condition, what) {
    const wait = async () => {
      while (!condition()) {
        if (this.isEnded) throw new Error(`the connection closed with ${JSON.stringify(this.goaways)} while waiting for ${what}`);
        await once(this.#changes, "change");
      }
    };
    if (!condition()) await within(wait(), what);
  }

  #parse(received) {
    let input = Buffer.concat([this.#input, received]);
    while (input.length >= 9) {
      const end = 9 + input.readUIntBE(0, 3);
      assert.ok(end <= 9 + frameBytesMax, "a frame is within the default maximum size");
      if (input.length < end) break;
      this.#record(input[3], input[4], this.stream(input.readUInt32BE(5)), input.subarray(9, end));
      input = input.subarray(end);
    }
    this.#input = input;
    this.#changes.emit("change");
  }

  #record(type, flags, stream, payload) {
    assert.ok(this.serverSettings || type === types.SETTINGS, "the first frame is SETTINGS");
    switch (type) {
      case types.HEADERS:
      case types.DATA:
        assert.ok(!stream.isEnded, "no frame follows the end of a response");
        if (type === types.HEADERS) stream.history.push(decodeStatus(payload));
        else stream.text += payload.toString("latin1");
        if (flags & END_STREAM) stream.history.push("END_STREAM");
        break;
      case types.RST_STREAM:
        stream.history.push(nameOf(errors, payload.readUInt32BE()));
        break;
      case types.SETTINGS:
        if (flags & ACK) this.settingsAcks += 1;
        else this.#acceptSettings(payload);
        break;
      case types.PING:
        if (flags & ACK) this.pingAcks.push(payload.toString("latin1"));
        else if (this.acknowledges) this.send(ping(payload, ACK));
        break;
      case types.GOAWAY:
        this.goaways.push({ lastId: payload.readUInt32BE(), error: nameOf(errors, payload.readUInt32BE(4)) });
        break;
      case types.WINDOW_UPDATE:
        stream.credit += payload.readUInt32BE();
        break;
      default:
        assert.fail(`unexpected frame ${nameOf(types, type)}`);
    }
  }

  #acceptSettings(payload) {
    this.serverSettings ??= {};
    for (let at = 0; at < payload.length; at += 6) this.serverSettings[nameOf(settingIds, payload.readUInt16BE(at))] = payload.readUInt32BE(at + 2);
    if (this.acknowledges) this.send(frame("SETTINGS", ACK, 0));
  }
}

/** Connects for the test `t`, and sends nothing. */
export async function connectSilently(t, gateway, isUnix) {
  const client = await Http2Client.connect(gateway, isUnix);
  t.after(() => client.destroy());
  return client;
}

/** Connects for the test `t`, and exchanges SETTINGS. By default, only the windows of the streams limit the gateway. */
export async function openHttp2(t, gateway, { isUnix, ...windows } = {}) {
  const client = await connectSilently(t, gateway, isUnix);
  return client.handshake({ connectionWindow: int31Max, ...windows });
}
