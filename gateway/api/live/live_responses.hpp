#pragma once
// The answers that go on: event streams, long-polls, NDJSON ranges and WebSockets. The routing by
// method, path and Accept is done before; each reads its own options from the exchange. They answer
// by themselves if they return nothing.

#include "api/exchange/exchange.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <vector>

namespace streamld::api {

/// text/event-stream of one stream (GET or HEAD /streams/{s}/events) or of several (`GET
/// /events?stream=...`).
answer_t answer_event_stream(exchange& request, std::vector<std::string> streams, bool is_multiple);

/// A page that waits (`wait=`).
answer_t answer_long_poll(exchange& request, std::string stream, wire_format format);

/// Every EventEnvelope of a range, one a line, with constant memory.
answer_t answer_ndjson(exchange& request, std::string stream);

/// The same for `GET /events` with `match` or `prefix`; the page also where it does not wait.
answer_t answer_pattern_event_stream(exchange& request);
answer_t answer_pattern_page(exchange& request, wire_format format);
answer_t answer_pattern_ndjson(exchange& request);

/// POST /streamld/mirror.
answer_t answer_mirror(exchange& request);

/// GET /replication.
answer_t answer_replication(exchange& request);

} // namespace streamld::api
