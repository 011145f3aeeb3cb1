#pragma once
// Describes the store's incidents as problems with a cause and a remedy
// (docs/operations/monitoring.md). Pure; any thread.

#include "api/status_checks.hpp"
#include "store/incident_list.hpp"

#include <vector>

namespace streamld::api {

inline constexpr std::string_view store_unavailable_problem = "store-unavailable";
inline constexpr std::string_view retention_delayed_problem = "retention-delayed";

/// Omits the incidents that are not reported yet, and what `rights` may not see.
[[nodiscard]] std::vector<status_problem>
incident_problems(const std::vector<store::incident>& incidents, const access& rights);

/// `work` says what fails, as in "writes to the store keep failing".
[[nodiscard]] status_problem store_problem(const std::string& work, const store::diagnosis& cause);

} // namespace streamld::api
