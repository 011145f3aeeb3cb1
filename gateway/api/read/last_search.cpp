#include "api/read/last_search.hpp"

#include "api/read/filtered_reads.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

// A slice ends after this time, however large its events are and however slow the store is.
constexpr std::chrono::milliseconds search_slice_time{500};

boost::asio::awaitable<search_slice>
search_stream(hub& owner, std::string stream, view_options view, search_cursor from) {
    const last_matches found = co_await locate_last_matches(owner, stream, view, from, nullptr);
    co_return search_slice{
        found.epoch, found.head, found.has_matches, found.notice, found.after, found.horizon};
}

boost::asio::awaitable<search_slice>
search_pattern(pattern_reads& reads, feed_key feed, name_set_ptr granted, search_cursor from) {
    const pattern_start start{
        .point = {store::start_kind::last, from.count},
        .granted = std::move(granted),
        .search = from};
    pattern_opening found = co_await reads.open(std::move(feed), start);
    const journal_place searched_from{std::min(from.through, found.head.entry)};
    search_slice slice{
        found.from.epoch, found.head.entry, found.from.place < searched_from, found.notice};
    slice.pattern = std::move(found);
    co_return slice;
}

} // namespace

boost::asio::awaitable<void> last_search::advance(
    shard_services& shard,
    const subscribe_request& request,
    wire_format format,
    name_set_ptr granted
) {
    search_key key{request.stream, {.view = request.view}, patterns_of(granted)};
    if (request.pattern) key.feed = {request.pattern->names, format, request.view};
    shared_searches::slice_reader read = [&shard, key, granted](search_cursor from) {
        from.stop_at = std::chrono::steady_clock::now() + search_slice_time;
        return key.stream.empty() ? search_pattern(shard.feeds.reads(), key.feed, granted, from)
                                  : search_stream(shard.hub, key.stream, key.feed.view, from);
    };
    search_slice slice;
    if (result_) {
        const continued_search rest{
            key, result_->epoch, result_->notice.search.value(), slices_, has_client_left};
        slice = co_await shard.searches.next(rest, read);
    } else {
        const search_cursor start = request.search.value_or(search_cursor{
            request.start.value, request.through.value_or(store::offset_max)});
        slice = co_await shard.searches.first(key, start, read);
    }
    ++slices_;
    add(std::move(slice));
}

void last_search::add(search_slice older) {
    if (!result_) {
        result_ = std::move(older);
        return;
    }
    search_slice& all = *result_;
    if (older.epoch != all.epoch)
        throw store::error(store::errc::unavailable, "the epoch has changed during the search");
    // The read starts at its oldest match, so that it does not scan the rest again.
    if (older.has_matches) {
        all.after = older.after;
        all.pattern.from.place = older.pattern.from.place;
    }
    all.after = std::max(all.after, older.horizon);
    all.notice.remove(omission::search_stopped);
    all.notice.add(older.notice);
    all.notice.search = older.notice.search;
    all.pattern.notice = all.notice;
    all.pattern.head = std::max(all.pattern.head, older.pattern.head);
}

void search_to_end(subscribe_request& request) {
    const bool needs_search =
        request.pattern ? !request.pattern->after : request.through || !request.view.is_simple();
    if (request.start.kind == store::start_kind::last && needs_search)
        request.full_search = std::make_shared<last_search>();
}

} // namespace streamld::api
