#pragma once
// What both engines share of publishing: the checked request, the limits of a group commit, and how
// long a group waits for more. Values; any thread.

#include "store/requests.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

namespace streamld::store {

/// A publish with what can be worked out before its turn.
struct checked_append {
    append_request request;
    std::string fingerprint; // Empty without an idempotency key.
};

/// Throws store::error where the request breaks a rule.
[[nodiscard]] checked_append check_append(append_request&& request);

/// A group's limit beside open_options::group_events_max. One write always fits.
inline constexpr std::size_t group_bytes_max = std::size_t{32} << 20;

/// What a write counts for in the limits, beside its events.
inline constexpr std::size_t write_bytes = 1024;

[[nodiscard]] std::size_t bytes_of(const append_request& request);

/// The group that was committed last.
struct past_group {
    std::size_t size = 1;
    std::chrono::steady_clock::duration time{};
};

/// Publishers that wait for each answer come back together soon after it. So a group waits until it
/// is as large as the last one, no longer than that one took, and half of that without a newcomer.
/// Whoever publishes alone waits for nobody.
class gathering {
public:
    gathering(const past_group& last, deadline_t now) noexcept;

    /// How long to wait for a newcomer where `present` writes are there; nothing: not any more.
    [[nodiscard]] std::optional<std::chrono::steady_clock::duration>
    next_wait(std::size_t present, deadline_t now) noexcept;

private:
    std::size_t enough_;
    std::size_t before_ = 0;
    std::chrono::steady_clock::duration step_;
    deadline_t until_;
};

} // namespace streamld::store
