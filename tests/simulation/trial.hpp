#pragma once
// Plays a plan in a process of its own. So a failed assertion, a sanitizer's report, a line in the
// gateway's log and an endless loop are findings like a violated invariant, and can be shrunk.

#include "simulation/trace.hpp"

#include <string>

namespace streamld::simulation {

struct trial {
    trace seen;
    std::string finding; // Empty: none.

    /// The finding's first line of words, without its numbers: the same for the same fault.
    [[nodiscard]] std::string violation() const;
};

[[nodiscard]] trial try_plan(const plan& whole, bool is_printed = false);

} // namespace streamld::simulation
