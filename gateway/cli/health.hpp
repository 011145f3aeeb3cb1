#pragma once
// `streamld health`: asks a running gateway whether it is alive, for containers that have no curl.

#include "net/listen_address.hpp"

#include <chrono>
#include <string>

namespace streamld::app {

/// Empty if GET /healthz answers 200 in time, else what went wrong. Blocks until then. `is_secure`:
/// ports speak TLS.
[[nodiscard]] std::string
fault_of_gateway(const net::listen_address& at, bool is_secure, std::chrono::milliseconds timeout);

} // namespace streamld::app
