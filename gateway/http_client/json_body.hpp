#pragma once
// What stands in the body of a gateway's answer. Pure; any thread.

#include "http_client/connection.hpp"

#include <boost/json/object.hpp>

#include <optional>
#include <string>

namespace streamld::http_client {

/// Nothing: it is no JSON object.
[[nodiscard]] std::optional<boost::json::object> object_in(const response& answer);

/// What a problem document (RFC 9457) says to people; empty if it is none.
[[nodiscard]] std::string detail_in(const response& answer);

} // namespace streamld::http_client
