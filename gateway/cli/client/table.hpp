#pragma once
// Rows of text in columns. Pure.

#include <string>
#include <vector>

namespace streamld::app {

using table_rows = std::vector<std::vector<std::string>>;

/// The first row has the titles. Columns that hold nothing but numbers below it end flush.
[[nodiscard]] std::string in_columns(const table_rows& rows);

} // namespace streamld::app
