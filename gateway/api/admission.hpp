#pragma once
// The checks between a request's head and its handler, in the order in which api/session.cpp calls
// them. Each one fills in its part of the exchange, and throws problem. Single thread.

#include "api/exchange/route.hpp"
#include "auth/origin.hpp"

#include <string_view>

namespace streamld::api {

/// Checks Host and Origin (docs/reference/authentication.md), and adds the CORS headers.
void check_origin(exchange& request);

/// For OPTIONS, this replaces the following steps.
boost::asio::awaitable<net::response> answer_options(exchange& request);

/// Also decodes the names in the path, and applies Accept.
const route& match_route(exchange& request);

/// Checks the route's permission. With `may_wait`, it can instead return a running fetch of the
/// keys that the token needs. The caller must then wait for it, and call this again.
auth::pending_fetch authorize(exchange& request, const route& row, bool may_wait);

/// Checks that this gateway can take the request now, and parses the query.
void check_limits(exchange& request, const route& row);

/// The CORS headers for a request that could not be parsed, so that a page can read the error.
[[nodiscard]] auth::header_list cors_of_unread(std::string_view head, const settings& limits);

} // namespace streamld::api
