#include "retention/pattern_guard.hpp"

#include "base/name_pattern.hpp"
#include "hub/pattern/past_heads.hpp"
#include "store/retention_store.hpp"

#include <algorithm>

namespace streamld::retention {

namespace {

constexpr std::size_t guarded_consumers_page = 1000;

/// Returns the end of the last entry that all consumers of the pattern have processed completely.
boost::asio::awaitable<journal_position>
oldest_position(store::engine& engine, std::string pattern, store::deadline_t deadline) {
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

/// Returns false if the heads could not be lowered to the position of the pattern's consumers.
boost::asio::awaitable<bool> rewind_to_consumers(
    store::engine& engine,
    std::string pattern,
    std::span<store::stream_info> streams,
    store::deadline_t deadline
) {
    try {
        const journal_position oldest = co_await oldest_position(engine, pattern, deadline);
        hub_limits limits;
        limits.read_timeout = std::chrono::duration_cast<std::chrono::milliseconds>(
            deadline - std::chrono::steady_clock::now()
        );
        const search_timer timer(limits);
        const store::verdict verdict =
            co_await rewind_heads(engine, limits, oldest, streams, timer);
        co_return verdict == store::verdict::resolvable;
    } catch (const store::error& fault) {
        if (fault.which() != store::errc::busy) throw;
    }
    co_return false;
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
        co_await store::retention_store_of(engine).consumed_patterns(prefix, deadline);
    for (const std::string& pattern : patterns) {
        std::vector<store::stream_info> matching;
        std::vector<std::size_t> indexes;
        for (std::size_t i = 0; i < streams.size(); ++i) {
            if (!covers(pattern, streams[i].stream)) continue;
            matching.push_back(streams[i]);
            indexes.push_back(i);
        }
        if (matching.empty()) continue;
        const bool is_known = co_await rewind_to_consumers(engine, pattern, matching, deadline);
        for (std::size_t i = 0; i < matching.size(); ++i) {
            store::offset_t& lowest = processed[indexes[i]];
            lowest = std::min(lowest, is_known ? matching[i].bounds.head : 0);
        }
    }
    co_return processed;
}

} // namespace streamld::retention
