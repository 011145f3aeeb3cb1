#include "retention/emptied_tenants.hpp"

#include "retention/lookout.hpp"
#include "retention/pattern_guard.hpp"

#include <algorithm>

namespace streamld::retention {

namespace {

// Connected readers, mirrors and a reader that reconnects receive the tombstones in this time.
constexpr std::int64_t emptied_delay_ms = 10'000;
constexpr std::int64_t held_recheck_max_ms = 3'600'000;
// Most tables have an old row, so a search starts with a short page, and is cheap to repeat.
constexpr std::int64_t first_lifetimes_page = 16;
constexpr std::int64_t batch_lifetimes_max = 8192;
constexpr std::size_t remembered_tenants_max = 50'000;

/// The store knows only the second of the last event.
std::int64_t last_event_end(const store::stream_info& stream) {
    return (stream.last_event_at.value_or(0) + 1) * 1000;
}

} // namespace

emptiness_scan::stop emptiness_scan::advance(
    std::span<const store::row_lifetime> page, std::int64_t cutoff, bool is_full
) {
    for (const store::row_lifetime& event : page) {
        if (event.replaced_by == store::offset_max) return stop::current_row;
        if (event.created_at > cutoff) return stop::young_event;
        after = event.offset;
        last_row = std::max(last_row, event.replaced_by);
        if (last_row == event.offset) empty_at = event.offset;
        ++events_read;
    }
    return is_full ? stop::limit : stop::end;
}

boost::asio::awaitable<void>
emptied_tenants::examine(std::span<surveyed_stream> streams, std::int64_t now) {
    if (tenants_.size() > remembered_tenants_max) tenants_.clear();
    const auto captures = readers_.captures().all();
    std::map<std::string, std::vector<findings*>> by_prefix;
    for (surveyed_stream& stream : streams) {
        const store::capture_status* const capture = captures->find(stream.found.info.stream);
        const bool has_tombstone = stream.found.tombstone != store::offset_max;
        if (capture != nullptr && capture->streams.is_prefix && has_tombstone)
            by_prefix[capture->streams.low].push_back(&stream.found);
    }
    for (auto& [prefix, found] : by_prefix)
        co_await examine_capture(prefix, std::move(found), now);
}

bool emptied_tenants::is_due(findings& found, std::int64_t delay, std::int64_t now) {
    const store::stream_bounds& bounds = found.info.bounds;
    tenant& known = tenants_[found.info.stream];
    if (known.epoch != bounds.epoch || known.scan.after < bounds.floor())
        known = {.epoch = bounds.epoch, .scan = {.after = bounds.floor()}};
    if (std::exchange(known.head, bounds.head) != bounds.head)
        known.check_at = std::min(known.check_at, last_event_end(found.info) + delay);
    found.tenant_check_at = known.check_at;
    return known.check_at <= now;
}

boost::asio::awaitable<void> emptied_tenants::examine_capture(
    std::string prefix, std::vector<findings*> streams, std::int64_t now
) {
    const std::int64_t delay =
        emptied_delay_ms + readers_.conflated().longest_interval(prefix).count();
    std::erase_if(streams, [&](findings* found) { return !is_due(*found, delay, now); });
    if (streams.empty()) co_return;
    const auto page_max = std::max(first_lifetimes_page, batch_lifetimes_max / std::ssize(streams));
    std::vector<store::lifetime_request> ranges;
    for (const findings* found : streams) {
        const emptiness_scan& scan = tenants_.at(found->info.stream).scan;
        const auto limit = std::clamp(scan.events_read, first_lifetimes_page, page_max);
        ranges.push_back({found->info.stream, scan.after, limit});
    }
    const auto pages =
        co_await store::retention_store_of(engine_).read_lifetimes(ranges, call_deadline());

    using stop = emptiness_scan::stop;
    std::vector<findings*> emptied;
    for (std::size_t i = 0; i < streams.size(); ++i) {
        findings& found = *streams[i];
        tenant& known = tenants_.at(found.info.stream);
        const bool is_full = std::ssize(pages[i]) == ranges[i].limit;
        const stop reason = known.scan.advance(pages[i], now - delay, is_full);
        known.check_at = never;
        if (reason != stop::limit && known.scan.empty_at > found.info.bounds.horizon) {
            found.emptied_through = known.scan.empty_at;
            emptied.push_back(&found);
            // A consumer may hold the compaction back, so the check repeats at growing intervals.
            const std::int64_t age = now - last_event_end(found.info);
            known.check_at = now + std::clamp(age, emptied_delay_ms, held_recheck_max_ms);
        }
        if (reason == stop::young_event)
            known.check_at =
                std::clamp(last_event_end(found.info), now - delay + 1000, now) + delay;
        if (reason == stop::limit) known.check_at = now;
        found.tenant_check_at = known.check_at;
        if (known.check_at == never && known.scan.events_read < first_lifetimes_page)
            tenants_.erase(found.info.stream);
        else if (reason != stop::limit)
            known.scan.events_read = std::min(known.scan.events_read, first_lifetimes_page);
    }
    if (!emptied.empty()) co_await guard_consumers(std::move(prefix), std::move(emptied));
}

/// No rule has asked for this compaction, so it waits for all consumers whatever the rule says.
boost::asio::awaitable<void>
emptied_tenants::guard_consumers(std::string prefix, std::vector<findings*> streams) {
    std::ranges::sort(streams, {}, [](const findings* found) -> const std::string& {
        return found->info.stream;
    });
    std::vector<store::ruled_stream> guarded;
    std::vector<store::stream_info> infos;
    for (const findings* found : streams) {
        guarded.push_back({found->info.stream, {.guard_consumers = true}});
        infos.push_back(found->info);
    }
    const auto states =
        co_await store::retention_store_of(engine_).inspect(std::move(guarded), 0, call_deadline());
    // A slow search must not delay the other streams of the batch for long.
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    const auto processed =
        co_await processed_by_patterns(engine_, std::move(prefix), std::move(infos), deadline);
    for (std::size_t i = 0; i < streams.size(); ++i) {
        store::offset_t& through = streams[i]->emptied_through;
        through = std::min({through, states[i].handled_through, processed[i]});
    }
}

} // namespace streamld::retention
