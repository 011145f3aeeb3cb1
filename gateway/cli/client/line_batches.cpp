#include "cli/client/line_batches.hpp"

#include "cli/client/single_event.hpp"

#include <algorithm>
#include <array>

namespace streamld::app {

namespace {

constexpr std::size_t batch_bytes_max = std::size_t{1} << 20U;
constexpr std::array<std::size_t, 3> part_sizes{100, 10, 1};

// A shorter pause does not split a repeatable batch, because its parts cost several requests.
constexpr std::chrono::milliseconds batch_linger{50};

} // namespace

std::vector<std::size_t> line_batches::next_sizes() {
    if (wait_for(1) == 0 && is_complete_) {
        sent_ = bytes_ = 0;
        is_complete_ = false;
    }
    if (wait_for(1) == 0) return {};
    const auto now = input_lines::clock::now();
    extend(rules_.events_max, rules_.is_repeatable && sent_ == 0 ? now + batch_linger : now);
    if (!rules_.is_repeatable) {
        is_complete_ = true;
        return {unsent_};
    }
    std::vector<std::size_t> sizes;
    if (sent_ == 0) sizes.push_back(rules_.events_max);
    for (const std::size_t size : part_sizes)
        if (size < rules_.events_max && sent_ % size == 0) sizes.push_back(size);
    // The available sizes come first, descending. The others follow, ascending, to wait least.
    const auto available =
        std::ranges::find_if(sizes, [this](std::size_t size) { return is_available(size); });
    std::reverse(sizes.begin(), available);
    std::rotate(sizes.begin(), available, sizes.end());
    return sizes;
}

std::size_t line_batches::wait_for(std::size_t size) {
    extend(size, input_lines::no_deadline);
    return is_available(size) ? std::min(size, unsent_) : 0;
}

void line_batches::mark_sent(std::size_t count) {
    input_.pop(count);
    sent_ += count;
    unsent_ -= count;
}

void line_batches::extend(std::size_t size, input_lines::clock::time_point deadline) {
    while (!is_available(size)) {
        if (!input_.wait_for(unsent_ + 1, deadline)) {
            is_complete_ = input_.is_ended();
            return;
        }
        const std::string& line = input_[unsent_].text;
        const bool is_single = rules_.is_envelope ? single_event_in(line).has_value()
                                                  : rules_.is_text && line.size() > batch_bytes_max;
        if (!is_single || sent_ + unsent_ == 0) {
            ++unsent_;
            bytes_ += line.size() + 1;
        }
        is_complete_ =
            is_single || sent_ + unsent_ == rules_.events_max || bytes_ >= batch_bytes_max;
    }
}

} // namespace streamld::app
