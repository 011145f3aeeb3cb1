#pragma once
// The files of store/<engine>/sql/, which the build compiles into the library. Any thread.

#include <string_view>

namespace streamld::store {

/// `path` is relative to store/, as in "sqlite/sql/schema.sql". The file must exist.
[[nodiscard]] std::string_view embedded_sql(std::string_view path);

} // namespace streamld::store
