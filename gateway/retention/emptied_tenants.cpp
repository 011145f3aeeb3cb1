#include "retention/emptied_tenants.hpp"

#include "retention/lookout.hpp"
#include "retention/pattern_guard.hpp"

#include <algorithm>
#include <utility>

namespace streamld::retention {

namespace {

// Other gateways, mirrors and a reader that reconnects receive the tombstones in this time.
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

/// `keep_latest` does not count, because a capture adds it to any rule of its prefix.
bool keeps_all_events(const store::retention_rule& rule) {
    return !trims_events(rule) && !rule.expire_after && !rule.expire_at;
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

std::vector<std::string> emptied_tenants::notice_templates(std::int64_t now) {
    std::vector<std::string> added;
    const auto known = std::exchange(noticed_at_, {});
    const auto captures = readers_.captures().all();
    for (const store::capture_status& capture : *captures) {
        if (!capture.streams.is_prefix) continue;
        const auto found = known.find(capture.streams.low);
        if (found == known.end()) added.push_back(capture.streams.low);
        noticed_at_[capture.streams.low] =
            found == known.end() ? now : std::min(found->second, now);
    }
    return added;
}

boost::asio::awaitable<void>
emptied_tenants::examine(std::span<surveyed_stream> streams, std::int64_t now) {
    if (tenants_.size() > remembered_tenants_max) tenants_.clear();
    std::vector<findings*> due;
    for (surveyed_stream& stream : streams) {
        findings& found = stream.found;
        if (keeps_all_events(stream.by.rule)) continue;
        // The prefixes of captures do not overlap, so only the preceding one can match.
        const auto next = noticed_at_.upper_bound(found.info.stream);
        if (found.tombstone == store::offset_max || next == noticed_at_.begin()) continue;
        const auto& [prefix, noticed_at] = *std::prev(next);
        if (!found.info.stream.starts_with(prefix)) continue;
        // Readers could not receive the tombstones while no gateway was running.
        found.tenant_check_at = noticed_at + emptied_delay_ms;
        if (found.tenant_check_at > now) continue;
        found.tenant_check_at = next_check(found.info);
        found.emptied_through = tenants_.at(found.info.stream).released_through;
        if (found.tenant_check_at <= now) due.push_back(&found);
    }
    if (due.empty()) co_return;
    co_await search(due, now);
    std::erase_if(due, [this](const findings* found) {
        const auto known = tenants_.find(found->info.stream);
        return known == tenants_.end() || found->emptied_through <= known->second.released_through;
    });
    if (!due.empty()) co_await guard_readers(std::move(due), now);
}

std::int64_t emptied_tenants::next_check(const store::stream_info& stream) {
    const store::stream_bounds& bounds = stream.bounds;
    tenant& known = tenants_[stream.stream];
    if (known.epoch != bounds.epoch || known.scan.after < bounds.floor())
        known = {.epoch = bounds.epoch, .scan = {.after = bounds.floor()}};
    if (std::exchange(known.head, bounds.head) != bounds.head)
        known.check_at = std::min(known.check_at, last_event_end(stream) + emptied_delay_ms);
    return known.check_at;
}

/// Reads one page of each stream.
boost::asio::awaitable<void>
emptied_tenants::search(const std::vector<findings*>& streams, std::int64_t now) {
    const auto page_max = std::max(first_lifetimes_page, batch_lifetimes_max / std::ssize(streams));
    std::vector<store::lifetime_request> ranges;
    for (const findings* found : streams) {
        const emptiness_scan& scan = tenants_.at(found->info.stream).scan;
        const auto limit = std::clamp(scan.events_read, first_lifetimes_page, page_max);
        ranges.push_back({found->info.stream, scan.after, limit});
    }
    const auto pages = co_await engine_.read_lifetimes(ranges, call_deadline());
    for (std::size_t i = 0; i < streams.size(); ++i)
        take_page(*streams[i], pages[i], std::ssize(pages[i]) == ranges[i].limit, now);
}

void emptied_tenants::take_page(
    findings& found, std::span<const store::row_lifetime> page, bool is_full, std::int64_t now
) {
    using stop = emptiness_scan::stop;
    const store::stream_info& stream = found.info;
    tenant& known = tenants_.at(stream.stream);
    const stop reason = known.scan.advance(page, now - emptied_delay_ms, is_full);
    if (reason == stop::limit) {
        found.tenant_check_at = known.check_at = now;
        return;
    }
    known.scan.events_read = std::min(known.scan.events_read, first_lifetimes_page);
    known.check_at = never;
    if (reason == stop::young_event)
        known.check_at = std::clamp(last_event_end(stream), now + 1000 - emptied_delay_ms, now) +
                         emptied_delay_ms;
    if (known.scan.empty_at > std::max(stream.bounds.horizon, known.released_through)) {
        found.emptied_through = known.scan.empty_at;
        // The next check forgets the tenant, unless a consumer has held back the compaction.
        known.check_at = std::min(known.check_at, now + emptied_delay_ms);
    }
    found.tenant_check_at = known.check_at;
    if (known.check_at == never && known.scan.events_read < first_lifetimes_page &&
        known.released_through <= stream.bounds.horizon)
        tenants_.erase(stream.stream);
}

/// No rule has asked for this compaction, so it waits for this gateway's subscribers. decide() also
/// lets it wait for all consumers.
boost::asio::awaitable<void>
emptied_tenants::guard_readers(std::vector<findings*> streams, std::int64_t now) {
    std::ranges::sort(streams, {}, [](const findings* found) -> const std::string& {
        return found->info.stream;
    });
    std::vector<std::string> names;
    names.reserve(streams.size());
    for (const findings* found : streams)
        names.push_back(found->info.stream);
    auto slowest = co_await find_slowest_(std::move(names));
    offsets_by_place searched;
    for (std::size_t i = 0; i < streams.size(); ++i)
        if (slowest[i].entry != store::offset_max)
            searched[{slowest[i].entry}].push_back({streams[i]->info.stream, &slowest[i].offset});
    // A slow search must not delay the other streams of the batch for long.
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    co_await lower_to_past_heads(engine_, std::move(searched), deadline);
    for (std::size_t i = 0; i < streams.size(); ++i) {
        findings& found = *streams[i];
        const auto allowed = std::min(found.emptied_through, slowest[i].offset);
        tenant& known = tenants_.at(found.info.stream);
        known.released_through = allowed;
        if (allowed >= found.emptied_through) continue;
        found.emptied_through = allowed;
        // Nothing reports a reader's progress, so the check repeats at growing intervals.
        const std::int64_t age = now - last_event_end(found.info);
        found.tenant_check_at = now + std::clamp(age, emptied_delay_ms, held_recheck_max_ms);
        known.check_at = found.tenant_check_at;
    }
}

} // namespace streamld::retention
