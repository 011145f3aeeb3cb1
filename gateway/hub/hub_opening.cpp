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

/// A range has a gap only if its reader could not notice the loss from the response.
store::verdict judge_range(const opening& found, const open_request& request) {
    using store::verdict;
    if (!found.bounds.exists) return verdict::resolvable; // The caller reports a missing stream.
    if (!request.epoch.empty() && request.epoch != found.bounds.epoch) return verdict::foreign;
    const cursor reader = cursor_at(found);
    // A batch of CloudEvents has no `oldestAvailable`.
    const bool hides_trim = request.kind == read_kind::page && request.format.is_cloud_event() &&
                            !reader.is_among_latest() && found.after > 0 &&
                            reader.judge({}, found.bounds) == verdict::trimmed;
    return hides_trim || reader.has_compaction_gap(found.bounds) ? verdict::trimmed
                                                                 : verdict::resolvable;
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
    co_return found;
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
        if (kind == start_kind::oldest) found.after = found.bounds.horizon;
    } else if (kind == start_kind::last && request.key.empty()) {
        found.bounds = co_await reads_.bounds(request.stream);
        found.after = std::max(found.bounds.horizon, found.bounds.head - request.start.value);
    } else {
        store::position place = co_await reads_.locate(request.stream, request.start, request.key);
        found.bounds = std::move(place.info.bounds);
        found.after = place.after;
        found.is_snapshot_trimmed = kind == start_kind::snapshot && !place.is_before_snapshot &&
                                    found.bounds.has_trimmed_snapshot;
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
    if (starts_at_horizon) found.after = found.bounds.horizon;
    if (request.start.kind == start_kind::snapshot && found.after < found.bounds.horizon)
        found.is_snapshot_trimmed = found.bounds.has_trimmed_snapshot;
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
    const store::verdict verdict = has_fixed_end(request.kind)
                                       ? judge_range(found, request)
                                       : cursor_at(found).judge(request.epoch, found.bounds);
    if (verdict == store::verdict::resolvable) return;
    found.gap = stream_gap(found.tail->stream(), verdict, found.bounds);
    probes_.gap_told(reason_of(verdict));
}

boost::asio::awaitable<store::stream_bounds> hub::look(std::string stream) {
    return reads_.bounds(std::move(stream));
}

} // namespace streamld
