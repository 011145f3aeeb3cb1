#pragma once
// The one place where a request's errors end: each becomes an answer, and one that is not the
// client's doing is logged. On the session's coroutine.

#include "api/exchange/exchange.hpp"
#include "net/response.hpp"

#include <exception>

namespace streamld::api {

/// Throws a cancellation on: the nursery ends this session.
[[nodiscard]] net::response answer_to(exchange& request, const std::exception_ptr& fault);

/// Logs a rejected request, and adds the line's request id to the response.
void log_rejection(const exchange& request, net::response& answer);

} // namespace streamld::api
