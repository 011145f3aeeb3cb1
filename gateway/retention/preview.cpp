#include "retention/preview.hpp"

#include "base/moment.hpp"
#include "retention/pattern_guard.hpp"
#include "retention/rule_page.hpp"
#include "retention/survey.hpp"
#include "store/backend/log_reader.hpp"
#include "store/errors.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace streamld::retention {

namespace {

constexpr std::size_t preview_streams_max = 256;
// A page starts no further stream after this time.
constexpr std::chrono::seconds preview_page_time{2};
// `bytes` reads every event that it keeps, and `age` every event that it deletes.
constexpr std::chrono::seconds preview_timeout{50};
// The search for keyed events starts no further stream after this time.
constexpr std::chrono::milliseconds warning_search_time{500};
constexpr store::offset_t key_sample_events = 16;

boost::asio::awaitable<std::vector<store::stream_info>>
read_single_stream(store::backend& engine, std::string name, store::deadline_t deadline) {
    std::vector<std::string> names;
    names.push_back(std::move(name));
    auto found = co_await engine.named_streams(std::move(names), deadline);
    std::erase_if(found, [](const store::stream_info& each) { return !each.bounds.exists; });
    co_return found;
}

boost::asio::awaitable<std::vector<store::stream_info>> read_scope(
    store::backend& engine,
    const store::retention_scope& scope,
    std::string after,
    store::deadline_t deadline
) {
    if (!scope.is_prefix) return read_single_stream(engine, scope.name, deadline);
    return engine.streams(scope.name, std::move(after), preview_streams_max, deadline);
}

/// The rules of `streams`, which are sorted and not empty, as they would be after the change.
boost::asio::awaitable<rule_table> read_changed_rules(
    store::backend& engine,
    const rule_registry& registry,
    const proposed_change& change,
    const std::vector<store::stream_info>& streams,
    store::deadline_t deadline
) {
    rule_table rules;
    const auto configured = registry.configured();
    for (const bool of_prefixes : {true, false})
        rules.replace(source::configuration, {of_prefixes}, configured->rules);
    const rule_page prefixes = co_await read_prefix_rules(engine, deadline);
    rules.replace(source::store, prefixes.range, prefixes.rules);
    std::optional<std::string> from = streams.front().stream;
    while (from && *from <= streams.back().stream) {
        const rule_page page = co_await read_rule_page(engine, false, *from, deadline);
        rules.replace(source::store, page.range, page.rules);
        from = page.range.before;
    }

    std::vector<store::retention_rule> proposed;
    if (change.rule) proposed.push_back(*change.rule);
    rules.replace(source::store, scope_range::only(change.scope), proposed);
    co_return rules;
}

bool is_more_specific(const store::retention_scope& scope, const store::retention_scope& than) {
    return than.is_prefix && (!scope.is_prefix || scope.name.size() > than.name.size());
}

store::offset_t horizon_after(const decision& wanted, const store::stream_bounds& bounds) {
    return wanted.deletes ? bounds.head : wanted.trim_through.value_or(bounds.horizon);
}

decision decide_unguarded(const surveyed_stream& stream, std::int64_t now) {
    store::retention_rule unguarded = stream.by.rule;
    unguarded.guard_consumers = false;
    return decide(unguarded, stream.found, now);
}

boost::asio::awaitable<void> add_pattern_consumers(
    store::backend& engine,
    std::vector<surveyed_stream>& streams,
    std::int64_t now,
    store::deadline_t deadline
) {
    std::vector<findings*> due;
    for (surveyed_stream& stream : streams)
        if (stream.progress == measurement::complete && decide_unguarded(stream, now).removes())
            due.push_back(&stream.found);
    return find_pattern_consumers(engine, std::move(due), deadline);
}

/// Returns nothing if the limits of the rule leave the stream as it is.
boost::asio::awaitable<std::optional<stream_preview>> preview_stream(
    store::backend& engine,
    const surveyed_stream& surveyed,
    std::int64_t now,
    store::deadline_t deadline
) {
    const store::retention_rule& rule = surveyed.by.rule;
    const store::stream_info& stream = surveyed.found.info;
    const decision by_limits = decide_unguarded(surveyed, now);
    if (!by_limits.removes() && !by_limits.closes) co_return std::nullopt;
    const decision wanted = decide(rule, surveyed.found, now);

    const store::offset_t horizon = horizon_after(wanted, stream.bounds);
    const store::offset_t unguarded_horizon = horizon_after(by_limits, stream.bounds);
    stream_preview result;
    result.stream = stream.stream;
    result.deleted_events = horizon - stream.bounds.horizon;
    result.kept_events = stream.bounds.head - horizon;
    result.held_events = unguarded_horizon - horizon;
    result.keeps_latest = wanted.keeps_latest;
    result.removes_kept =
        wanted.removes() && !result.keeps_latest && stream.bounds.floor() < stream.bounds.horizon;
    result.closes = wanted.closes;
    result.expires = wanted.deletes;
    result.is_expiry_held = by_limits.deletes && !wanted.deletes;
    const auto consumers = co_await engine.consumers(stream.stream, deadline);
    for (const store::consumer_offset& each : consumers)
        if (each.offset < unguarded_horizon)
            result.lagging_consumers.push_back({each.consumer, each.offset});
    if (const findings& found = surveyed.found; found.pattern_handled_through < unguarded_horizon)
        result.lagging_consumers.push_back(
            {found.pattern_consumer.consumer,
             found.pattern_handled_through,
             found.pattern_consumer.pattern}
        );
    co_return result;
}

bool can_delete_rows(const store::retention_rule& rule) noexcept {
    return trims_events(rule) && !rule.keep_latest;
}

/// find_latest() visits every key, so a sample comes first. It usually finds one if there are many.
boost::asio::awaitable<bool> has_keyed_events(
    store::backend& engine, const store::stream_info& stream, store::deadline_t deadline
) {
    const store::stream_bounds& bounds = stream.bounds;
    store::read_request sample;
    sample.stream = stream.stream;
    sample.includes_kept = bounds.floor() < bounds.horizon;
    if (!sample.includes_kept)
        sample.after = std::max(bounds.horizon, bounds.head - key_sample_events);
    sample.events_max = key_sample_events;
    const auto page = co_await engine.read(std::move(sample), deadline);
    for (const store::event_view& event : page.events)
        if (!event.key.empty()) co_return true;
    store::latest_request any_key;
    any_key.stream = stream.stream;
    any_key.offsets_max = 1;
    const auto found = co_await engine.find_latest(std::move(any_key), deadline);
    co_return !found.offsets.empty();
}

} // namespace

