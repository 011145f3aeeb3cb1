#include "retention/decision.hpp"

#include <algorithm>

namespace streamld::retention {

namespace {

// Limits are below 2^53, so that they fit as milliseconds, too.
constexpr std::int64_t second_ms = 1000;
constexpr std::int64_t purge_interval_ms_max = 3600 * second_ms;
// Allows for a late round of the gateway that records the occupancy.
constexpr std::int64_t occupancy_margin_ms = 2 * second_ms;

/// The store tells the second alone, so its end counts: nothing may go early.
std::int64_t silent_since(const store::stream_info& stream) noexcept {
    return (std::max(stream.created_at, stream.last_event_at.value_or(0)) + 1) * second_ms;
}

std::int64_t expiry_of(
    const store::retention_rule& rule, const store::stream_info& stream, const findings& found
) noexcept {
    auto unused_since = silent_since(stream);
    if (found.occupied_at > 0)
        unused_since = std::max(unused_since, found.occupied_at + occupancy_margin_ms);
    const auto by_silence =
        rule.expire_after ? unused_since + *rule.expire_after * second_ms : never;
    return std::min(by_silence, rule.expire_at.value_or(never));
}

/// No event behind `gone` is too old before then.
std::int64_t next_too_old_at(
    const store::retention_rule& rule,
    const store::stream_info& stream,
    const known_ages& known,
    store::offset_t gone
) noexcept {
    if (!rule.age || std::max(gone, known.old_through) >= stream.bounds.head) return never;
    return std::max(known.next_from, stream.created_at * second_ms) + *rule.age * second_ms + 1;
}

/// The store does not report the age of kept tombstones. A compacted stream is therefore purged at
/// intervals, until a purge has run after even its newest event was old enough.
std::int64_t next_purge_at(
    const store::retention_rule& rule, const store::stream_info& stream, std::int64_t purged_at
) noexcept {
    const auto age = rule.tombstone_age.value_or(store::default_tombstone_age) * second_ms;
    const auto interval = std::clamp(age / 10, second_ms, purge_interval_ms_max);
    // The extra interval allows for a difference between the clocks of the gateway and the store.
    if (purged_at >= silent_since(stream) + age + interval) return never;
    return std::max(purged_at + interval, stream.created_at * second_ms + age);
}

} // namespace

std::optional<std::int64_t> moment_to_find(
    const store::retention_rule& rule,
    const store::stream_info& stream,
    const known_ages& known,
    std::int64_t now
) noexcept {
    if (now < next_too_old_at(rule, stream, known, stream.bounds.horizon)) return std::nullopt;
    return now - *rule.age * second_ms;
}

decision decide(
    const store::retention_rule& rule,
    const store::stream_info& stream,
    const findings& found,
    std::int64_t now
) noexcept {
    const auto& bounds = stream.bounds;
    const auto handled = rule.guard_consumers ? found.handled_through : store::offset_max;
    const auto expiry = expiry_of(rule, stream, found);
    const bool is_expired = now >= expiry;
    decision wanted;
    wanted.deletes = is_expired && handled >= bounds.head;
    if (wanted.deletes) return wanted;

    auto through = bounds.horizon;
    if (rule.count) through = std::max(through, bounds.head - *rule.count);
    if (rule.age) through = std::max(through, found.ages.old_through);
    if (rule.bytes) through = std::max(through, found.excess_through);
    through = std::min(through, bounds.head);
    if (rule.keep_from_snapshot)
        through = std::clamp(found.before_snapshot, bounds.horizon, through);
    const auto allowed = std::clamp(handled, bounds.horizon, through);
    if (allowed > bounds.horizon) wanted.trim_through = allowed;
    wanted.waits_for_consumers = is_expired || allowed < through;
    wanted.next_at =
        std::min(is_expired ? never : expiry, next_too_old_at(rule, stream, found.ages, through));
    if (rule.close_after && !bounds.is_closed) {
        const auto close_at = silent_since(stream) + *rule.close_after * second_ms;
        wanted.closes = now >= close_at;
        if (!wanted.closes) wanted.next_at = std::min(wanted.next_at, close_at);
    }
    if (rule.keep_latest && std::max(bounds.floor(), bounds.purged_through) < allowed) {
        wanted.purges_tombstones =
            wanted.trim_through || now >= next_purge_at(rule, stream, found.purged_at);
        const auto purged_at = wanted.purges_tombstones ? now : found.purged_at;
        wanted.next_at = std::min(wanted.next_at, next_purge_at(rule, stream, purged_at));
    }
    return wanted;
}

} // namespace streamld::retention
