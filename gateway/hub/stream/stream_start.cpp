// The part of the hub that finds and validates the position at which a subscription starts.

#include "hub/hub.hpp"
#include "store/common/copy_marks.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld {

namespace {

/// True if the subscription can begin without asking the store. What this process knows may be old,
/// since another may have trimmed: so only a yes is taken from memory, and only if the next frames
/// are there, too.
bool is_at_hand(const stream_tail& tail, const opening& found, const std::string& epoch) {
    return found.bounds.exists && tail.view().is_placed && found.after >= tail.view().first - 1 &&
           store::judge(found.after, epoch, found.bounds) == store::verdict::resolvable;
}

/// True if, by what is known, one page in front of the tail is all that the subscription lacks.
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

store::reader_state
reader_at_start(const opening& found, const open_request& request, const hub_limits& limits) {
    const cursor start = cursor_at(found);
    store::reader_state reader = start.state(request.epoch, request.allows_lost_rows);
    if (!has_fixed_end(request.kind)) return reader;
    // A batch of CloudEvents has no `oldestAvailable`, so its clients rely on the gap.
    const bool is_cloud_page = request.kind == read_kind::page && request.format.is_cloud_event() &&
                               !start.is_among_latest() && found.after > 0;
    // A page does not wait for a mirror, where a valid cursor can be ahead.
    const bool is_ahead = std::max(found.after, reader.latest_through) > found.bounds.head;
    reader.may_skip = is_ahead ? !request.is_strict || limits.mirrored.has(request.stream)
                               : !request.is_strict && !is_cloud_page;
    return reader;
}

} // namespace

boost::asio::awaitable<opening> hub::open(open_request request) {
    const bool is_range = has_fixed_end(request.kind);
    if (!is_range) refuse_diverged(request.stream);
    opening found{request.kind, request.key, attach(request.stream, request.format)};
    found.after = request.start.value;
    found.latest_through = request.latest_through;
    found.through = request.through;
    stream_tail& tail = *found.tail;
    // A table reader cannot use bounds from memory: it may have skipped rows under a newer horizon.
    if (request.start.kind == store::start_kind::after && !is_range && !request.latest_through) {
        found.bounds = known_bounds(tail);
        // Readers who return together share this page, and then none has to ask for the bounds.
        if (request.key.empty() && !request.format.view && lacks_one_page(tail, found, limits_)) {
            const cursor reader{found.after, store::offset_max};
            co_await catch_up(tail, reader, request.key);
            found.bounds = known_bounds(tail);
        }
        if (is_at_hand(tail, found, request.epoch)) co_return found;
    }
    auto locating =
        request.kind == read_kind::page ? read_first_page(found, request) : locate(found, request);
    co_await std::move(locating);
    const offset_t known = std::max(found.after, found.latest_through.value_or(0));
    if (known > found.bounds.head && !is_range)
        found.bounds = co_await wait_for_copy(request.stream, found.bounds, known, request.epoch);
    judge(found, request);
    if (!found.gap && found.bounds.exists && found.bounds.horizon > 0)
        co_await add_earlier_losses(found, request);
    co_return found;
}

boost::asio::awaitable<void> hub::add_earlier_losses(opening& found, const open_request& request) {
    if (request.latest_through == store::offset_max && found.bounds.floor() > 0) {
        const shared_reads::slot slot = co_await reads_.take_slot();
        std::vector<store::stream_info> table(1, {request.stream, found.bounds});
        const auto partial = co_await losses_.partial_tables(std::move(table), request.key);
        found.notice.add_if(!partial.empty(), omission::rows_lost);
    } else if (found.wanted_after < found.after) {
        const shared_reads::slot slot = co_await reads_.take_slot();
        const store::omissions lost =
            co_await losses_.lost_events(request.stream, found.bounds, found.wanted_after);
        found.notice.add(lost);
    }
}

/// A range ends at the head of the snapshot in which its start was found. Its last event is then
/// the newest one, whatever is published before it is read.
boost::asio::awaitable<void> hub::locate(opening& found, const open_request& request) {
    using store::start_kind;
    const start_kind kind = request.start.kind;
    if (request.latest_through == store::offset_max) {
        table_start start = co_await reads_.start_of_table(request.stream, request.key);
        found.bounds = std::move(start.bounds);
        found.after = start.after;
        found.latest_through = start.latest_through;
    } else if (kind == start_kind::after || kind == start_kind::live || kind == start_kind::oldest) {
        found.bounds = co_await reads_.bounds(request.stream);
        if (kind == start_kind::live) found.after = found.bounds.head;
        if (kind == start_kind::oldest) start_at_oldest(found, 0);
    } else if (kind == start_kind::last && request.key.empty()) {
        found.bounds = co_await reads_.bounds(request.stream);
        start_at_oldest(found, std::max<offset_t>(found.bounds.head - request.start.value, 0));
    } else {
        const shared_reads::slot slot = co_await reads_.take_slot();
        store::position place = co_await log_.locate(
            request.stream, request.start, request.key, read_deadline(limits_)
        );
        const bool is_cut = co_await losses_.reaches_horizon(place, request.start, request.key);
        found.bounds = std::move(place.info.bounds);
        found.after = place.after;
        if (is_cut) found.wanted_after = 0;
    }
    if (!has_fixed_end(request.kind)) co_return;
    found.through = std::min(request.through, found.bounds.head);
    if (found.latest_through > found.through) found.latest_through = found.through;
}