boost::asio::awaitable<std::optional<std::string>> find_unprotected_table(
    store::backend& engine, const rule_registry& registry, proposed_change change
) {
    if (change.rule && !can_delete_rows(*change.rule)) co_return std::nullopt;
    const auto start = std::chrono::steady_clock::now();
    const store::deadline_t deadline = start + preview_page_time;
    try {
        const std::string from_first;
        const auto streams = co_await read_scope(engine, change.scope, from_first, deadline);
        if (streams.empty()) co_return std::nullopt;
        const rule_table rules =
            co_await read_changed_rules(engine, registry, change, streams, deadline);
        for (const store::stream_info& stream : streams) {
            if (std::chrono::steady_clock::now() > start + warning_search_time) break;
            const auto applied = rules.rule_for(stream.stream);
            if (!applied || !can_delete_rows(applied->rule) ||
                is_more_specific(applied->rule.scope, change.scope))
                continue;
            const bool is_keyed = co_await has_keyed_events(engine, stream, deadline);
            if (!is_keyed) continue;
            std::vector<store::ruled_stream> wanted(1);
            wanted.front() = {stream.stream, {.count = 0}};
            const auto states =
                co_await engine.inspect(std::move(wanted), present_moment(), deadline);
            if (!states.front().is_protected && !states.front().is_captured)
                co_return stream.stream;
        }
    } catch (const store::error&) {
        // The request must not fail because of a warning.
    }
    co_return std::nullopt;
}

boost::asio::awaitable<preview_page> preview_change(
    store::backend& engine, const rule_registry& registry, proposed_change change, std::string after
) {
    const auto start = std::chrono::steady_clock::now();
    const store::deadline_t deadline = start + preview_timeout;
    const auto streams = co_await read_scope(engine, change.scope, std::move(after), deadline);
    preview_page page;
    if (streams.empty()) co_return page;

    const rule_table rules =
        co_await read_changed_rules(engine, registry, change, streams, deadline);
    const auto is_exempt = [&](const store::stream_info& stream) {
        const auto applied = rules.rule_for(stream.stream);
        return applied && is_more_specific(applied->rule.scope, change.scope);
    };
    std::vector<std::string> names;
    for (const store::stream_info& stream : streams)
        if (!is_exempt(stream)) names.push_back(stream.stream);
    const std::int64_t now = present_moment();
    survey reader(engine, engine);
    auto surveyed = co_await reader.read(rules, names, now, deadline);
    co_await add_pattern_consumers(engine, surveyed, now, deadline);

    auto next = surveyed.begin();
    for (const store::stream_info& stream : streams) {
        if (is_exempt(stream)) ++page.exempt;
        std::vector<surveyed_stream> current; // Empty if the survey has omitted the stream.
        if (next != surveyed.end() && next->found.info.stream == stream.stream)
            current.push_back(*next++);
        names.assign(1, stream.stream);
        while (!current.empty() && current.front().progress != measurement::complete) {
            current = co_await reader.read(rules, names, now, deadline);
            co_await add_pattern_consumers(engine, current, now, deadline);
        }
        if (!current.empty()) {
            auto result = co_await preview_stream(engine, current.front(), now, deadline);
            if (result) page.streams.push_back(std::move(*result));
        }
        ++page.examined;
        page.next = stream.stream;
        if (std::chrono::steady_clock::now() > start + preview_page_time) break;
    }
    if (page.examined == std::ssize(streams) && streams.size() < preview_streams_max)
        page.next.clear();
    co_return page;
}

} // namespace streamld::retention
