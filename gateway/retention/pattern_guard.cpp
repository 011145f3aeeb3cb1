#include "retention/pattern_guard.hpp"

#include "base/name_pattern.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>
#include <functional>
#include <ranges>

namespace streamld::retention {

namespace {

constexpr std::size_t guarded_consumers_page = 1000;
// An engine follows the entries of this many streams without scanning those of the others.
constexpr std::size_t searched_streams_max = 64;
constexpr std::size_t searched_entries_per_stream = 4;
constexpr std::size_t remembered_streams_max = 131'072;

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
            // A consumer that is loading a table still needs the rows of the remaining streams.
            const bool needs_rows = place.table_stream && *name >= *place.table_stream;
            journal_place reached{needs_rows ? 0 : place.entry};
            if (!place.table_stream) reached.sequence = place.sequence;
            if ((!slowest || reached < slowest->place) && pattern.has(*name))
                slowest = {saved, reached};
        }
    }
};

boost::asio::awaitable<slowest_consumers> find_slowest_consumers(
    store::backend& engine, const std::vector<std::string>& names, store::deadline_t deadline
) {
    const store::journal_request head_only{.entries_max = 0};
    slowest_consumers slowest;
    slowest.of_streams.resize(names.size());
    for (store::pattern_consumer after;;) {
        const auto page =
            co_await engine.pattern_consumers_of(names, after, guarded_consumers_page, deadline);
        if (page.empty()) co_return slowest;
        // In this order, a position that was just saved is not beyond the head.
        slowest.journal = co_await engine.read_journal(head_only, deadline);
        for (const store::pattern_consumer& saved : page)
            slowest.add(saved, names);
        if (page.size() < guarded_consumers_page) co_return slowest;
        after = page.back();
    }
}

/// Lowers the heads of some streams to their last events before one place. A stream's next entry
/// shows that event.
class head_search {
public:
    explicit head_search(journal_place place) noexcept
        : place_(std::move(place)),
          after_(place_.is_inside_entry() ? place_.entry - 1 : place_.entry) {}

    void add(std::string_view stream, store::offset_t& head) { pending_.emplace(stream, &head); }

    [[nodiscard]] bool is_done() const noexcept { return pending_.empty() || after_ >= end_; }

    [[nodiscard]] store::journal_request next_request() const {
        store::journal_request request{
            .after = after_, .prefix = std::string(pending_.begin()->first)};
        while (!pending_.rbegin()->first.starts_with(request.prefix) ||
               !store::is_utf8(request.prefix))
            request.prefix.pop_back();
        for (const auto& [stream, head] : pending_)
            request.wanted_streams.emplace_back(stream);
        request.entries_max = searched_entries_per_stream * pending_.size();
        return request;
    }

    void take(const store::journal_page& page) {
        for (const store::journal_entry& entry : page.entries) {
            const auto head = pending_.extract(entry.stream);
            if (!head) continue;
            store::offset_t last = entry.position == place_.entry ? place_.sequence : entry.after;
            // The stream has been created again since then, so all its events are newer.
            if (entry.kind == store::journal_kind::deletion) last = 0;
            *head.mapped() = std::min(*head.mapped(), last);
        }
        // Later entries than those of the first page's snapshot are newer than the heads.
        end_ = std::min(end_, page.head);
        after_ = page.scanned;
    }

    void abandon() noexcept {
        for (const auto& [stream, head] : pending_)
            *head = 0;
    }

private:
    journal_place place_;
    std::map<std::string_view, store::offset_t*> pending_;
    std::int64_t after_;
    std::int64_t end_ = store::offset_max;
};

