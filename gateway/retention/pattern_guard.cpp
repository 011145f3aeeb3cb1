#include "retention/pattern_guard.hpp"

#include "base/name_pattern.hpp"
#include "hub/pattern/past_heads.hpp"

#include <algorithm>
#include <map>

namespace streamld::retention {

namespace {

constexpr std::size_t guarded_consumers_page = 1000;

struct placed_consumer {
    store::pattern_consumer saved;
    journal_place place;
};

/// The slowest consumer of each stream, in the order of the names.
struct slowest_consumers {
    store::journal_page journal; // Only its head, which is newer than the heads of the streams.
    std::vector<std::optional<placed_consumer>> of_streams;

    void add(const store::pattern_consumer& saved, const std::vector<std::string>& names) {
        const auto place = resolve_position(journal, saved.position).value_or(journal_place());
        const name_pattern pattern = name_pattern::of(saved.pattern);
        for (auto name = std::ranges::lower_bound(names, pattern.prefix);
             name != names.end() && name->starts_with(pattern.prefix);
             ++name) {
            auto& slowest = of_streams[static_cast<std::size_t>(name - names.begin())];
            if ((!slowest || place < slowest->place) && pattern.has(*name))
                slowest = {saved, place};
        }
    }
};

boost::asio::awaitable<slowest_consumers> find_slowest_consumers(
    store::engine& engine, const std::vector<std::string>& names, store::deadline_t deadline
) {
    const store::journal_request head_only{.entries_max = 0};
    slowest_consumers slowest;
    slowest.of_streams.resize(names.size());
    for (store::pattern_consumer after;;) {
        const auto page = co_await store::retention_store_of(engine).pattern_consumers_of(
            names, after, guarded_consumers_page, deadline
        );
        if (page.empty()) co_return slowest;
        // In this order, a position that was just saved is not beyond the head.
        slowest.journal = co_await engine.read_journal(head_only, deadline);
        for (const store::pattern_consumer& saved : page)
            slowest.add(saved, names);
        if (page.size() < guarded_consumers_page) co_return slowest;
        after = page.back();
    }
}

boost::asio::awaitable<store::verdict> rewind_until(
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
    const store::verdict verdict = co_await rewind_heads(engine, limits, position, streams, timer);
    co_return verdict;
}

/// Sets how far a reader at `position` has processed each of the streams.
boost::asio::awaitable<void> find_processed(
    store::engine& engine,
    journal_position position,
    const std::vector<findings*>& streams,
    store::deadline_t deadline
) {
    const journal_place place = position.place;
    const bool is_inside = place.is_inside_entry() && !place.table_stream;
    std::string current_stream; // That of the entry which the reader has partly processed.
    if (is_inside) {
        const store::journal_request request{.after = --position.place.entry, .entries_max = 1};
        const store::journal_page page = co_await engine.read_journal(request, deadline);
        if (!page.entries.empty() && page.entries.front().position == place.entry)
            current_stream = page.entries.front().stream;
    }
    std::vector<store::stream_info> rewound;
    for (const findings* found : streams)
        rewound.push_back(found->info);
    auto verdict = store::verdict::foreign;
    if (place.entry > 0) verdict = co_await rewind_until(engine, position, rewound, deadline);
    for (std::size_t i = 0; i < streams.size(); ++i) {
        store::offset_t processed = rewound[i].bounds.head;
        if (rewound[i].stream == current_stream) processed = place.sequence;
        if (verdict != store::verdict::resolvable) processed = 0;
        streams[i]->pattern_handled_through = std::max(processed, rewound[i].bounds.horizon);
    }
}

} // namespace

boost::asio::awaitable<void> find_pattern_consumers(
    store::engine& engine, std::vector<findings*> streams, store::deadline_t deadline
) {
    std::erase_if(streams, [](const findings* found) { return !found->has_pattern_consumers; });
    if (streams.empty()) co_return;
    std::ranges::sort(streams, {}, [](const findings* found) -> const std::string& {
        return found->info.stream;
    });
    std::vector<std::string> names;
    for (const findings* found : streams)
        names.push_back(found->info.stream);
    const slowest_consumers slowest = co_await find_slowest_consumers(engine, names, deadline);

    std::map<journal_place, std::vector<findings*>> by_place;
    for (std::size_t i = 0; i < streams.size(); ++i) {
        const auto& consumer = slowest.of_streams[i];
        if (!consumer || consumer->place >= journal_place{slowest.journal.head}) continue;
        streams[i]->pattern_consumer = consumer->saved;
        by_place[consumer->place].push_back(streams[i]);
    }
    for (const auto& [place, group] : by_place) {
        const journal_position position{slowest.journal.epoch, place};
        co_await find_processed(engine, position, group, deadline);
    }
}

boost::asio::awaitable<store::offset_t> head_at_entry(
    store::engine& engine, store::stream_info stream, std::int64_t entry, store::deadline_t deadline
) {
    const journal_position position{.place = {entry}};
    const std::span<store::stream_info> streams(&stream, 1);
    try {
        co_await rewind_until(engine, position, streams, deadline);
    } catch (const store::error& fault) {
        if (fault.which() != store::errc::busy) throw;
        co_return 0;
    }
    co_return stream.bounds.head;
}

} // namespace streamld::retention
