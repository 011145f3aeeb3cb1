#pragma once
// Is a store's file, or a copy of it, whole? Reads it as it is at one moment, and changes nothing.

#include "store/transfer/verify_report.hpp"

#include <string>

namespace streamld::store::sqlite {

/// SQLite's own check, the parts of our schema, and that numbers and offsets fit together. Throws
/// store::error only where the file cannot be looked at.
[[nodiscard]] verify_report verify_store(const std::string& path, const verify_options& options);

} // namespace streamld::store::sqlite
