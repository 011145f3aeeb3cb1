#pragma once
// Requests that change something but have no use for a body. They refuse one, so that a success
// never stands for content that was discarded. Runs on the session's coroutine.

#include "api/exchange/exchange.hpp"

#include <string_view>

namespace streamld::api {

/// Reads the body and throws problem invalid-payload unless it is empty, `{}` or `null`, which
/// client libraries send in place of no body. `advice` ends the message and must outlive the call.
boost::asio::awaitable<void> require_empty_body(exchange& request, std::string_view advice);

} // namespace streamld::api
