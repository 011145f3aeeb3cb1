#include "retention/decision.hpp"

#include <algorithm>

namespace streamld::retention {

namespace {

// Limits are below 2^53, so that they fit as milliseconds, too.
constexpr std::int64_t second_ms = 1000;
// Allows for a late round of the gateway that records the occupancy.
constexpr std::int64_t occupancy_margin_ms = 2 * second_ms;
constexpr std::int64_t capture_recheck_max_ms = 3600 * second_ms;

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

} // namespace

decision
decide(const store::retention_rule& rule, const findings& found, std::int64_t now) noexcept {
    const auto& stream = found.info;
    const auto& bounds = stream.bounds;
    const auto processed = std::min(found.handled_through, found.pattern_handled_through);
    const auto handled = rule.guard_consumers ? processed : store::offset_max;
    auto expiry = found.is_protected ? never : expiry_of(rule, stream, found);
    // Nothing reports the removal of a capture, so the check is repeated at growing intervals.
    if (found.is_needed_by_capture && now >= expiry)
        expiry = now + std::clamp(now - expiry, second_ms, capture_recheck_max_ms);
    const bool is_expired = now >= expiry;
    decision wanted;
    wanted.deletes = is_expired && handled >= bounds.head;
    if (wanted.deletes) return wanted;

    const bool compacts = rule.keep_latest || found.is_captured;
    wanted.keeps_latest = compacts || found.is_protected;
    auto through = bounds.horizon;
    if (rule.count) through = std::max(through, bounds.head - *rule.count);
    if (rule.age) through = std::max(through, found.old_through);
    if (rule.bytes) through = std::max(through, found.excess_through);
    through = std::min(through, bounds.head);
    if (rule.keep_from_snapshot)
        through = std::clamp(found.before_snapshot, bounds.horizon, through);
    // No rule has asked to compact an emptied tenant, so that waits whatever the rule says.
    const auto allowed = std::max(
        std::clamp(handled, bounds.horizon, through), std::min(processed, found.emptied_through)
    );
    if (allowed > bounds.horizon) wanted.trim_through = allowed;
    const auto due = std::max(through, found.emptied_through);
    if (is_expired || allowed < due) wanted.held_through = is_expired ? bounds.head : due;
    wanted.next_at = std::min(is_expired ? never : expiry, found.tenant_check_at);
    if (rule.age && std::max(through, found.old_through) < bounds.head)
        wanted.next_at = std::min(wanted.next_at, found.next_event_at + *rule.age * second_ms + 1);
    if (rule.close_after && !bounds.is_closed && !found.is_protected) {
        auto close_at = silent_since(stream) + *rule.close_after * second_ms;
        if (stream.created_at < found.grace.begin / second_ms)
            close_at = std::max(close_at, found.grace.end);
        wanted.closes = now >= close_at;
        if (!wanted.closes) wanted.next_at = std::min(wanted.next_at, close_at);
    }
    if (compacts && found.tombstone <= allowed) {
        const auto age = rule.tombstone_age.value_or(store::default_tombstone_age);
        const auto purge_at = found.tombstone_at + age * second_ms;
        wanted.purges_tombstones = now >= purge_at;
        // After a purge, this time has passed, so the next round finds the next tombstone.
        wanted.next_at = std::min(wanted.next_at, purge_at);
    }
    return wanted;
}

} // namespace streamld::retention
