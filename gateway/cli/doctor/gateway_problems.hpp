#pragma once
// Reports the problems that the gateway itself lists at GET /streamld/status. The call blocks and
// opens its own connection. Any thread.

#include "cli/doctor/finding.hpp"
#include "http_client/target.hpp"

#include <vector>

namespace streamld::app::doctor {

/// Returns at least one finding. Only a problem with the severity `error` is a fault.
[[nodiscard]] std::vector<finding> find_gateway_problems(const http_client::target& gateway);

} // namespace streamld::app::doctor
