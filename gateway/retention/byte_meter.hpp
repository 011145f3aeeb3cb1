#pragma once
// Finds how many of a stream's newest events fit into a number of bytes, and asks for few sizes
// twice. It keeps sums at some offsets: close together where the cut is, far apart towards the
// head. They stay good whoever trims. For one epoch of one stream. Pure; one thread.

#include "store/cursor_verdict.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace streamld::retention {

class byte_meter {
public:
    static constexpr store::offset_t question_events_max = 4096;
    static constexpr std::size_t marks_max = 64;

    struct event_range {
        store::offset_t after = 0;
        store::offset_t through = 0;
    };

    explicit byte_meter(std::int64_t bytes_max = 0) noexcept : bytes_max_(bytes_max) {}

    /// The events whose sizes it needs next. Nothing: excess_through() is exact for these bounds.
    [[nodiscard]] std::optional<event_range> question(const store::stream_bounds& bounds);

    /// The answer to the last question: a size for each event.
    void take(event_range asked, std::span<const std::uint32_t> sizes);

    /// The events up to here are known not to fit.
    [[nodiscard]] store::offset_t excess_through() const noexcept;

    [[nodiscard]] std::size_t marks() const noexcept { return marks_.size(); }

private:
    /// The sums of two marks differ by the bytes between them.
    struct mark {
        store::offset_t offset = 0;
        std::int64_t sum = 0;
    };

    [[nodiscard]] bool fits_behind(const mark& place) const noexcept {
        return marks_.back().sum - place.sum <= bytes_max_;
    }

    void take_older(std::span<const std::uint32_t> sizes);
    void thin_out();

    std::int64_t bytes_max_;
    std::vector<mark> marks_; // Ascending. Only behind the first one can there be too much.
};

} // namespace streamld::retention
