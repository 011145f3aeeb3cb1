#pragma once
// The values of `format` that are checked. Their patterns are compiled once and shared by all
// schemas. Any thread.

#include "schemas/checker/pattern.hpp"

namespace streamld::schemas {

/// Null if the format is not checked.
[[nodiscard]] std::shared_ptr<const pattern> format_pattern(std::string_view name);

} // namespace streamld::schemas