/// The searches advance together, so the number of round trips does not grow with their number.
/// After an error, `searches` holds the unfinished ones.
boost::asio::awaitable<void> run_searches(
    store::backend& engine, std::vector<head_search>& searches, store::deadline_t deadline
) {
    while (!searches.empty()) {
        if (std::chrono::steady_clock::now() >= deadline)
            throw store::error(store::errc::busy, "the search of the journal took too long");
        std::vector<store::journal_request> requests;
        requests.reserve(searches.size());
        for (const head_search& search : searches)
            requests.push_back(search.next_request());
        const auto pages = co_await engine.read_journal_pages(std::move(requests), deadline);
        for (std::size_t i = 0; i < searches.size(); ++i)
            searches[i].take(pages[i]);
        std::erase_if(searches, std::mem_fn(&head_search::is_done));
    }
}

std::vector<head_search> plan_searches(const offsets_by_place& offsets) {
    std::vector<head_search> searches;
    for (const auto& [place, group] : offsets)
        for (const auto part : group | std::views::chunk(searched_streams_max)) {
            head_search& search = searches.emplace_back(place);
            for (const auto& [stream, offset] : part)
                search.add(stream, *offset);
        }
    return searches;
}

} // namespace

std::optional<store::offset_t>
search_cache::processed(const store::stream_info& stream, const journal_place& place) const {
    const auto known = streams_.find(stream.stream);
    if (known == streams_.end()) return std::nullopt;
    const auto& [epoch, entry, sequence, processed] = known->second;
    if (epoch != stream.bounds.epoch || journal_place{entry, sequence} != place)
        return std::nullopt;
    return processed;
}

void search_cache::update(const findings& found, const journal_place& place) {
    const store::stream_info& stream = found.info;
    forget(stream.stream);
    const store::offset_t processed = found.pattern_handled_through;
    if (processed < stream.bounds.head && streams_.size() < remembered_streams_max)
        streams_[stream.stream] = {stream.bounds.epoch, place.entry, place.sequence, processed};
}

boost::asio::awaitable<void> find_pattern_consumers(
    store::backend& engine,
    std::vector<findings*> streams,
    store::deadline_t deadline,
    search_cache* known
) {
    if (streams.empty()) co_return;
    if (!streams.front()->has_pattern_consumers) {
        if (known != nullptr) known->clear();
        co_return;
    }
    std::ranges::sort(streams, {}, [](const findings* found) -> const std::string& {
        return found->info.stream;
    });
    std::vector<std::string> names;
    names.reserve(streams.size());
    for (const findings* found : streams)
        names.push_back(found->info.stream);
    const slowest_consumers slowest = co_await find_slowest_consumers(engine, names, deadline);

    offsets_by_place searched;
    for (std::size_t i = 0; i < streams.size(); ++i) {
        findings& found = *streams[i];
        const auto& consumer = slowest.of_streams[i];
        if (!consumer) continue;
        const journal_place& place = consumer->place;
        auto processed = known != nullptr ? known->processed(found.info, place) : std::nullopt;
        if (place.entry == 0) processed = 0;
        found.pattern_consumer = consumer->saved;
        found.pattern_handled_through = processed.value_or(found.info.bounds.head);
        if (!processed && place < journal_place{slowest.journal.head})
            searched[place].push_back({found.info.stream, &found.pattern_handled_through});
    }
    auto searches = plan_searches(searched);
    co_await run_searches(engine, searches, deadline);
    for (std::size_t i = 0; i < streams.size(); ++i) {
        findings& found = *streams[i];
        const auto& consumer = slowest.of_streams[i];
        found.pattern_handled_through =
            std::max(found.pattern_handled_through, found.info.bounds.horizon);
        if (known != nullptr) known->update(found, consumer ? consumer->place : journal_place());
    }
}

boost::asio::awaitable<void>
lower_to_past_heads(store::backend& engine, offsets_by_place offsets, store::deadline_t deadline) {
    auto searches = plan_searches(offsets);
    try {
        co_await run_searches(engine, searches, deadline);
    } catch (const store::error& fault) {
        if (fault.which() != store::errc::busy) throw;
        for (head_search& search : searches)
            search.abandon();
    }
}

} // namespace streamld::retention
