// PRIORITY, RST_STREAM, SETTINGS, PING, GOAWAY and WINDOW_UPDATE.

import assert from "node:assert/strict";
import {
  ACK,
  data,
  defaultWindow,
  END_STREAM,
  frame,
  headers,
  hello,
  int31Max,
  ping,
  priority,
  reset,
  settings,
  uint,
  windowUpdate,
} from "../support/http2_frames.mjs";
import { connectionError, ignored, stored, streamError } from "../support/http2_rows.mjs";
import { bytewise } from "../support/tables.mjs";

const wrongSize = connectionError("FRAME_SIZE_ERROR");
const overflow = connectionError("FLOW_CONTROL_ERROR");
/** Sends the frames between the headers and the body of a publish. */
const during =
  (...frames) =>
  (post) => [headers(1, post), frames, data(1, "hello", END_STREAM)];
const pingAcks = (...payloads) => ({ ...ignored, check: (client) => assert.deepEqual(client.pingAcks, payloads) });
/** The count excludes the handshake. */
const settingsAcks = (count) => ({ ...ignored, check: (client) => assert.equal(client.settingsAcks - 1, count) });

export const demands = [
  ["9113 6.3", "PRIORITY does not open a stream", (post) => [priority(5), hello(1, post)], stored],
  ["9113 6.3", "PRIORITY is allowed on an open stream", during(priority(1, 3)), stored],
  ["9113 6.4", "RST_STREAM on stream 0 is an error", () => reset(0), connectionError()],
  ["9113 6.4", "RST_STREAM must have 4 bytes", during(frame("RST_STREAM", 0, 1, "123")), wrongSize],
  ["9113 6.5.3", "each SETTINGS frame is acknowledged", () => [settings(), settings({ ENABLE_PUSH: 0, MAX_CONCURRENT_STREAMS: 0 })], settingsAcks(2)],
  ["9113 6.5.2", "an unknown setting is ignored", () => settings({ 255: 1 }), settingsAcks(1)],
  ["9113 6.5", "an acknowledgment of SETTINGS must be empty", () => frame("SETTINGS", ACK, 0, "123456"), wrongSize],
  ["9113 6.5", "SETTINGS must have a multiple of 6 bytes", () => frame("SETTINGS", 0, 0, "12345"), wrongSize],
  ["9113 6.5", "SETTINGS on a stream is an error", during(frame("SETTINGS", 0, 1)), connectionError()],
  ["9113 6.5.2", "ENABLE_PUSH must be 0 or 1", () => settings({ ENABLE_PUSH: 2 }), connectionError()],
  ["9113 6.5.2", "INITIAL_WINDOW_SIZE must be below 2^31", () => settings({ INITIAL_WINDOW_SIZE: 2 ** 31 }), overflow],
  ...[2 ** 14 - 1, 2 ** 24].map((size) => [
    "9113 6.5.2",
    `a MAX_FRAME_SIZE of ${size} is an error`,
    () => settings({ MAX_FRAME_SIZE: size }),
    connectionError(),
  ]),
  ["9113 6.7", "PING is acknowledged with its payload", bytewise(() => ping("\x00\xffabcdef")), pingAcks("\x00\xffabcdef")],
  ["9113 6.7", "an acknowledgment of PING gets no response", () => ping("12345678", ACK), pingAcks()],
  ["9113 6.7", "PING on a stream is an error", during(frame("PING", 0, 1, "12345678")), connectionError()],
  ["9113 6.7", "PING must have 8 bytes", () => ping("1234567"), wrongSize],
  ["9113 6.8", "GOAWAY on a stream is an error", during(frame("GOAWAY", 0, 1, uint(0), uint(0))), connectionError()],
  ["9113 4.2", "GOAWAY must have at least 8 bytes", () => frame("GOAWAY", 0, 0, uint(0)), wrongSize],
  ["9113 6.9", "WINDOW_UPDATE must have 4 bytes", () => frame("WINDOW_UPDATE", 0, 0, "123"), wrongSize],
  ["9113 6.9", "an increment of 0 for the connection is an error", () => windowUpdate(0, 0), connectionError()],
  ["9113 6.9.1", "a window can reach 2^31-1", during(windowUpdate(0, int31Max - defaultWindow), windowUpdate(1, int31Max - defaultWindow)), stored],
  ["9113 6.9.1", "a larger connection window is an error", () => windowUpdate(0, int31Max - defaultWindow + 1), overflow],
  [
    "9113 6.9.1",
    "a larger stream window resets the stream",
    (post) => [headers(1, post), windowUpdate(1, int31Max)],
    streamError("FLOW_CONTROL_ERROR"),
  ],
];

export const choices = [
  ["9113 6.3", "PRIORITY of the wrong size ends the connection", during(frame("PRIORITY", 0, 1, uint(0))), wrongSize],
  ["9113 6.9", "an increment of 0 for a stream ends the connection", during(windowUpdate(1, 0)), connectionError()],
];

export const departures = [
  ["9113 6.3", "PRIORITY on stream 0 is ignored", () => priority(0, 1), ignored],
  [
    "9113 6.9.2",
    "SETTINGS that overflows a window resets only that stream",
    (post) => [headers(1, post), windowUpdate(1, 1), settings({ INITIAL_WINDOW_SIZE: int31Max })],
    streamError("FLOW_CONTROL_ERROR"),
  ],
];
