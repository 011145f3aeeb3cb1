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
    const cursor reader{found.after, store::offset_max};
    return found.bounds.exists && reader.next(tail.view()) != step::read_page &&
           store::judge(found.after, epoch, found.bounds) == store::verdict::resolvable;
}

/// True if, by what is known, one page in front of the tail is all that the subscription lacks.
bool lacks_one_page(const stream_tail& tail, const opening& found, const hub_limits& limits) {
    const offset_t missing = tail.view().first - 1 - found.after;
    return found.bounds.exists && found.after >= found.bounds.horizon && missing > 0 &&
           missing <= static_cast<offset_t>(limits.page_events_max);
}

} // namespace

boost::asio::awaitable<opening> hub::open(
    std::string stream,
    store::start_point start,
    std::string epoch,
    std::string key,
    tail_format format
) {
    refuse_diverged(stream);
    opening found;
    found.tail = attach(stream, format);
    stream_tail& tail = *found.tail;
    using store::start_kind;
    if (start.kind == start_kind::after) {
        found.after = start.value;
        found.bounds = known_bounds(tail);
        // Readers who return together share this page, and then none has to ask for the bounds.
        if (key.empty() && !format.view && lacks_one_page(tail, found, limits_)) {
            const cursor reader{found.after, store::offset_max};
            co_await catch_up(tail, reader, key);
            found.bounds = known_bounds(tail);
        }
        if (is_at_hand(tail, found, epoch)) co_return found;
    }
    if (start.kind == start_kind::after || start.kind == start_kind::live) {
        found.bounds = co_await reads_.bounds(std::move(stream));
        if (start.kind == start_kind::live) found.after = found.bounds.head;
    } else {
        const bool wants_snapshot = start.kind == start_kind::snapshot;
        store::position place =
            co_await reads_.locate(std::move(stream), std::move(start), std::move(key));
        found.bounds = std::move(place.info.bounds);
        found.after = place.after;
        found.is_snapshot_trimmed =
            wants_snapshot && !place.is_before_snapshot && found.bounds.has_trimmed_snapshot;
    }
    if (found.after > found.bounds.head)
        found.bounds = co_await wait_for_copy(tail.stream(), found.bounds, found.after, epoch);
    judge(found, epoch);
    co_return found;
}

boost::asio::awaitable<opening>
hub::open_table(std::string stream, std::string epoch, std::string key, tail_format format) {
    refuse_diverged(stream);
    opening found;
    found.tail = attach(stream, format);
    table_start start = co_await reads_.start_of_table(std::move(stream), std::move(key));
    found.bounds = std::move(start.bounds);
    found.after = start.after;
    found.latest_through = start.latest_through;
    judge(found, epoch);
    co_return found;
}

boost::asio::awaitable<opening> hub::resume_table(
    std::string stream, offset_t after, offset_t through, std::string epoch, tail_format format
) {
    refuse_diverged(stream);
    opening found;
    found.tail = attach(stream, format);
    found.after = after;
    found.latest_through = through;
    // Bounds from memory will not do: the reader may have skipped rows under a newer horizon.
    found.bounds = co_await reads_.bounds(std::move(stream));
    const offset_t known = std::max(after, through);
    if (known > found.bounds.head)
        found.bounds = co_await wait_for_copy(found.tail->stream(), found.bounds, known, epoch);
    judge(found, epoch);
    co_return found;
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
void hub::judge(opening& found, const std::string& epoch) {
    learn(*found.tail, found.bounds);
    const cursor reader{
        found.after, store::offset_max, found.latest_through, found.tail->format().keeps_table()};
    const store::verdict verdict = reader.judge(epoch, found.bounds);
    if (verdict == store::verdict::resolvable) return;
    found.gap.emplace(found.tail->stream(), verdict, found.bounds);
    probes_.gap_told(reason_of(*found.gap));
}

boost::asio::awaitable<store::stream_bounds> hub::look(std::string stream) {
    return reads_.bounds(std::move(stream));
}

opening hub::open_at(
    const std::string& stream,
    offset_t after,
    store::stream_bounds bounds,
    const tail_format& format
) {
    opening found;
    found.tail = attach(stream, format);
    found.after = after;
    found.bounds = std::move(bounds);
    learn(*found.tail, found.bounds);
    return found;
}

} // namespace streamld
