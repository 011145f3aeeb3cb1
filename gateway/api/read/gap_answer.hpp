#pragma once
// The 409 response to a read that has a gap.

#include "net/response.hpp"

#include <string>

namespace streamld::api {

[[nodiscard]] net::response gap_response(std::string signal_json, bool is_jsonld);

} // namespace streamld::api
