#pragma once
// The body of PUT /streams/{s}/consumers/{c}. Pure; any thread.

#include "api/read/saved_offsets.hpp"

#include <string_view>

namespace streamld::api {

/// Accepts `offset`, an integer literal, and optionally `epoch`. Throws problem.
[[nodiscard]] offset_to_save read_offset_body(std::string_view body);

} // namespace streamld::api
