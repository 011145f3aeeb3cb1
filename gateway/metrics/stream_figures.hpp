#pragma once
// What /metrics says of single streams and consumers, each a time series of its own: only of those
// that the operator has chosen. Pure; any thread.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace streamld {

struct consumer_lag {
    std::string consumer;
    std::int64_t events = 0; // That are there, and behind its saved offset.
    std::int64_t lost = 0;   // Trimmed events after its saved offset.
};

struct stream_figures {
    std::string stream;
    std::optional<std::int64_t> last_event_at; // Unix seconds. Absent: nothing was ever published.
    std::vector<consumer_lag> consumers;
};

struct chosen_streams {
    std::vector<stream_figures> streams;
    bool is_cut = false; // More were chosen than are told.
};

/// `now` in Unix seconds.
[[nodiscard]] std::string exposition(const chosen_streams& chosen, std::int64_t now);

} // namespace streamld
