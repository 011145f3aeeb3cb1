#pragma once
// Makes a failing plan short.

#include "simulation/plan.hpp"

namespace streamld::simulation {

/// A plan with the same violation, of which no single step can be left out or made plain. Throws
/// std::invalid_argument if the plan does not fail.
[[nodiscard]] plan shrink(plan failing);

} // namespace streamld::simulation
