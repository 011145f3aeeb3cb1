#include "hub/pattern/slice_read_ahead.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

// A stream's read costs as much as many events, so a slice should have several of each stream.
constexpr std::size_t events_per_stream = 8;
constexpr std::size_t slice_pages_min = 8;
constexpr std::size_t slice_pages_max = 32;
constexpr std::size_t slice_bytes_per_event = 320; // Without the payload.
constexpr std::chrono::seconds slice_lifetime{4};  // From the read, and again from the first use.

std::size_t memory_of(const journal_slice& slice) noexcept {
    std::size_t bytes = sizeof slice;
    for (const journal_slice::piece& piece : slice.pieces) {
        bytes += slice_bytes_per_event - sizeof(store::event_view);
        for (const store::event_view& event : piece.events)
            bytes += sizeof event + stored_bytes(event);
    }
    return bytes;
}

} // namespace

struct slice_read_ahead::fetch {
    fetch(hub& owner, slice_allowance& allowance, journal_place from)
        : done(owner.shard_turn()), position(std::move(from)), share(allowance) {}

    journal_slice take_page(const hub_limits& limits);

    wakeup done;
    journal_place position;       // The pieces after `taken` follow it.
    slice_allowance::share share; // Empty after the expiry.
    journal_slice slice;
    std::size_t taken = 0;
    std::exception_ptr fault;
    store::deadline_t expires_at = store::deadline_t::max();
    bool was_slow = false;
    bool is_received = false;
    cursor next;
};

journal_slice slice_read_ahead::fetch::take_page(const hub_limits& limits) {
    journal_slice page{.verdict = slice.verdict, .head = slice.head};
    page.is_outdated = slice.is_outdated;
    page.pieces.reserve(std::min(slice.pieces.size() - taken, limits.page_events_max));
    std::size_t items = 0;
    std::size_t size = 0;
    const auto has_room = [&] {
        return items < limits.page_events_max && size < limits.page_bytes_max;
    };
    while (taken < slice.pieces.size() && has_room()) {
        journal_slice::piece& piece = slice.pieces[taken];
        std::size_t count = 0;
        for (; count < piece.events.size() && has_room(); ++count, ++items)
            size += stored_bytes(piece.events[count]);
        items += count == 0 ? 1 : 0;
        position = {piece.entry.position};
        if (count == piece.events.size()) {
            page.pieces.push_back(std::move(piece));
            ++taken;
        } else {
            page.pieces.push_back({piece.entry, piece.page, piece.events.first(count)});
            position.sequence = piece.entry.after = piece.events[count - 1].offset;
            piece.events = piece.events.subspan(count);
        }
    }
    page.is_continued = taken < slice.pieces.size();
    page.scanned = page.is_continued ? position : slice.scanned;
    return page;
}

boost::asio::awaitable<std::optional<journal_slice>>
slice_read_ahead::read(cursor& reader, slice_request wanted) {
    cursor job = std::exchange(reader, nullptr);
    if (job && (job->share.bytes() == 0 || job->position != wanted.from.place)) job.reset();
    if (!job) job = start(wanted, slice_pages_min);
    if (!job) co_return std::nullopt;
    const bool is_new = !std::exchange(job->is_received, true);
    if (is_new) co_await job->done.wait();
    if (job->fault) std::rethrow_exception(job->fault);
    if (job->share.bytes() == 0) co_return std::nullopt;
    if (is_new) job->expires_at = std::chrono::steady_clock::now() + slice_lifetime;

    const journal_slice& slice = job->slice;
    const journal_place end{std::min(wanted.through, slice.head)};
    if (is_new && slice.verdict == store::verdict::resolvable && slice.scanned < end) {
        wanted.from.place = slice.scanned;
        wanted.event_bytes = slice.mean_event_bytes();
        const std::size_t events = job->was_slow ? 0 : events_per_stream * slice.reads;
        const std::size_t pages = events / events_per_page(hub_.limits(), wanted);
        job->next = start(std::move(wanted), std::clamp(pages, slice_pages_min, slice_pages_max));
    }
    journal_slice page = job->take_page(hub_.limits());
    reader = page.is_continued ? job : std::move(job->next);
    co_return page;
}

/// A slice takes at most half of what is free.
slice_read_ahead::cursor slice_read_ahead::start(slice_request wanted, std::size_t pages) {
    const hub_limits& limits = hub_.limits();
    std::erase_if(fetches_, [](const std::weak_ptr<fetch>& each) { return each.expired(); });
    const std::size_t page_bytes =
        limits.page_bytes_max + limits.page_events_max * slice_bytes_per_event;
    pages = std::min(pages, allowance_.free_bytes() / 2 / page_bytes);
    if (pages < 2 || wanted.event_bytes > limits.page_bytes_max) return nullptr;
    auto job = std::make_shared<fetch>(hub_, allowance_, wanted.from.place);
    job->share.set(pages * page_bytes);
    fetches_.push_back(job);
    hub_.queue.jobs().spawn("read a slice ahead", run(job, std::move(wanted), pages));
    return job;
}

boost::asio::awaitable<void>
slice_read_ahead::run(cursor job, slice_request wanted, std::size_t pages) {
    const auto began = std::chrono::steady_clock::now();
    try {
        const read_queue::slot engine = co_await hub_.queue.take_slot();
        hub_limits limits = hub_.queue.limits_for(engine);
        limits.page_events_max *= pages;
        limits.page_bytes_max *= pages;
        job->slice = co_await read_slice(*engine, limits, std::move(wanted));
        job->share.set(std::max(job->share.bytes(), memory_of(job->slice)));
    } catch (...) {
        job->fault = std::current_exception();
    }
    const auto now = std::chrono::steady_clock::now();
    job->was_slow = now - began > hub_.limits().read_timeout / 8; // A longer one could time out.
    job->expires_at = now + slice_lifetime;
    job->done.notify();
}

void slice_read_ahead::expire(std::chrono::steady_clock::time_point now) noexcept {
    std::erase_if(fetches_, [now](const std::weak_ptr<fetch>& each) {
        const cursor job = each.lock();
        if (!job || now < job->expires_at) return !job;
        job->slice = {};
        job->share.set(0);
        return true;
    });
}

} // namespace streamld
