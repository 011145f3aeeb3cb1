// A payload is one JSON object of the wanted size that ends in a stamp: its number and when it was
// sent. A reader finds the stamp by its distance from the end of what it received, which is the
// same for every event, so that looking costs next to nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::bench {

constexpr std::size_t payload_bytes_min = 48;

struct stamp {
    std::uint32_t number = 0;
    std::int64_t sent_ns = 0;
};

// Moves a reader on to this event. Throws unless it is the next one.
void advance_to(std::uint32_t& position, stamp event);

class payload {
public:
    explicit payload(std::size_t bytes);

    // The payload with this stamp. Good until the next call.
    std::string_view stamped(stamp value);

private:
    std::string text_;
};

class stamp_finder {
public:
    std::optional<stamp> find(std::string_view message);

private:
    std::size_t distance_from_end_ = 0;
    bool is_quoted_ = false;
};

} // namespace streamld::bench
