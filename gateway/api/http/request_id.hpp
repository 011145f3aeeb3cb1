#pragma once
// By what a request is found in several programs' logs. Pure; any thread.

#include "net/request.hpp"

#include <string>
#include <string_view>

namespace streamld::api {

/// The client's or proxy's X-Request-Id, where it is short and clean; else a new one.
[[nodiscard]] std::string request_id_of(const net::request& head);

/// The trace's id in `traceparent` (W3C Trace Context, 3.2). Empty where there is none.
[[nodiscard]] std::string_view trace_id_of(const net::request& head) noexcept;

} // namespace streamld::api
