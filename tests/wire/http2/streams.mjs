// Stream states and stream IDs.

import assert from "node:assert/strict";
import { data, END_STREAM, headers, hello, priority, requestFields, reset, windowUpdate } from "../support/http2_frames.mjs";
import { connectionError, ignored, outcome, stored } from "../support/http2_rows.mjs";

const created = [201, "END_STREAM"];
/** A complete request whose response does not start, so that its stream stays half-closed. */
const halfClosed = headers(1, requestFields("GET", "/streams/silent/events?after=0&wait=60"), END_STREAM);
const unanswered = { ...ignored, check: (client) => assert.deepEqual(client.stream(1).history, []) };

export const demands = [
  [
    "9113 5",
    "the frames of two requests can alternate",
    (post) => [headers(1, post), headers(3, post), data(3, "h"), data(1, "hel"), data(3, "ello", END_STREAM), data(1, "lo", END_STREAM)],
    outcome({ 1: created, 3: created }, "hello", "hello"),
  ],
  ["9113 5", "a waiting request does not delay the next one", () => halfClosed, unanswered],
  ["9113 5.1", "DATA on an idle stream is an error", () => data(1, "hello"), connectionError()],
  ["9113 5.1", "RST_STREAM on an idle stream is an error", () => reset(1), connectionError()],
  ["9113 5.1", "WINDOW_UPDATE on an idle stream is an error", () => windowUpdate(1, 1), connectionError()],
  ["9113 5.1", "WINDOW_UPDATE and PRIORITY are allowed after END_STREAM", (post) => [hello(1, post), windowUpdate(1, 1), priority(1)], stored],
  ["9113 5.1.1", "an even stream ID is an error", (post) => hello(2, post), connectionError()],
  ["9113 5.1.1", "stream IDs can be skipped", (post) => hello(99, post), outcome({ 99: created }, "hello")],
  ...["CANCEL", "NO_ERROR", 255].map((error) => [
    "9113 6.4",
    `a body that ends with RST_STREAM(${error}) is not stored`,
    (post) => [headers(1, post), data(1, "hello"), reset(1, error)],
    unanswered,
  ]),
  [
    "9113 8.1",
    "a body of the declared length is incomplete without END_STREAM",
    (post) => [headers(1, [...post, ["content-length", "5"]]), data(1, "hello")],
    unanswered,
  ],
];

export const choices = [
  ["9113 5.1", "DATA after END_STREAM ends the connection", () => [halfClosed, data(1, "hello")], connectionError("STREAM_CLOSED")],
  [
    "9113 5.1",
    "HEADERS after END_STREAM ends the connection",
    () => [halfClosed, headers(1, [["x", "y"]], END_STREAM)],
    connectionError("STREAM_CLOSED"),
  ],
  [
    "9113 5.1",
    "frames after the client's RST_STREAM are discarded",
    (post) => [headers(1, post), reset(1), data(1, "hello", END_STREAM), reset(1)],
    unanswered,
  ],
];

export const departures = [["9113 5.1.1", "a request with a lower stream ID is ignored", (post) => [headers(3, post), hello(1, post)], unanswered]];
