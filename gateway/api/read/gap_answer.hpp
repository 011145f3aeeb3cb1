#pragma once
// How an HTTP response reports a read that is not complete: with status 409 if it has a gap, and
// with headers if it continues.

#include "api/exchange/exchange.hpp"
#include "hub/common/read_notice.hpp"
#include "hub/common/signal.hpp"
#include "net/response.hpp"

namespace streamld::api {

[[nodiscard]] net::response gap_response(const read_signal& gap, bool is_jsonld);

void add_notice(exchange& request, net::response& answer, const read_notice& notice);

} // namespace streamld::api
