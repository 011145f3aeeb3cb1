#include "retention/survey.hpp"

#include "base/ascii.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace streamld::retention {

namespace {

constexpr int size_questions_max = 8; // Then other streams have their turn.

} // namespace

boost::asio::awaitable<decision> survey::decide_on(
    store::engine& engine,
    const store::retention_rule& rule,
    const store::stream_info& stream,
    std::int64_t now,
    store::deadline_t deadline
) {
    const bool is_new_log = epoch_ != stream.bounds.epoch;
    if (is_new_log || age_ != rule.age) ages_ = {};
    if (is_new_log || bytes_ != rule.bytes) meter_ = byte_meter(rule.bytes.value_or(0));
    if (is_new_log || tombstone_age_ != rule.tombstone_age ||
        purged_horizon_ != stream.bounds.horizon)
        purged_at_ = 0;
    tombstone_age_ = rule.tombstone_age;
    epoch_ = stream.bounds.epoch;
    age_ = rule.age;
    bytes_ = rule.bytes;

    const auto moment = moment_to_find(rule, stream, ages_, now);
    if (moment) co_await find_ages(engine, stream.stream, *moment, deadline);
    std::int64_t measure_on_at = never;
    if (rule.bytes) measure_on_at = co_await measure(engine, stream, now, deadline);
    is_measuring_ = measure_on_at != never;

    findings found{ages_, meter_.excess_through()};
    found.purged_at = purged_at_;
    if (rule.keep_from_snapshot && decide(rule, stream, found, now).removes()) {
        const store::start_point snapshot{store::start_kind::snapshot, 0, {}};
        const std::string any_key;
        const auto start = co_await engine.locate(stream.stream, snapshot, any_key, deadline);
        if (start.is_before_snapshot) found.before_snapshot = start.after;
    }
    if (rule.guard_consumers && decide(rule, stream, found, now).removes()) {
        const auto consumers = co_await engine.consumers(stream.stream, deadline);
        for (const auto& each : consumers)
            found.handled_through = std::min(found.handled_through, each.offset);
    }
    if (rule.expire_after && decide(rule, stream, found, now).deletes) {
        std::vector<std::string> names(1, occupied_attribute);
        auto described = co_await engine.describe(stream.stream, std::move(names), deadline);
        found.occupied_at =
            parse_integer<std::int64_t>(described.attributes[occupied_attribute]).value_or(0);
    }
    decision wanted = decide(rule, stream, found, now);
    wanted.next_at = std::min(std::max(wanted.next_at, now + 1), measure_on_at);
    co_return wanted;
}

boost::asio::awaitable<void> survey::find_ages(
    store::engine& engine, std::string stream, std::int64_t moment, store::deadline_t deadline
) {
    std::vector<std::int64_t> moments(1, moment);
    const auto found = co_await engine.find_moments(stream, std::move(moments), deadline);
    if (found.bounds.epoch != epoch_) co_return;
    ages_ = {found.offsets.front() - 1, moment};
    if (ages_.old_through >= found.bounds.head) co_return;

    store::read_request next;
    next.stream = std::move(stream);
    next.after = ages_.old_through;
    next.through = next.after + 1;
    const auto page = co_await engine.read(std::move(next), deadline);
    if (!page.events.empty()) ages_.next_from = page.events.front().created_at_ms();
}

/// Returns when to go on with it.
boost::asio::awaitable<std::int64_t> survey::measure(
    store::engine& engine,
    const store::stream_info& stream,
    std::int64_t now,
    store::deadline_t deadline
) {
    for (int questions = 0; questions < size_questions_max; ++questions) {
        const auto asked = meter_.question(stream.bounds);
        if (!asked) co_return never;
        const auto sizes =
            co_await engine.payload_sizes(stream.stream, asked->after, asked->through, deadline);
        // Somebody has trimmed meanwhile; the next round knows how far.
        if (std::ssize(sizes) != asked->through - asked->after) co_return now + 1;
        meter_.take(*asked, sizes);
    }
    co_return now;
}

} // namespace streamld::retention
