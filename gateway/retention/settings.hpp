#pragma once
// retention/ applies the rules that say how much of a stream is kept
// (docs/operations/retention.md).
//
// What an operator sets for it. Values; any thread.

#include "store/retention.hpp"

#include <chrono>
#include <vector>

namespace streamld::retention {

struct settings {
    std::vector<store::retention_rule> rules; // --retention; no two of one scope.
    bool is_applied = true;                   // --apply-retention; also for the store's rules.
    std::chrono::milliseconds abandon_timeout{30'000}; // --abandon-timeout
};

} // namespace streamld::retention
