#include "hub/stream/stream_start.hpp"

#include "base/memory_budget.hpp"
#include "hub/stream/newest_rows.hpp"

namespace streamld {

namespace {

/// True if the subscription can begin without asking the store. The bounds in memory can be
/// outdated, so they may accept a cursor whose next frames are cached, but never reject one.
bool is_cached(const stream_tail& tail, const opening& found, const std::string& epoch) {
    return found.bounds.exists && tail.view().is_placed && found.after >= tail.view().first - 1 &&
           store::judge(found.after, epoch, found.bounds) == store::verdict::resolvable;
}

/// True if the subscription starts at most one page before the cached frames.
bool lacks_one_page(const stream_tail& tail, const opening& found, const hub_limits& limits) {
    const offset_t missing = tail.view().first - 1 - found.after;
    return found.bounds.exists && found.after >= found.bounds.horizon && missing > 0 &&
           missing <= static_cast<offset_t>(limits.page_events_max);
}

cursor cursor_at(const opening& found) {
    return {found.after, found.through, found.latest_through, found.tail->format().keeps_table()};
}

/// Starts at the oldest available event after `wanted_after`.
void start_at_oldest(opening& found, offset_t wanted_after) noexcept {
    found.wanted_after = wanted_after;
    found.after = std::max(found.bounds.horizon, wanted_after);
}

/// The kept events of a compacted stream are its table as of the horizon.
void start_at_kept(opening& found) noexcept {
    if (found.bounds.floor() == found.bounds.horizon) return;
    found.after = found.bounds.floor();
    found.wanted_after = store::offset_max;
    found.latest_through = found.bounds.horizon;
    found.notice.add_if(true, omission::trimmed);
}

store::reader_state
reader_at_start(const opening& found, const open_request& request, const hub_limits& limits) {
    const cursor start = cursor_at(found);
    store::reader_state reader = start.state(request.epoch, request.allows_lost_rows);
    if (!has_fixed_end(request.kind)) return reader;
    // A page does not wait for a mirror, where a valid cursor can be ahead.
    const bool is_ahead = std::max(found.after, reader.latest_through) > found.bounds.head;
    reader.may_skip = !request.is_strict || (is_ahead && limits.mirrored.has(request.stream));
    return reader;
}

boost::asio::awaitable<void>
add_earlier_losses(hub& owner, opening& found, const open_request& request) {
    // Lost rows are older than all that remain.
    if (found.has_all_newest_rows) co_return;
    if (request.latest_through == store::offset_max && found.bounds.floor() > 0) {
        const read_queue::slot slot = co_await owner.queue.take_slot();
        std::vector<store::stream_info> table(1, {request.stream, found.bounds});
        const auto partial = co_await owner.losses.partial_tables(std::move(table), request.key);
        found.notice.add_if(!partial.empty(), omission::rows_lost);
    } else if (found.wanted_after < found.after) {
        const read_queue::slot slot = co_await owner.queue.take_slot();
        const store::omissions lost =
            co_await owner.losses.lost_events(request.stream, found.bounds, found.wanted_after);
        found.notice.add(lost);
    }
}

/// With a key, a from=latest read begins with the newest event of that key. If that can only be a
/// kept event, the read begins at the floor, as for a whole table.
boost::asio::awaitable<void> locate_row(hub& owner, opening& found, const open_request& request) {
    const read_queue::slot engine = co_await owner.queue.take_slot();
    const store::deadline_t deadline = engine.deadline;
    const store::start_point last{store::start_kind::last, 1, {}};
    const auto newest = co_await engine->locate(request.stream, last, request.key, deadline);
    const store::stream_bounds& bounds = found.bounds = newest.info.bounds;
    bool is_located = newest.after > bounds.horizon || bounds.floor() == bounds.horizon;
    if (!is_located && bounds.head > bounds.horizon) {
        // locate() also returns the horizon if the first untrimmed event has the key.
        store::read_request first{request.stream, bounds.horizon, bounds.horizon + 1};
        first.key = request.key;
        const store::event_page page = co_await engine->read(first, deadline);
        is_located = !page.events.empty();
    }
    found.after = is_located ? newest.after : bounds.floor();
    found.latest_through = is_located ? newest.after : bounds.head;
}

/// A range ends at the head of the snapshot in which its start was found. Its last event is then
/// the newest one, whatever is published before it is read.
boost::asio::awaitable<void> locate_start(hub& owner, opening& found, const open_request& request) {
    using store::start_kind;
    const start_kind kind = request.start.kind;
    if (request.newest_rows) {
        found.bounds = co_await owner.reads.bounds(request.stream);
        const store::stream_info table{request.stream, found.bounds};
        const auto count = static_cast<std::size_t>(*request.newest_rows);
        const newest_rows rows = co_await find_newest_rows(
            owner.reads.latest(), owner.limits(), table, *request.format.view, count
        );
        found.after = rows.after;
        found.has_all_newest_rows = rows.count == count;
        found.latest_through = found.bounds.head;
    } else if (request.latest_through == store::offset_max && !request.key.empty()) {
        co_await locate_row(owner, found, request);
    } else if (request.latest_through == store::offset_max) {
        found.bounds = co_await owner.reads.bounds(request.stream);
        found.after = found.bounds.floor();
        found.latest_through = found.bounds.head;
    } else if (kind == start_kind::after || kind == start_kind::live || kind == start_kind::oldest) {
        found.bounds = co_await owner.reads.bounds(request.stream);
        if (kind == start_kind::live) found.after = found.bounds.head;
        if (kind == start_kind::oldest) start_at_oldest(found, 0);
        if (request.includes_kept) start_at_kept(found);
    } else if (kind == start_kind::last && request.key.empty()) {
        found.bounds = co_await owner.reads.bounds(request.stream);
        start_at_oldest(found, std::max<offset_t>(found.bounds.head - request.start.value, 0));
    } else {
        const read_queue::slot engine = co_await owner.queue.take_slot();
        store::position place =
            co_await engine->locate(request.stream, request.start, request.key, engine.deadline);
        const bool is_cut =
            co_await owner.losses.reaches_horizon(place, request.start, request.key);
        found.bounds = std::move(place.info.bounds);
        found.after = place.after;
        if (is_cut) found.wanted_after = 0;
    }
    if (!has_fixed_end(request.kind)) co_return;
    found.through = std::min(request.through, found.bounds.head);
    if (found.latest_through > found.through) found.latest_through = found.through;
}

/// Many reads can arrive at once, and a page counts in the budget only after it has arrived. A
/// large read therefore reserves its bytes first, and `size` shrinks to half of what is spare.
memory_charge reserve_read(const hub_limits& limits, read_size& size) {
    memory_charge room(limits.memory);
    if (limits.memory == nullptr) return room;
    const std::size_t capacity = limits.memory->capacity;
    const std::size_t spare = limits.memory->spare_bytes();
    const std::size_t small = std::max(limits.page_bytes_max, capacity / 256);
    // Pages leave some of the spare bytes to those who read ahead.
    const std::size_t large = spare > capacity / 16 ? spare / 2 : 0;
    size.bytes_max = std::min(size.bytes_max, std::max(small, large));
    if (size.bytes_max > small) room.set(memory_use::response, size.bytes_max);
    return room;
}

/// The first read also returns the bounds, so most pages cost one call to the store.
boost::asio::awaitable<void>
read_first_page(hub& owner, opening& found, const open_request& request) {
    using store::start_kind;
    constexpr int table_attempts_max = 3;
    const bool is_new_table = request.latest_through == store::offset_max;
    const bool starts_at_horizon =
        request.start.kind == start_kind::oldest && !cursor_at(found).reads_table();
    read_size size = request.page_size;
    if (request.format.view) size = {owner.limits().page_events_max, owner.limits().page_bytes_max};
    const memory_charge room = reserve_read(owner.limits(), size);
    // If a trim overtakes a table's first page, another attempt keeps a small table on one page.
    for (int attempt = 0; attempt < table_attempts_max; ++attempt) {
        if (request.start.kind != start_kind::after && !starts_at_horizon)
            co_await locate_start(owner, found, request);
        page_request wanted = next_page(*found.tail, cursor_at(found), request.key, found.through);
        found.first_page = co_await owner.reads.fresh_page(std::move(wanted), size);
        found.bounds = found.first_page->bounds;
        if (!is_new_table || found.bounds.horizon <= found.through) break;
    }
    found.through = std::min(found.through, found.bounds.head);
    if (starts_at_horizon) start_at_oldest(found, 0);
}

/// The bounds must have just been read.
void check_start(hub& owner, opening& found, const open_request& request) {
    owner.follower.update_bounds(*found.tail, found.bounds);
    // The caller reports that the stream of a range does not exist.
    if (has_fixed_end(request.kind) && !found.bounds.exists) return;
    const auto verdict =
        store::judge_read(reader_at_start(found, request, owner.limits()), found.bounds);
    found.notice.add(verdict.omitted);
    found.notice.add_if(
        request.allows_lost_rows && request.start.kind == store::start_kind::after &&
            cursor_at(found).is_among_latest(),
        omission::rows_lost
    );
    found.notice.add_if(
        request.start.kind == store::start_kind::snapshot && found.bounds.has_trimmed_snapshot &&
            std::min(found.wanted_after, found.after) < found.bounds.horizon,
        omission::snapshot_trimmed
    );
    if (verdict.has_gap()) found.gap = stream_gap(request.stream, verdict.gap, found.bounds);
}

} // namespace

boost::asio::awaitable<opening> open_stream(hub& owner, open_request request) {
    const bool is_range = has_fixed_end(request.kind);
    opening found{request.kind, request.key, owner.tails.attach(request.stream, request.format)};
    found.after = request.start.value;
    found.latest_through = request.latest_through;
    found.through = request.through;
    stream_tail& tail = *found.tail;
    // A table reader cannot use bounds from memory: it may have skipped rows under a newer horizon.
    if (request.start.kind == store::start_kind::after && !is_range && !request.latest_through) {
        found.bounds = tail.known_bounds();
        // Readers who return together share this page, and then none has to ask for the bounds.
        if (request.key.empty() && !request.format.view &&
            lacks_one_page(tail, found, owner.limits())) {
            const cursor reader{found.after, store::offset_max};
            const page_request missing = next_page(tail, reader, request.key);
            co_await owner.follower.catch_up(tail, missing);
            found.bounds = tail.known_bounds();
        }
        if (is_cached(tail, found, request.epoch)) co_return found;
    }
    auto locating = request.kind == read_kind::page ? read_first_page(owner, found, request)
                                                    : locate_start(owner, found, request);
    co_await std::move(locating);
    check_start(owner, found, request);
    if (!found.gap && found.bounds.exists && found.bounds.horizon > 0)
        co_await add_earlier_losses(owner, found, request);
    co_return found;
}

} // namespace streamld
