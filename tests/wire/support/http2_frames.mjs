// Builds the HTTP/2 frames of a client, valid or not. A header list is an array of [name, value], with one character per byte.

const numbered = (names) => Object.fromEntries(names.split(/\s+/).map((name, number) => [name, number]));

export const types = numbered("DATA HEADERS PRIORITY RST_STREAM SETTINGS PUSH_PROMISE PING GOAWAY WINDOW_UPDATE CONTINUATION");
export const errors = numbered(`NO_ERROR PROTOCOL_ERROR INTERNAL_ERROR FLOW_CONTROL_ERROR SETTINGS_TIMEOUT STREAM_CLOSED FRAME_SIZE_ERROR
  REFUSED_STREAM CANCEL COMPRESSION_ERROR CONNECT_ERROR ENHANCE_YOUR_CALM`);
export const settingIds = numbered(
  "RESERVED HEADER_TABLE_SIZE ENABLE_PUSH MAX_CONCURRENT_STREAMS INITIAL_WINDOW_SIZE MAX_FRAME_SIZE MAX_HEADER_LIST_SIZE",
);

export const ACK = 0x1;
export const END_STREAM = 0x1;
export const END_HEADERS = 0x4;
export const PADDED = 0x8;
export const PRIORITY = 0x20;

export const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
export const frameBytesMax = 16_384;
export const defaultWindow = 65_535;
/** The largest window, and also the largest stream ID. */
export const int31Max = 2 ** 31 - 1;

function asText(part) {
  if (Array.isArray(part)) return part.map(asText).join("");
  return typeof part === "number" ? String.fromCharCode(part) : part.toString("latin1");
}

/** Concatenates buffers, strings, single bytes, and arrays of these. */
export const bytes = (...parts) => Buffer.from(asText(parts), "latin1");
export const repeat = (count, make) => Array.from({ length: count }, (_, i) => make(i));

export function uint(value, length = 4) {
  const encoded = Buffer.allocUnsafe(length);
  encoded.writeUIntBE(value, 0, length);
  return encoded;
}

/** `type` is a name or a number. */
export function frame(type, flags, id, ...parts) {
  const payload = bytes(parts);
  return bytes(uint(payload.length, 3), types[type] ?? type, flags, uint(id), payload);
}

const base128 = (value) => (value < 128 ? [value] : [0x80 | (value % 128), ...base128(value >> 7)]);
export const hpackString = (text) => [text.length < 127 ? text.length : [127, base128(text.length - 127)], text];
/** Encodes a header list as literals without indexing (RFC 7541, 6.2.2). */
export const hpack = (fields) => bytes(fields.map(([name, value]) => [0, hpackString(name), hpackString(value)]));

/** A HEADERS frame, followed by CONTINUATION frames if the block has more than `fragmentBytes`. */
export function headerBlock(id, block, flags = 0, fragmentBytes = frameBytesMax) {
  const count = Math.max(1, Math.ceil(block.length / fragmentBytes));
  return repeat(count, (i) => {
    const end = i === count - 1 ? END_HEADERS : 0;
    const fragment = block.subarray(i * fragmentBytes, (i + 1) * fragmentBytes);
    return i === 0 ? frame("HEADERS", flags | end, id, fragment) : frame("CONTINUATION", end, id, fragment);
  });
}

export const headers = (id, fields, flags = 0) => headerBlock(id, hpack(fields), flags);
export const data = (id, text, flags = 0) => frame("DATA", flags, id, text);
export const priority = (id, parent = 0) => frame("PRIORITY", 0, id, uint(parent), 15);
export const reset = (id, error = "CANCEL") => frame("RST_STREAM", 0, id, uint(errors[error] ?? error));
export const ping = (payload = "12345678", flags = 0) => frame("PING", flags, 0, payload);
export const goaway = (error = "NO_ERROR") => frame("GOAWAY", 0, 0, uint(0), uint(errors[error]));
export const windowUpdate = (id, increment) => frame("WINDOW_UPDATE", 0, id, uint(increment));

export function settings(values = {}) {
  const entries = Object.entries(values).map(([name, value]) => [uint(settingIds[name] ?? Number(name), 2), uint(value)]);
  return frame("SETTINGS", 0, 0, entries);
}

export const requestFields = (method, path, more = {}) =>
  Object.entries({ ":method": method, ":scheme": "http", ":authority": "localhost", ":path": path, ...more });
export const publishFields = (stream, more = {}) => requestFields("POST", `/streams/${stream}/events`, { "content-type": "text/plain", ...more });
export const healthFields = requestFields("GET", "/healthz");
/** A complete request with the body "hello". */
export const hello = (id, fields) => [headers(id, fields), data(id, "hello", END_STREAM)];
