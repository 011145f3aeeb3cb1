#include "mirror/answering.hpp"

#include "base/name_pattern.hpp"
#include "hub/pattern/journal_slice.hpp"
#include "mirror/digest.hpp"

#include <algorithm>

namespace streamld::mirror {

namespace {

using boost::asio::awaitable;

// Once for news and once for cursors, so that neither can starve the other.
constexpr std::size_t events_a_reading = 4000;
constexpr std::size_t bytes_a_reading = std::size_t{2} << 20;
constexpr std::size_t digest_pages_max = 200;

stream_news news_of(const store::read_request& read, const store::event_page& page) {
    stream_news news;
    news.info.bounds = page.bounds;
    const store::offset_t horizon = page.bounds.horizon;
    if (read.includes_kept && page.bounds.floor() < horizon)
        news.kept = {read.after, std::min(page.scanned, horizon), {}};
    for (const store::event_view& event : page.events) {
        // If a row is missing from the database, the later events must not take its number.
        if (!news.events.empty() && event.offset != news.events.back().offset + 1) break;
        (event.offset > horizon ? news.events : news.kept.events)
            .push_back(store::copy_event(event));
    }
    return news;
}

/// Kept events depend on the bounds, so a compacted stream keeps those that its page was read with.
void update_state(stream_news& news, store::stream_info now) {
    const store::stream_bounds read = news.info.bounds;
    if (now.bounds.epoch != read.epoch) {
        news = {};
    } else if (now.bounds.floor() < now.bounds.horizon) {
        now.bounds.horizon = read.horizon;
        now.bounds.kept_after = read.kept_after;
        now.bounds.purged_through = read.purged_through;
        now.bounds.has_trimmed_snapshot = read.has_trimmed_snapshot;
    }
    news.info = std::move(now);
}

class answer_builder {
public:
    answer_builder(const source& from, const question& asked) : from_(from), asked_(asked) {}

    /// The journal comes first: what changes behind that reading is in the next answer.
    awaitable<answer> build() {
        const cursor_map changed = co_await read_changes();
        co_await add_store_id();
        cursor_map named = asked_.cursors;
        std::erase_if(named, [this](const auto& one) { return !is_wanted(one.first); });
        co_await add_events(changed);
        co_await add_events(named);
        co_await add_states();
        if (asked_.list) co_await add_list(*asked_.list);
        co_await add_deleted_heads();
        if (asked_.compare) co_await add_digest(*asked_.compare);
        for (const auto& [stream, after] : asked_.cursors) {
            given_.streams.try_emplace(stream);
            if (!named.contains(stream)) given_.unreadable.insert(stream);
        }
        co_return std::move(given_);
    }

private:
    [[nodiscard]] bool is_wanted(const std::string& stream) const {
        return any_covers(asked_.patterns, stream) && store::is_valid_name(stream) &&
               from_.may_read(stream);
    }

    /// With the id, a mirror deletes its copy of a stream that is missing here. A database server
    /// has no streams while it loads a dump, so the id is withheld then.
    awaitable<void> add_store_id() {
        if (!asked_.cursors.empty() && from_.log.figures().connections > 0) {
            const auto first = co_await from_.log.streams("", "", 1, from_.deadline);
            if (first.empty()) co_return;
        }
        given_.store_id = store_id(from_.log.secret());
    }

    /// For each stream with news, the number behind which they begin.
    awaitable<cursor_map> read_changes() {
        const auto position = parse_position(asked_.position).value_or(journal_position());
        store::journal_request request;
        request.after = position.place.entry;
        if (asked_.patterns.size() == 1)
            request.prefix = name_pattern::of(asked_.patterns[0]).prefix;
        request.entries_max = position.epoch.empty() ? 0 : asked_.share_of(streams_max);
        const auto page = co_await from_.log.read_journal(std::move(request), from_.deadline);

        const bool is_served =
            judge_position(position, page.epoch, page.head) == store::verdict::resolvable;
        const journal_place reached{is_served ? page.scanned : page.head};
        given_.position = position_text({page.epoch, reached});
        given_.is_position_lost = !is_served && !position.epoch.empty();
        given_.has_more = reached.entry < page.head;
        cursor_map changed;
        for (const store::journal_entry& entry : page.entries)
            if (is_served && is_wanted(entry.stream) && !asked_.cursors.contains(entry.stream))
                changed.try_emplace(entry.stream, entry.after);
        co_return changed;
    }

