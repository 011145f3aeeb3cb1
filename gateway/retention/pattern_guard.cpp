#include "retention/pattern_guard.hpp"

#include "base/name_pattern.hpp"
#include "hub/pattern/past_heads.hpp"
#include "retention/lookout.hpp"
#include "store/retention_store.hpp"

#include <algorithm>

namespace streamld::retention {

namespace {

constexpr std::size_t guarded_consumers_page = 1000;

/// Returns the end of the last entry that all consumers of the pattern have processed completely.
boost::asio::awaitable<journal_position>
oldest_position(store::engine& engine, std::string pattern) {
    const store::deadline_t deadline = call_deadline();
    journal_position oldest{.place = {store::offset_max}};
    for (std::string from;;) {
        const auto page =
            co_await engine.pattern_consumers(pattern, from, guarded_consumers_page, deadline);
        for (const store::pattern_consumer& consumer : page) {
            const auto saved = parse_position(consumer.position).value_or(journal_position());
            const bool is_inside = saved.place.is_inside_entry() && !saved.place.table_stream;
            const std::int64_t entry = saved.place.entry - (is_inside ? 1 : 0);
            if (entry < oldest.place.entry) oldest = {saved.epoch, {entry}};
        }
        if (page.size() < guarded_consumers_page) co_return oldest;
        from = page.back().consumer;
    }
}

/// Returns nothing if the time is up.
boost::asio::awaitable<std::optional<store::verdict>> rewind_in_time(
    store::engine& engine,
    journal_position position,
    std::span<store::stream_info> streams,
    store::deadline_t deadline
) {
    hub_limits limits;
    limits.read_timeout = std::chrono::duration_cast<std::chrono::milliseconds>(
        deadline - std::chrono::steady_clock::now()
    );
    const search_timer timer(limits);
    try {
        const store::verdict verdict =
            co_await rewind_heads(engine, limits, position, streams, timer);
        co_return verdict;
    } catch (const store::error& fault) {
        if (fault.which() != store::errc::busy) throw;
    }
    co_return std::nullopt;
}

} // namespace

boost::asio::awaitable<std::vector<store::offset_t>> processed_by_patterns(
    store::engine& engine,
    std::string prefix,
    std::vector<store::stream_info> streams,
    store::deadline_t deadline
) {
    std::vector<store::offset_t> processed(streams.size(), store::offset_max);
    const auto patterns =
        co_await store::retention_store_of(engine).consumed_patterns(prefix, call_deadline());
    for (const std::string& pattern : patterns) {
        std::vector<store::stream_info> matching;
        std::vector<std::size_t> indexes;
        for (std::size_t i = 0; i < streams.size(); ++i) {
            if (!covers(pattern, streams[i].stream)) continue;
            matching.push_back(streams[i]);
            indexes.push_back(i);
        }
        if (matching.empty()) continue;
        std::optional<store::verdict> verdict;
        if (std::chrono::steady_clock::now() < deadline) {
            const journal_position oldest = co_await oldest_position(engine, pattern);
            verdict = co_await rewind_in_time(engine, oldest, matching, deadline);
        }
        const bool is_known = verdict == store::verdict::resolvable;
        for (std::size_t i = 0; i < matching.size(); ++i) {
            store::offset_t& lowest = processed[indexes[i]];
            lowest = std::min(lowest, is_known ? matching[i].bounds.head : 0);
        }
    }
    co_return processed;
}

boost::asio::awaitable<store::offset_t> head_at_entry(
    store::engine& engine, store::stream_info stream, std::int64_t entry, store::deadline_t deadline
) {
    const journal_position position{.place = {entry}};
    const std::span<store::stream_info> streams(&stream, 1);
    const auto verdict = co_await rewind_in_time(engine, position, streams, deadline);
    co_return verdict ? stream.bounds.head : 0;
}

} // namespace streamld::retention
