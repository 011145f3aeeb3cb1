#include "hub/live/tail_registry.hpp"

#include "hub/live/fanout.hpp"

namespace streamld {

tail_ptr tail_registry::attach(const std::string& stream, const tail_format& format) {
    stream_tail*& current = tails_[stream][format];
    if (current != nullptr && current->is_valid()) return current->shared_from_this();
    current = new stream_tail(stream, format, cache_);
    tail_ptr tail(current, [this](stream_tail* unused) {
        detach(std::unique_ptr<stream_tail>(unused));
    });
    fanout_.follow(shard_, stream, format.input());
    if (format.is_conflated())
        tail->timer = std::make_shared<conflation_timer>(loop_, format.view->conflate, [current] {
            current->notify_all();
        });
    return tail;
}

void tail_registry::detach(std::unique_ptr<stream_tail> tail) noexcept {
    // An invalid tail may have been replaced, and its successor may already be gone.
    const auto of_stream = tails_.find(tail->stream());
    if (of_stream == tails_.end()) return;
    tail_map& others = of_stream->second;
    const auto found = others.find(tail->format());
    if (found == others.end() || found->second != tail.get()) return;
    others.erase(found);
    const wire_format input = tail->format().input();
    if (std::ranges::none_of(others, [&](const auto& each) { return each.first.input() == input; }))
        fanout_.forget(shard_, tail->stream(), input);
    if (others.empty()) tails_.erase(of_stream);
}

const tail_registry::tail_map& tail_registry::of(std::string_view stream) const {
    static const tail_map none;
    const auto found = tails_.find(stream);
    return found == tails_.end() ? none : found->second;
}

std::size_t tail_registry::count_subscribers(std::string_view stream) const {
    std::size_t count = 0;
    for (const auto& [format, tail] : of(stream))
        count += tail->subscribers.size();
    return count;
}

} // namespace streamld