    /// The streams share one reading. Those that get nothing of it are told without events.
    awaitable<void> add_events(const cursor_map& cursors) {
        if (cursors.empty()) co_return;
        const std::size_t bytes_max = asked_.share_of(bytes_a_reading);
        std::vector<store::read_request> reads;
        for (const auto& [stream, after] : cursors) {
            given_.streams.try_emplace(stream);
            store::read_request& read = reads.emplace_back();
            read.stream = stream;
            read.after = after;
            read.includes_kept = true;
            read.events_max = asked_.share_of(events_a_reading / cursors.size());
            read.bytes_max = bytes_max / cursors.size();
        }
        const auto pages = co_await from_.log.read_many(reads, bytes_max, from_.deadline);
        for (std::size_t i = 0; i < pages.size(); ++i)
            given_.streams[reads[i].stream] = news_of(reads[i], pages[i]);
    }

    awaitable<void> add_states() {
        if (given_.streams.empty()) co_return;
        std::vector<std::string> names;
        for (const auto& [stream, news] : given_.streams)
            names.push_back(stream);
        const auto found = co_await from_.log.named_streams(std::move(names), from_.deadline);
        auto next = found.begin();
        for (auto& [stream, news] : given_.streams) {
            store::stream_info now;
            if (next != found.end() && next->stream == stream)
                now = *next++;
            else
                now = co_await state_of_missing(stream);
            update_state(news, std::move(now));
        }
    }

    awaitable<void> add_deleted_heads() {
        std::vector<std::string> names;
        for (const auto& [stream, news] : given_.streams)
            if (news.info.bounds.exists && news.info.bounds.floor() > 0) names.push_back(stream);
        if (names.empty()) co_return;
        const auto heads = co_await from_.log.deleted_heads(names, from_.deadline);
        for (std::size_t i = 0; i < names.size(); ++i)
            given_.streams.at(names[i]).deleted_head = heads[i];
    }

    /// With the head of its deletion. Postgres looks that up in a second step, and finds none if
    /// the stream is made again just then: so "it never existed" is asked twice.
    awaitable<store::stream_info> state_of_missing(const std::string& stream) {
        const store::start_point at_head;
        auto found = co_await from_.log.locate(stream, at_head, "", from_.deadline);
        if (found.info.bounds.head == 0)
            found = co_await from_.log.locate(stream, at_head, "", from_.deadline);
        co_return std::move(found.info);
    }

    /// The range has more streams only if the page is full.
    awaitable<std::vector<store::stream_info>> read_page(const name_range& range) {
        auto page =
            co_await from_.log.streams(range.prefix, range.after, streams_max, from_.deadline);
        std::erase_if(page, [&range](const auto& info) { return !range.reaches(info.stream); });
        co_return page;
    }

    awaitable<void> add_list(name_range range) {
        std::size_t room = asked_.share_of(streams_max);
        for (;;) {
            const auto page = co_await read_page(range);
            for (const store::stream_info& info : page) {
                // The list continues after a name, so the token must be allowed to read that name.
                if (!store::is_valid_name(info.stream) || !from_.may_read(info.stream)) continue;
                if (is_wanted(info.stream))
                    given_.streams.try_emplace(info.stream, stream_news{info, {}});
                given_.listed_through = info.stream;
                if (--room == 0) co_return;
            }
            if (page.size() < streams_max) co_return given_.listed_through.clear();
            if (!given_.listed_through.empty()) co_return;
            range.after = page.back().stream;
        }
    }

    awaitable<void> add_digest(name_range range) {
        range_digest digest(range);
        for (std::size_t pages = 0; pages < digest_pages_max; ++pages) {
            const auto page = co_await read_page(range);
            for (const store::stream_info& info : page)
                if (is_wanted(info.stream)) digest.add(info);
            if (page.size() < streams_max) {
                given_.digest = digest.finish();
                co_return;
            }
            range.after = page.back().stream;
        }
    }

    const source& from_;
    const question& asked_;
    answer given_;
};

} // namespace

awaitable<answer> find_answer(const source& from, const question& asked) {
    answer_builder builder(from, asked);
    answer given = co_await builder.build();
    co_return given;
}

void add_access(answer& given, const question& asked, std::span<const std::string> granted) {
    for (const std::string& pattern : asked.patterns)
        if (!any_covers(granted, pattern))
            (any_overlaps(granted, pattern) ? given.restricted : given.denied).insert(pattern);
}

} // namespace streamld::mirror