/// The first read also returns the bounds, so most pages cost one call to the store.
boost::asio::awaitable<void> hub::read_first_page(opening& found, const open_request& request) {
    using store::start_kind;
    constexpr int table_attempts_max = 3;
    const bool is_new_table = request.latest_through == store::offset_max;
    const bool starts_at_horizon =
        request.start.kind == start_kind::oldest && !cursor_at(found).reads_table();
    read_size size = request.page_size;
    if (request.format.view) size = {limits_.page_events_max, limits_.page_bytes_max};
    // If a trim overtakes the first page of a table, another attempt keeps a small table on one
    // page.
    for (int attempt = 0; attempt < table_attempts_max; ++attempt) {
        if (request.start.kind != start_kind::after && !starts_at_horizon)
            co_await locate(found, request);
        page_request wanted = next_page(*found.tail, cursor_at(found), request.key, found.through);
        found.first_page = co_await reads_.fresh_page(std::move(wanted), size);
        found.bounds = found.first_page->bounds;
        if (!is_new_table || found.bounds.horizon <= found.through) break;
    }
    found.through = std::min(found.through, found.bounds.head);
    if (starts_at_horizon) start_at_oldest(found, 0);
}

boost::asio::awaitable<store::stream_bounds> hub::wait_for_copy(
    std::string stream, store::stream_bounds bounds, offset_t number, std::string epoch
) {
    using namespace std::chrono_literals;
    if (!limits_.mirrored.has(stream)) co_return bounds;
    const auto until = std::chrono::steady_clock::now() + limits_.mirrored.ahead_wait;
    for (auto time = 5ms; bounds.head < number && !bounds.is_closed;
         time = std::min(2 * time, 250ms)) {
        const bool is_late = std::chrono::steady_clock::now() >= until;
        if (is_draining_) throw store::error(store::errc::closed); // It may ask another gateway.
        if (!is_late) co_await pause(time);
        // The state is read first, because the mirror stores the events before it updates it.
        const bool is_current = limits_.mirrored.state_of(stream) == copy_state::current;
        bounds = co_await reads_.bounds(stream);
        if (!is_late) continue;
        const bool is_foreign = bounds.exists && !epoch.empty() && epoch != bounds.epoch;
        if (is_current || is_foreign || bounds.head >= number) break;
        throw store::error(
            store::errc::unavailable, "this mirror has not caught up with its upstream"
        );
    }
    co_return bounds;
}

void hub::refuse_diverged(const std::string& stream) const {
    if (limits_.mirrored.state_of(stream) != copy_state::diverged) return;
    throw store::error(
        store::errc::unavailable, "this mirror's copy has diverged from its upstream"
    );
}

boost::asio::awaitable<std::string>
hub::continued_epoch(std::string stream, std::string epoch, offset_t position) {
    if (!limits_.mirrored.has(stream)) co_return epoch;
    std::vector<std::string> names(1, store::previous_epoch_attribute);
    const auto deadline = std::chrono::steady_clock::now() + limits_.read_timeout;
    const auto found = co_await log_.describe(std::move(stream), std::move(names), deadline);
    const auto record = found.attributes.find(store::previous_epoch_attribute);
    const bool is_continued = record != found.attributes.end() &&
                              store::is_shared_history(record->second, epoch, position);
    co_return is_continued ? found.info.bounds.epoch : epoch;
}

/// Its bounds were just read.
void hub::judge(opening& found, const open_request& request) {
    learn(*found.tail, found.bounds);
    // The caller reports that the stream of a range does not exist.
    if (has_fixed_end(request.kind) && !found.bounds.exists) return;
    const auto verdict = store::judge_read(reader_at_start(found, request, limits_), found.bounds);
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
    if (!verdict.has_gap()) return;
    found.gap = stream_gap(found.tail->stream(), verdict.gap, found.bounds);
    probes_.gap_told(reason_of(verdict.gap));
}

boost::asio::awaitable<store::stream_bounds> hub::look(std::string stream) {
    return reads_.bounds(std::move(stream));
}

} // namespace streamld
