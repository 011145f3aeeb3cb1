#pragma once
// The public endpoint with which `streamld doctor` tests what a proxy does to paths and links.

#include "api/exchange/exchange.hpp"

namespace streamld::api {

/// GET /doctor/path/{text}: the path segment as it arrived, with a Link and a Location header that
/// point back to it.
answer_t echo_path(exchange& request);

} // namespace streamld::api
