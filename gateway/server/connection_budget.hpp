#pragma once
// How many connections the gateway may have, from the operator's limit and the process'
// descriptors.

#include "net/connection_gate.hpp"

#include <cstddef>

namespace streamld::app {

/// Raises the limit as far as it goes. Returns how many descriptors connections may have. The
/// store and the process itself need the rest: `kept` of them, or half of very few.
[[nodiscard]] std::size_t raise_descriptor_limit(std::size_t kept);

/// `connections_max` 0: as many as the descriptors allow.
[[nodiscard]] net::connection_bounds
bounds_of_connections(std::size_t connections_max, std::size_t descriptors);

} // namespace streamld::app
