#pragma once
// Describes the store's incidents as problems with a cause and a remedy
// (docs/operations/monitoring.md). Pure; any thread.

#include "api/status/status_checks.hpp"
#include "store/backend/incident_list.hpp"

#include <vector>

namespace streamld::api {

/// Omits the incidents that are not reported yet, and what `rights` may not see.
[[nodiscard]] std::vector<status_problem>
incident_problems(const std::vector<store::incident>& incidents, const access& rights);

/// Puts `store-unavailable` first, in place of the jobs' problems. `work` says what fails, as in
/// "the store's writes keep failing".
void add_store_problem(
    std::vector<status_problem>& found, const std::string& work, const store::diagnosis& cause
);

} // namespace streamld::api
