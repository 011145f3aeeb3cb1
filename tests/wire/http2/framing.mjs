// The frame layout, DATA and HEADERS frames, and padding.

import {
  data,
  END_HEADERS,
  END_STREAM,
  frame,
  frameBytesMax,
  headers,
  healthFields,
  hello,
  hpack,
  PADDED,
  PRIORITY,
  uint,
} from "../support/http2_frames.mjs";
import { connectionError, ignored, stored } from "../support/http2_rows.mjs";
import { bytewise } from "../support/tables.mjs";

const padding = (length) => Buffer.alloc(length);
const largest = "x".repeat(frameBytesMax);

export const demands = [
  ["9113 4.1", "a request can arrive one byte at a time", bytewise((post) => hello(1, post)), stored],
  ["9113 4.1", "a frame of unknown type is ignored", () => frame(0x50, 0xff, 0, "unknown"), ignored],
  [
    "9113 5.5",
    "an unknown frame within a request is ignored",
    (post) => [headers(1, post), frame(0x50, 1, 1, "x"), data(1, "hello", END_STREAM)],
    stored,
  ],
  ["9113 4.1", "undefined flags are ignored", (post) => [headers(1, post, 0xd2), data(1, "hello", 0xf7)], stored],
  ["9113 4.1", "the reserved bit of the stream ID is ignored", (post) => hello(2 ** 31 + 1, post), stored],
  ["9113 4.2", "a frame can have 16,384 bytes", (post) => [headers(1, post), data(1, largest, END_STREAM)], { ...stored, payloads: [largest] }],
  [
    "9113 4.2",
    "a larger HEADERS frame is an error",
    (post) => frame("HEADERS", END_HEADERS, 1, hpack([...post, ["x", largest]])),
    connectionError("FRAME_SIZE_ERROR"),
  ],
  [
    "9113 4.2",
    "HEADERS too short for its priority is an error",
    () => frame("HEADERS", END_HEADERS | PRIORITY, 1, uint(0)),
    connectionError("FRAME_SIZE_ERROR"),
  ],
  [
    "9113 6.1",
    "DATA frames are joined, including empty ones",
    (post) => [headers(1, post), data(1, "he"), data(1, ""), data(1, "llo"), data(1, "", END_STREAM)],
    stored,
  ],
  ["9113 6.1", "DATA on stream 0 is an error", () => data(0, "hello"), connectionError()],
  ...[0, 1, 255].map((length) => [
    "9113 6.1",
    `padding of length ${length} is not part of the body`,
    (post) => [headers(1, [...post, ["content-length", "5"]]), data(1, [length, "hello", padding(length)], PADDED | END_STREAM)],
    stored,
  ]),
  [
    "9113 6.1",
    "DATA can consist of padding alone",
    (post) => [headers(1, post), data(1, "hello"), data(1, [3, padding(3)], PADDED | END_STREAM)],
    stored,
  ],
  [
    "9113 6.1",
    "padding that exceeds a DATA frame is an error",
    (post) => [headers(1, post), data(1, [6, "hello"], PADDED | END_STREAM)],
    connectionError(),
  ],
  ["9113 6.2", "HEADERS on stream 0 is an error", (post) => headers(0, post), connectionError()],
  [
    "9113 6.2",
    "HEADERS can have padding and a priority",
    (post) => [frame("HEADERS", END_HEADERS | PADDED | PRIORITY, 1, 7, uint(0), 255, hpack(post), padding(7)), data(1, "hello", END_STREAM)],
    stored,
  ],
  [
    "9113 6.2",
    "padding that exceeds a HEADERS frame is an error",
    (post) => frame("HEADERS", END_HEADERS | PADDED, 1, 255, hpack(post)),
    connectionError(),
  ],
  [
    "9113 8.4",
    "a client cannot push",
    (post) => [headers(1, post), frame("PUSH_PROMISE", END_HEADERS, 1, uint(2), hpack(healthFields))],
    connectionError(),
  ],
];

export const choices = [
  [
    "9113 4.2",
    "an oversized DATA frame ends the connection",
    (post) => [headers(1, post), data(1, `${largest}x`, END_STREAM)],
    connectionError("FRAME_SIZE_ERROR"),
  ],
  ["9113 6.1", "padding does not have to be zero", (post) => [headers(1, post), data(1, [3, "hello", "pad"], PADDED | END_STREAM)], stored],
];
