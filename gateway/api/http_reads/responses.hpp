#pragma once
// The responses that resources/events.cpp chooses from by the Accept header.

#include "api/exchange/exchange.hpp"
#include "api/read/subscribe_request.hpp"

namespace streamld::api {

/// Parses the read of the stream in the path, or else of the pattern in the query. Throws problem.
[[nodiscard]] subscribe_request
requested_read(const exchange& request, store::start_kind when_absent);

/// `streams` is empty for a pattern.
answer_t answer_event_stream(exchange& request, std::vector<std::string> streams);

/// A page of one stream without `wait`.
answer_t answer_page(exchange& request, wire_format format);

/// Also serves the pages of a pattern that have no `wait`.
answer_t answer_long_poll(exchange& request, wire_format format);

answer_t answer_ndjson(exchange& request);

} // namespace streamld::api
