#pragma once
// The 409 response to a read that has a gap.

#include "hub/signal.hpp"
#include "net/response.hpp"

namespace streamld::api {

[[nodiscard]] net::response gap_response(const read_signal& gap, bool is_jsonld);

} // namespace streamld::api
