#pragma once
// Whole streams in and out of a SQLite store.

#include "store/transfer/carrier.hpp"

#include <memory>
#include <string>

namespace streamld::store::sqlite {

[[nodiscard]] std::unique_ptr<carrier> open_carrier(const std::string& path, carrier_use use);

} // namespace streamld::store::sqlite
