#pragma once
// Checks the arguments of each operation before an engine sees them. The exception is a publish:
// the engine passes it to check_append(), which also computes its fingerprint. Any thread.

#include "store/engine.hpp"

#include <memory>

namespace streamld::store {

[[nodiscard]] std::unique_ptr<engine> with_validation(std::unique_ptr<engine> inner);

} // namespace streamld::store
