#include "hub/pattern/journal_scan.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

using boost::asio::awaitable;
using clock = std::chrono::steady_clock;

// A stream's read costs as much as many events, so a slice should have many of each stream. But the
// three steps of a scan overlap only if it has many slices.
constexpr std::size_t scan_stream_events = 32;
constexpr std::size_t scan_pages_min = 8;
constexpr std::size_t scan_pages_max = 128;
constexpr std::size_t keyed_length_max = std::size_t{1} << 24U; // A read by key uses an index.

constexpr std::size_t bytes_per_event = sizeof(store::event_view) + sizeof(scanned_entry);
constexpr std::size_t bytes_per_entry = 224; // In two plans, and in the journal's page.
constexpr std::size_t bytes_per_stream = 640;
constexpr std::size_t assumed_event_bytes = 256;

} // namespace

journal_scan::journal_scan(hub& owner, slice_request wanted)
    : hub_(owner), wanted_(std::move(wanted)),
      entries_max_(scan_pages_min * owner.limits().page_events_max), length_(entries_max_) {
    wanted_.event_bytes = assumed_event_bytes;
}

void journal_scan::start_plan() {
    if (!next_plan_.is_started()) next_plan_.start(hub_.queue, read_plan(), shared_from_this());
}

void journal_scan::start_slice() {
    if (!next_slice_.is_started()) next_slice_.start(hub_.queue, read_events(), shared_from_this());
}

awaitable<journal_scan::page> journal_scan::read() {
    if (taken_ == slice_.entries.size()) {
        slice_ = {};
        taken_ = 0;
        start_slice();
        slice_ = co_await next_slice_.take();
        const bool has_more = slice_.verdict == store::verdict::resolvable &&
                              slice_.scanned < journal_place{wanted_.through};
        if (has_more && is_long() && wanted_.event_bytes <= hub_.limits().page_bytes_max)
            start_slice();
    }
    co_return take_page();
}

journal_scan::page journal_scan::take_page() {
    const hub_limits& limits = hub_.limits();
    const std::size_t first = taken_;
    for (std::size_t items = 0, bytes = 0; taken_ < slice_.entries.size() &&
                                           items < limits.page_events_max &&
                                           bytes < limits.page_bytes_max;) {
        const auto events = slice_.entries[taken_++].events;
        items += std::max<std::size_t>(events.size(), 1);
        for (const store::event_view& event : events)
            bytes += stored_bytes(event);
    }
    ++pages_taken_;
    const auto entries = std::span(slice_.entries).subspan(first, taken_ - first);
    const bool is_continued = taken_ < slice_.entries.size();
    page taken{slice_.verdict, slice_.scanned, {entries, slice_.is_outdated, is_continued}};
    if (!is_continued) return taken;
    const scanned_entry& next = slice_.entries[taken_];
    taken.scanned = {entries.back().position};
    if (next.position == taken.scanned.entry) taken.scanned.sequence = next.after;
    return taken;
}

awaitable<scan_plan> journal_scan::read_plan() {
    const auto began = clock::now();
    const read_queue::slot engine = co_await hub_.queue.take_slot();
    hub_limits limits = hub_.queue.limits_for(engine);
    limits.page_events_max = std::min(entries_max_, reserve_events());
    journal_slice state;
    auto entries = co_await read_entries(*engine, limits, wanted_, state);
    scan_plan plan(state, std::move(entries));
    wanted_.from.place = plan.end();
    const std::size_t page_events = hub_.limits().page_events_max;
    entries_max_ = hub_.queue.is_slow(began) ? std::max(limits.page_events_max / 2, page_events)
                                             : std::clamp(
                                                   scan_stream_events * plan.stream_count(),
                                                   2 * scan_pages_min * page_events,
                                                   scan_pages_max * page_events
                                               );
    co_return plan;
}

awaitable<scan_slice> journal_scan::read_events() {
    if (!plan_ || plan_->is_finished()) {
        start_plan();
        plan_ = co_await next_plan_.take();
    }
    if (is_long() && plan_->end() < journal_place{wanted_.through}) start_plan();
    const auto began = clock::now();
    const hub_limits& limits = hub_.limits();
    store::read_request model{.events_max = std::min(entries_max_, reserve_events())};
    model.key = wanted_.key;
    model.bytes_max = model.events_max * (wanted_.event_bytes + 1) * 5 / 4;
    const std::size_t length = std::min(length_, model.key.empty() ? model.events_max : length_);
    std::vector<store::read_request> reads = plan_->plan_reads(length, model);
    std::vector<store::event_page> pages;
    if (!reads.empty()) {
        read_queue& queue = hub_.queue;
        pages = co_await queue.run(
            queue.deadline(), &store::log_reader::read_many, std::move(reads), model.bytes_max
        );
    }
    scan_slice slice = plan_->join(std::move(pages), limits);
    // Halving keeps the events that are read in vain to a constant share.
    length_ = slice.is_short || hub_.queue.is_slow(began)
                  ? length / 2 + 1
                  : std::min(length * scan_pages_min, keyed_length_max);
    measure(slice);
    co_return slice;
}

/// Returns how many events a slice may have. The scan holds two slices, and takes at most three
/// quarters of the free memory. It can always read one page.
std::size_t journal_scan::reserve_events() {
    const hub_limits& limits = hub_.limits();
    const std::size_t each =
        bytes_per_entry + 2 * (bytes_per_event + overhead_bytes_ + wanted_.event_bytes);
    const std::size_t room =
        (hub_.allowance.free_bytes(history_use::pattern) + share_.bytes()) * 3 / 4;
    const std::size_t events =
        std::max(std::min(room / each, entries_max_), events_per_page(limits, wanted_.event_bytes));
    share_.resize(events * each);
    return events;
}

void journal_scan::measure(const scan_slice& slice) {
    std::size_t events = 0;
    std::size_t bytes = 0;
    for (const scanned_stream& stream : slice.streams) {
        events += stream.page.events.size();
        for (const store::event_view& event : stream.page.events)
            bytes += stored_bytes(event);
    }
    share_.resize(std::max(share_.bytes(), bytes));
    // A read by key spreads its few events over all the entries that it has passed.
    const bool has_key = !wanted_.key.empty();
    if (has_key) events = std::max(events, slice.entries.size());
    if (events == 0) return;
    wanted_.event_bytes = std::max(bytes / events, has_key ? assumed_event_bytes : 0);
    overhead_bytes_ = bytes_per_stream * std::min(slice.streams.size(), events) / events;
}

/// Each viewer of a chart scans its first segment itself, and may then wait for another viewer.
/// Reading ahead would waste that much for each of them.
bool journal_scan::is_long() const noexcept {
    return pages_taken_ >= scan_pages_min;
}

} // namespace streamld
