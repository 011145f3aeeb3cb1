#pragma once
// How many processors this process may use: those of its affinity, and no more than the quota of
// its container pays for. More event loops than that only take turns.

#include "config/control_groups.hpp"

#include <cstddef>
#include <optional>

namespace streamld::app {

[[nodiscard]] std::size_t allowed_processors();

/// The least of the quotas that hold, rounded up. None: there is no quota.
[[nodiscard]] std::optional<std::size_t> processors_of_quota(const control_groups& groups);

} // namespace streamld::app
