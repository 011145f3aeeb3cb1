#include "retention/decision.hpp"

#include <algorithm>

namespace streamld::retention {

namespace {

// Limits are below 2^53, so that they fit as milliseconds, too.
constexpr std::int64_t second_ms = 1000;

/// The store tells the second alone, so its end counts: nothing may go early.
std::int64_t silent_since(const store::stream_info& stream) noexcept {
    return (std::max(stream.created_at, stream.last_event_at.value_or(0)) + 1) * second_ms;
}

std::int64_t
expiry_of(const store::retention_rule& rule, const store::stream_info& stream) noexcept {
    const auto by_silence =
        rule.expire_after ? silent_since(stream) + *rule.expire_after * second_ms : never;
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
    const auto expiry = expiry_of(rule, stream);
    const bool is_expired = now >= expiry;
    decision wanted;
    wanted.deletes = is_expired && handled >= bounds.head;
    if (wanted.deletes) return wanted;

    auto through = bounds.horizon;
    if (rule.count) through = std::max(through, bounds.head - *rule.count);
    if (rule.age) through = std::max(through, found.ages.old_through);
    if (rule.bytes) through = std::max(through, found.excess_through);
    through = std::min(through, bounds.head);
    const auto allowed = std::clamp(handled, bounds.horizon, through);
    if (allowed > bounds.horizon) wanted.trim_through = allowed;
    wanted.waits_for_consumers = is_expired || allowed < through;
    wanted.next_at =
        std::min(is_expired ? never : expiry, next_too_old_at(rule, stream, found.ages, through));
    return wanted;
}

} // namespace streamld::retention
