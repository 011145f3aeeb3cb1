#pragma once
// What /metrics says of schemas. It names none; GET /schemas has the count of each. Any thread.

#include "schemas/schema_registry.hpp"

namespace streamld::schemas {

[[nodiscard]] std::string schema_metrics(schema_registry& registry);

} // namespace streamld::schemas
