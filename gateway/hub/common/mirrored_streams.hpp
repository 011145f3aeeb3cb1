#pragma once
// The names under which this gateway keeps copies of another's streams. A value; any thread.

#include "base/name_pattern.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace streamld {

enum class copy_state : std::uint8_t {
    current,  // Upstream has no more events, as far as the mirror can know.
    lagging,  // Upstream has more events, or the mirror cannot rule that out.
    diverged, // Upstream contradicts the copy, which therefore gets no more events.
};

struct mirrored_streams {
    std::vector<std::string> patterns;           // --mirror-stream
    std::chrono::milliseconds ahead_wait{5'000}; // --mirror-ahead-wait
    // Asks the running mirror. Empty if there is none.
    std::function<copy_state(const std::string& stream)> find_state = {};

    [[nodiscard]] bool has(std::string_view stream) const noexcept {
        return any_covers(patterns, stream);
    }

    [[nodiscard]] copy_state state_of(const std::string& stream) const {
        return find_state && has(stream) ? find_state(stream) : copy_state::current;
    }
};

} // namespace streamld
