#pragma once
// Whole streams in and out of a Postgres store.

#include "store/transfer/carrier.hpp"

#include <memory>
#include <string>

namespace streamld::store::postgres {

[[nodiscard]] std::unique_ptr<carrier> open_carrier(const std::string& url, carrier_use use);

} // namespace streamld::store::postgres
