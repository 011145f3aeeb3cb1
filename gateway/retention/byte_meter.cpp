#include "retention/byte_meter.hpp"

#include <boost/assert.hpp>

#include <algorithm>
#include <iterator>
#include <numeric>

namespace streamld::retention {

namespace {

// So few events are cheaper to measure again than to keep a mark between them.
constexpr store::offset_t cheap_events = 256;

} // namespace

std::optional<byte_meter::event_range> byte_meter::question(const store::stream_bounds& bounds) {
    if (marks_.empty() || marks_.back().offset < bounds.horizon) marks_ = {{bounds.head, 0}};
    while (marks_.size() > 1 && marks_[1].offset <= bounds.horizon)
        marks_.erase(marks_.begin());
    const auto newest = marks_.back().offset;
    if (newest < bounds.head)
        return event_range{newest, std::min(bounds.head, newest + question_events_max)};

    // The cut is approached from above, since the events below it may be gone.
    const auto fitting = marks_[fits_behind(marks_.front()) ? 0 : 1].offset;
    const auto lowest = std::max(bounds.horizon, excess_through());
    if (fitting <= lowest) return std::nullopt;
    return event_range{std::max(lowest, fitting - question_events_max), fitting};
}

void byte_meter::take(event_range asked, std::span<const std::uint32_t> sizes) {
    BOOST_ASSERT(std::ssize(sizes) == asked.through - asked.after);
    if (asked.after == marks_.back().offset) {
        const auto sum = std::accumulate(sizes.begin(), sizes.end(), marks_.back().sum);
        const auto count = marks_.size();
        if (count > 2 && asked.through - marks_[count - 2].offset <= cheap_events)
            marks_.pop_back();
        marks_.push_back({asked.through, sum});
    } else {
        take_older(sizes);
    }
    while (marks_.size() > 1 && !fits_behind(marks_[1]))
        marks_.erase(marks_.begin());
    while (marks_.size() > marks_max)
        thin_out();
}

store::offset_t byte_meter::excess_through() const noexcept {
    return marks_.empty() || fits_behind(marks_.front()) ? 0 : marks_.front().offset + 1;
}

void byte_meter::take_older(std::span<const std::uint32_t> sizes) {
    auto place = marks_.begin() + (fits_behind(marks_.front()) ? 0 : 1);
    mark fitting = *place;
    std::optional<mark> too_much;
    for (auto size = sizes.rbegin(); size != sizes.rend() && !too_much; ++size) {
        const mark below{fitting.offset - 1, fitting.sum - *size};
        if (fits_behind(below))
            fitting = below;
        else
            too_much = below;
    }
    if (fitting.offset < place->offset) place = marks_.insert(place, fitting);
    if (too_much) marks_.insert(place, *too_much);
}

/// Gives up the mark that leaves the smallest hole for its distance from the cut.
void byte_meter::thin_out() {
    const auto hole = [this](std::size_t without) {
        const auto begin = marks_[without - 1].offset;
        return static_cast<double>(marks_[without + 1].offset - begin) /
               static_cast<double>(begin - marks_[1].offset + question_events_max);
    };
    std::size_t cheapest = 2;
    for (std::size_t each = 3; each + 1 < marks_.size(); ++each)
        if (hole(each) < hole(cheapest)) cheapest = each;
    marks_.erase(marks_.begin() + static_cast<std::ptrdiff_t>(cheapest));
}

} // namespace streamld::retention
