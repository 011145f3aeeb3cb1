#pragma once
// A value of --schema: `orders.*?file=order.json`, perhaps with `&mode=count`. Any thread.

#include "schemas/settings.hpp"

#include <string_view>

namespace streamld::app {

/// Reads the file, too. Throws std::invalid_argument, also for a schema that cannot be used.
[[nodiscard]] schemas::schema_file read_schema_file(std::string_view text);
[[nodiscard]] std::string schema_file_text(const schemas::schema_file& file);

} // namespace streamld::app
