#pragma once
// The names under which this gateway keeps copies of another's streams. A value; any thread.

#include "base/name_pattern.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace streamld {

struct mirrored_streams {
    std::vector<std::string> patterns;           // --mirror-stream
    std::chrono::milliseconds ahead_wait{5'000}; // --mirror-ahead-wait

    [[nodiscard]] bool has(std::string_view stream) const noexcept {
        return any_covers(patterns, stream);
    }
};

} // namespace streamld
