#pragma once
// A warning about something that may happen a thousand times a second: written at once, and then at
// most once a minute, with how often it has happened since. Any thread.

#include "base/log.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string_view>

namespace streamld::log {

class frequent_warning {
public:
    /// `example` describes the occurrence that is logged.
    void happened(
        std::string_view area,
        std::string_view message,
        const field& example = optional_field("", "")
    ) noexcept;

private:
    std::atomic<std::chrono::steady_clock::rep> next_line_at_{0};
    std::atomic<std::uint64_t> untold_{0};
};

} // namespace streamld::log
