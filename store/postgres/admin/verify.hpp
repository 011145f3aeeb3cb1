#pragma once
// Is a Postgres store whole? Reads it as it is at one moment, and changes nothing.

#include "store/transfer/verify_report.hpp"

#include <string>

namespace streamld::store::postgres {

/// The parts of our schema, and that numbers and offsets fit together. Throws store::error only
/// where the database cannot be looked at.
[[nodiscard]] verify_report verify_store(const std::string& url, const verify_options& options);

} // namespace streamld::store::postgres
