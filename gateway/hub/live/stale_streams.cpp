#include "hub/live/stale_streams.hpp"

#include "base/covered_names.hpp"
#include "hub/live/fanout.hpp"

namespace streamld {

namespace {

bool is_stale_in(const store::capture_list& captures, std::string_view stream) noexcept {
    const store::capture_status* const capture = captures.find(stream);
    return capture != nullptr && capture->is_stale();
}

} // namespace

stale_streams::stale_streams(
    const mirrored_streams& mirrored,
    fanout& group,
    const tail_registry& tails,
    frame_cache& feed_cache,
    std::function<void()> notify_feeds
)
    : mirrored_(mirrored), fanout_(group), tails_(tails), feed_cache_(feed_cache),
      notify_feeds_(std::move(notify_feeds)), captures_(group.captures().all()) {}

bool stale_streams::has(std::string_view stream) const noexcept {
    return is_stale_in(*captures_, stream) ||
           (mirrored_.has(stream) && fanout_.stale_copies()->has(stream));
}

std::vector<std::string> stale_streams::copies(std::span<const std::string> among) const {
    if (mirrored_.patterns.empty()) return {};
    return intersect_patterns(fanout_.stale_copies()->patterns(), among);
}

/// A template counts if the reader could read any of its streams, whether or not that one exists.
bool stale_streams::has_any(const name_pattern& pattern, const name_set_ptr& granted) const {
    const auto is_granted = [&granted](const std::string& names) {
        return !granted || any_overlaps(granted->patterns(), names);
    };
    if (std::ranges::any_of(copies({&pattern.text, 1}), is_granted)) return true;
    const auto is_read = [&](const name_range& names) {
        return names.is_prefix ||
               (pattern.has(names.text) && (!granted || granted->has(names.text)));
    };
    return std::ranges::any_of(*captures_, [&](const store::capture_status& capture) {
        if (!capture.is_stale()) return false;
        if (!capture.streams.is_prefix) return is_read({capture.stream});
        const auto [shorter, longer] = std::minmax(pattern.prefix, capture.streams.low);
        return longer.starts_with(shorter) &&
               std::ranges::any_of(covered_names(patterns_of(granted), longer, ""), is_read);
    });
}

void stale_streams::on_copies_changed(const name_set& previous, const name_set& current) {
    ++version_;
    tails_.for_each([&](stream_tail& tail) {
        if (current.has(tail.stream()) != previous.has(tail.stream())) tail.notify_all();
    });
    notify_feeds_();
}

void stale_streams::on_captures_changed() {
    const auto previous = std::exchange(captures_, fanout_.captures().all());
    evict_reinstalled_captures(*previous);
    // A problem with single rows can change the list at every poll, and concerns no subscriber.
    const auto is_same = [](const store::capture_status& a, const store::capture_status& b) {
        return a.stream == b.stream && a.is_stale() == b.is_stale();
    };
    if (std::ranges::equal(*previous, *captures_, is_same)) return;
    ++version_;
    tails_.for_each([&](stream_tail& tail) {
        if (has(tail.stream()) != is_stale_in(*previous, tail.stream())) tail.notify_all();
    });
    notify_feeds_();
}

/// `streamld capture --drop-history` installs the capture again. The removed events are private, so
/// they leave the caches without waiting for expire_caches().
void stale_streams::evict_reinstalled_captures(const store::capture_list& previous) noexcept {
    const auto is_reinstalled = [&previous](const store::capture_status& capture) {
        const store::capture_status* const before = previous.find(capture.stream);
        return before == nullptr || before->version != capture.version;
    };
    if (std::ranges::none_of(*captures_, is_reinstalled)) return;
    tails_.for_each([&](stream_tail& tail) {
        const store::capture_status* const capture = captures_->find(tail.stream());
        if (capture != nullptr && is_reinstalled(*capture)) tail.drop_frames();
    });
    feed_cache_.evict_to(0);
}

} // namespace streamld
