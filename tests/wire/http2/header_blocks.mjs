// CONTINUATION frames and HPACK (RFC 7541).

import { hex } from "../../support/raw.mjs";
import {
  bytes,
  data,
  END_HEADERS,
  END_STREAM,
  frame,
  headerBlock,
  headers,
  healthFields,
  hpack,
  hpackString,
  ping,
  priority,
  reset,
} from "../support/http2_frames.mjs";
import { answered, connectionError, outcome, stored } from "../support/http2_rows.mjs";

const body = (id) => data(id, "hello", END_STREAM);
const unfinished = (post) => frame("HEADERS", 0, 1, hpack(post));
const finish = (id) => frame("CONTINUATION", END_HEADERS, id);
const endingWith =
  (...parts) =>
  (post) => [headerBlock(1, bytes(hpack(post), parts)), body(1)];
const undecodable = connectionError("COMPRESSION_ERROR");

/** Adds the fields to the dynamic table. `fromTable` then refers to them. */
const intoTable = (fields) => bytes(fields.map(([name, value]) => [0x40, hpackString(name), hpackString(value)]));
const fromTable = (fields) => bytes(fields.map((_, i) => 0x80 + 61 + fields.length - i));

const interruptions = {
  DATA: data(1, "hello"),
  HEADERS: headers(3, healthFields, END_STREAM),
  PRIORITY: priority(1),
  RST_STREAM: reset(1),
  PING: ping(),
  "an unknown frame": frame(0x50, 0, 1),
  "CONTINUATION of another stream": finish(3),
  "CONTINUATION of stream 0": finish(0),
};

export const demands = [
  ["9113 6.10", "a block can be split within a field", (post) => [headerBlock(1, hpack(post), 0, 17), body(1)], stored],
  ["9113 6.10", "CONTINUATION can be empty", (post) => [unfinished(post), frame("CONTINUATION", 0, 1), finish(1), body(1)], stored],
  ["9113 6.2", "CONTINUATION can follow END_STREAM", () => headerBlock(1, hpack(healthFields), END_STREAM, 20), answered(200)],
  ...Object.entries(interruptions).map(([name, other]) => [
    "9113 4.3",
    `${name} within a block is an error`,
    (post) => [unfinished(post), other, finish(1), body(1)],
    connectionError(),
  ]),
  ["9113 6.10", "CONTINUATION without HEADERS is an error", () => finish(1), connectionError()],
  ["9113 6.10", "CONTINUATION after END_HEADERS is an error", (post) => [headers(1, post), finish(1), body(1)], connectionError()],
  ["9113 4.3", "a block that ends within a field is an error", endingWith(0, 5, "ab"), undecodable],
  [
    "9113 4.3",
    "the block of a rejected request still updates the dynamic table",
    (post) => [headerBlock(1, bytes(hpack([["Upper", "x"]]), intoTable(post))), headerBlock(3, fromTable(post)), body(3)],
    outcome({ 1: ["PROTOCOL_ERROR"], 3: [201, "END_STREAM"] }, "hello"),
  ],
  [
    "7541 4.4",
    "a request keeps its fields after the table evicts them",
    (post) => [headerBlock(1, intoTable([...post, ["x", "x".repeat(4090)]])), body(1)],
    stored,
  ],
  ["7541 2.3.3", "an index beyond the tables is an error", endingWith(0x80 + 62), undecodable],
  ["7541 6.1", "index 0 is an error", endingWith(0x80), undecodable],
  ["7541 5.1", "an integer that overflows is an error", endingWith(hex("ff ff ff ff ff ff ff 7f")), undecodable],
  ["7541 5.2", "a value can have Huffman coding", endingWith(0, hpackString("content-length"), 0x81, 0b011011_11), stored],
  ["7541 5.2", "Huffman padding of zeros is an error", endingWith(0, hpackString("x"), 0x81, 0b011011_00), undecodable],
  ["7541 4.2", "a table size update after a field is an error", endingWith(0x20), undecodable],
  ["7541 6.3", "a table size above the setting is an error", (post) => headerBlock(1, bytes(hex("3f ff ff 7f"), hpack(post))), undecodable],
];
