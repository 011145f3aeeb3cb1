// A page that waits (docs/reference/http.md): a subscription whose answer is its first
// events.

#include "api/exchange/access_watch.hpp"
#include "api/exchange/client.hpp"
#include "api/http/problem.hpp"
#include "api/live/live_responses.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/page.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/services/live_readers.hpp"
#include "delivery/longpoll_sink.hpp"
#include "hub/stream_subscription.hpp"

#include <utility>

namespace streamld::api {

namespace {

// A loop that knows no ends asks again and again behind the last event.
constexpr std::chrono::milliseconds pause_at_end{200};

/// Where the wait began, and what the head was then.
struct beginning {
    explicit beginning(const opening& found) noexcept
        : after(found.after), head(found.bounds.head), latest_through(found.latest_through),
          is_at_end(found.bounds.is_closed && after >= head),
          is_snapshot_trimmed(found.is_snapshot_trimmed) {}

    store::offset_t after;
    store::offset_t head;
    std::optional<store::offset_t> latest_through;
    bool is_at_end;
    bool is_snapshot_trimmed;
};

page_facts facts_of(
    const longpoll_sink& page,
    store::stream_bounds bounds,
    const subscribe_request& asked,
    const beginning& start
) {
    page_facts facts;
    facts.stream = asked.stream;
    facts.bounds = std::move(bounds);
    facts.after = start.after;
    facts.latest_through = start.latest_through;
    facts.is_snapshot_trimmed = start.is_snapshot_trimmed;
    facts.last = page.last();
    facts.count = page.count();
    facts.scanned = std::max(start.after, page.scanned());
    // The last events are those up to the head of that moment, whatever was published since.
    const bool is_last = asked.start.kind == store::start_kind::last ||
                         (asked.is_from_latest() && !asked.key.empty());
    if (is_last && page.is_full()) facts.set_head(std::max(start.head, page.last()));
    return facts;
}

/// Events that came during the wait do not tell that they are the stream's last ones.
boost::asio::awaitable<store::stream_bounds>
look_for_end(hub& shard_hub, std::string stream, store::stream_bounds known) {
    try {
        store::stream_bounds now = co_await shard_hub.look(std::move(stream));
        if (now.epoch == known.epoch) known = std::move(now);
    } catch (const store::error&) {
        // The events are at hand; the next answer tells the end.
    }
    co_return known;
}

} // namespace

answer_t answer_long_poll(exchange& request, std::string stream, wire_format format) {
    const std::chrono::seconds wait = read_wait(request.query);
    const subscribe_request asked =
        read_subscribe_request(std::move(stream), request.query, store::start_kind::live);
    const std::size_t limit = page_limit(request.query);
    opening found = co_await open_subscription(request.shard.hub, asked, format);
    if (found.gap) co_return gap_answer(*found.gap, format.is_jsonld);
    const beginning start{found};
    const live_client who = live_client_of(request, transport::longpoll);
    longpoll_sink page{limit, page_bytes_max};
    subscription_options options;
    options.key = asked.key;
    options.epoch = asked.epoch;
    options.is_page = true;
    options.by = transport::longpoll;
    subscription reader{request.shard.hub, std::move(found), page, std::move(options)};
    const live_readers::entry listed{request.shard.readers, who, reader, asked.start.consumer};
    const auto until = std::chrono::steady_clock::now() + wait;
    const watchdog::member alarm{
        request.shard.watchdog, [&reader, &page, until](watchdog::clock::time_point now) {
            const auto end = page.is_waiting() ? until : until + page_reading_max;
            if (now >= end) reader.stop(ending::finished);
        }};
    const access_watch guard{
        request.shard.watchdog, request.rights, [&reader](ending over) { reader.stop(over); }};
    const ending why = co_await reader.run();
    request.shard.client_log.ended(who, why, {{asked.stream, reader.position()}});
    request.rights.require_current();
    if (why == ending::store_failed)
        throw problem(
            kind::store_unavailable, "the store cannot be read at the moment; retry later"
        );
    if (page.told_gap()) co_return gap_answer(*page.told_gap(), format.is_jsonld);
    store::stream_bounds bounds = reader.bounds();
    const bool is_at_head = page.count() > 0 && page.last() >= bounds.head;
    if (!bounds.exists) {
        // It did not when the wait began; the events alone do not tell the epoch.
        bounds = co_await request.shard.hub.look(asked.stream);
    } else if (is_at_head && !bounds.is_closed) {
        bounds = co_await look_for_end(request.shard.hub, asked.stream, std::move(bounds));
    }
    if (start.is_at_end) co_await request.shard.hub.pause(pause_at_end);
    page_facts facts = facts_of(page, std::move(bounds), asked, start);
    facts.limit = limit;
    facts.format = format;
    co_return page_response(request, facts, page.items());
}

} // namespace streamld::api
