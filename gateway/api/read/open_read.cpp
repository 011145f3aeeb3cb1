#include "api/read/open_read.hpp"

#include "api/exchange/revocation_wait.hpp"
#include "api/http/problem.hpp"
#include "api/read/filtered_reads.hpp"
#include "api/read/last_search.hpp"
#include "api/read/mistaken_comparison.hpp"
#include "api/read/replica_wait.hpp"
#include "api/read/saved_positions.hpp"
#include "auth/policy.hpp"
#include "hub/pattern/late_gaps.hpp"
#include "hub/pattern/pattern_start.hpp"

namespace streamld::api {

namespace {

/// A client that comes from the upstream gateway may know events that the mirror has not copied
/// yet. After --mirror-ahead-wait, the read fails if the mirror is lagging, and continues
/// otherwise.
boost::asio::awaitable<void> await_copy(hub& owner, const subscribe_request& request) {
    using namespace std::chrono_literals;
    const mirrored_streams& mirrored = owner.limits().mirrored;
    if (!has_fixed_end(request.kind) && mirrored.state_of(request.stream) == copy_state::diverged)
        throw store::error(
            store::errc::unavailable, "this mirror's copy has diverged from its upstream"
        );
    const offset_t known = request.known_head();
    const auto until = request.received_at + mirrored.ahead_wait;
    for (auto time = 5ms; known > 0; time = std::min(2 * time, 250ms)) {
        const bool is_late = std::chrono::steady_clock::now() >= until;
        // The state is read first, because the mirror stores the events before it updates it.
        const bool is_current = mirrored.state_of(request.stream) == copy_state::current;
        const auto bounds = co_await owner.reads.bounds(request.stream);
        if (bounds.head >= known || bounds.is_closed) break;
        if (owner.is_draining()) throw store::error(store::errc::closed);
        const bool is_foreign =
            bounds.exists && !request.epoch.empty() && request.epoch != bounds.epoch;
        if (is_late && (is_current || is_foreign)) break;
        if (is_late)
            throw store::error(
                store::errc::unavailable, "this mirror has not caught up with its upstream"
            );
        co_await owner.pause(time);
    }
}

/// A range or a page does not wait for a mirror.
bool waits_for_mirror(const shard_services& shard, const subscribe_request& request) {
    return !request.pattern && (!has_fixed_end(request.kind) || request.waits_for_mirror) &&
           shard.hub.limits().mirrored.has(request.stream);
}

boost::asio::awaitable<opening>
open_stream(shard_services& shard, const subscribe_request& request, wire_format format) {
    const bool is_range = has_fixed_end(request.kind);
    // This precedes all reads, so that a page without the repair's events is still marked as stale.
    const bool is_stale = shard.hub.stale.has(request.stream);
    read_notice notice;
    open_request wanted{
        .stream = request.stream,
        .start = request.start,
        .epoch = request.epoch,
        .key = request.view.only_key(),
        .format = {format, request.view},
        .latest_through = request.latest_through,
        .kind = request.kind,
        .page_size = request.page_size,
        .is_strict = request.is_strict,
        .allows_lost_rows = request.allows_lost_rows,
        .includes_kept = request.includes_kept,
        .newest_rows = request.is_from_latest() ? request.newest_rows : std::nullopt};
    offset_t through = request.through.value_or(store::offset_max);
    // The store can only count back from the head, and only all events or those of one key.
    const bool needs_search = request.through || !request.view.is_simple();
    if (request.full_search) {
        const search_slice& matches = request.full_search->result();
        wanted.start = {store::start_kind::after, matches.after};
        if (wanted.epoch.empty()) wanted.epoch = matches.epoch;
        through = std::min(through, matches.head);
        notice = matches.notice;
    } else if (request.start.kind == store::start_kind::last && needs_search) {
        const search_cursor last =
            request.search.value_or(search_cursor{request.start.value, through});
        const auto matches = co_await locate_last_matches(
            shard.hub, request.stream, request.view, last, request.backward
        );
        wanted.start = {store::start_kind::after, matches.after};
        through = std::min(through, matches.head);
        notice = matches.notice;
    }
    if (is_range) wanted.through = through;
    opening found = co_await streamld::open_stream(shard.hub, std::move(wanted));
    notice.add(found.notice);
    notice.add_if(is_stale, omission::stale);
    found.notice = notice;
    if (!found.gap && notice.has(omission::snapshot_trimmed) && !request.allows_missing_snapshot)
        found.gap = stream_gap(request.stream, store::verdict::trimmed, found.bounds);
    if (is_range && !found.bounds.exists)
        throw problem(
            kind::unknown_stream,
            request.stream.find('*') != std::string::npos
                ? "the stream does not exist, and a * in its name is taken literally; for a "
                  "pattern, use /events?match=PATTERN"
                : "the stream does not exist; check the name, or subscribe to wait for its first "
                  "event"
        );
    co_return found;
}

boost::asio::awaitable<pattern_opening> open_pattern(
    shard_services& shard,
    const access& rights,
    const subscribe_request& request,
    wire_format format
) {
    pattern_start start{request.pattern->after, request.start, request.is_from_latest()};
    start.granted = granted_streams(rights.allowed(), request);
    start.search = request.search;
    const std::string& consumer = request.start.consumer;
    if (!consumer.empty()) {
        // With less than the whole pattern, the consumer would skip the events of other streams.
        rights.require(auth::right::subscribe, request.name());
        rights.require_consumer(request.name(), consumer);
    }
    if (!consumer.empty() && !start.after) {
        const std::string pattern = consumer_pattern(request.pattern->names);
        read_queue& queue = shard.hub.queue;
        const auto saved = co_await queue.run_on(
            shard.shared.engine, queue.deadline(), load_position, pattern, consumer
        );
        start.after = parse_position(saved).value_or(journal_position());
    }
    const feed_key feed{request.pattern->names, format, request.view};
    const bool is_stale = shard.hub.stale.has_any(feed.pattern, start.granted);
    pattern_opening found;
    if (request.full_search)
        found = request.full_search->result().pattern;
    else
        found = co_await shard.feeds.reads().open(feed, std::move(start));
    found.notice.add_if(is_stale, omission::stale);
    co_return found;
}

boost::asio::awaitable<opened_read>
search_and_open(exchange& client, subscribe_request request, wire_format format) {
    request.full_search->has_client_left = [&client] { return client.http->has_client_left(); };
    for (;;) {
        co_await search_one_slice(client.shard, client.rights, request, format);
        if (request.full_search->is_done()) break;
        if (client.http->has_client_left())
            throw problem(
                kind::invalid_request, "the client closed the connection before the response"
            );
        reauthorize(client);
    }
    co_return co_await open_read(client.shard, client.rights, std::move(request), format);
}

} // namespace

name_set_ptr granted_streams(const auth::grant_ptr& token, const subscribe_request& request) {
    if (!token) return nullptr; // Only an open gateway starts a read without one.
    return narrow_grant(token->patterns(&auth::permissions::subscribe), request.name());
}

std::optional<read_signal> opened_read::gap() const {
    if (pattern.verdict == store::verdict::resolvable) return stream.gap;
    return pattern_gap(request.name(), pattern.verdict);
}

read_signal opened_read::signal_at_start(signal_kind kind) const {
    if (!request.pattern) return {kind, request.stream, stream.after};
    return {.kind = kind, .pattern = request.name(), .position = position_text(pattern.from)};
}

void require_read_permission(const access& rights, const subscribe_request& request) {
    rights.require(auth::right::subscribe, request.stream);
    rights.require_consumer(request.stream, request.start.consumer);
}

boost::asio::awaitable<void>
admit_read(shard_services& shard, const access& rights, const subscribe_request& request) {
    require_read_permission(rights, request);
    if (is_replica(shard)) co_await await_start(shard, request);
    if (is_replica(shard) && request.pattern && has_fixed_end(request.kind))
        co_await await_loss_signals(shard.hub, request.pattern->names.prefix);
    if (waits_for_mirror(shard, request)) co_await await_copy(shard.hub, request);
}

boost::asio::awaitable<void> locate_end(exchange& client, subscribe_request& request) {
    co_await admit_read(client.shard, client.rights, request);
    const store::start_point until{store::start_kind::moment, request.until_ms.value()};
    read_queue& queue = client.shard.hub.queue;
    const store::position end = co_await queue.run(
        queue.deadline(), &store::log_reader::locate, request.stream, until, std::string()
    );
    request.through = end.after;
    if (request.epoch.empty()) request.epoch = end.info.bounds.epoch;
    // The kept events are known to precede the time only if an untrimmed or the last event does.
    const bool ends_earlier = end.info.last_event_at < until.value / 1000;
    if (end.after <= end.info.bounds.horizon && !ends_earlier) request.includes_kept = false;
}

boost::asio::awaitable<void> search_one_slice(
    shard_services& shard,
    const access& rights,
    const subscribe_request& request,
    wire_format format
) {
    last_search& search = *request.full_search;
    if (!search.has_begun()) {
        co_await admit_read(shard, rights, request);
        if (may_be_comparison(request.view)) co_await reject_comparisons(shard, rights, request);
    }
    const name_set_ptr granted =
        request.pattern ? granted_streams(rights.allowed(), request) : nullptr;
    co_await search.advance(shard, request, format, granted);
}

boost::asio::awaitable<opened_read>
open_read(exchange& client, subscribe_request request, wire_format format) {
    if (request.full_search) return search_and_open(client, std::move(request), format);
    return open_read(client.shard, client.rights, std::move(request), format);
}

boost::asio::awaitable<opened_read> open_read(
    shard_services& shard, const access& rights, subscribe_request request, wire_format format
) {
    // An ordinary read allocates no further coroutine frame.
    if (is_replica(shard) || waits_for_mirror(shard, request))
        co_await admit_read(shard, rights, request);
    else
        require_read_permission(rights, request);
    if (may_be_comparison(request.view) && !request.full_search)
        co_await reject_comparisons(shard, rights, request);
    opened_read opened{std::move(request)};
    if (opened.request.pattern)
        opened.pattern = co_await open_pattern(shard, rights, opened.request, format);
    else
        opened.stream = co_await open_stream(shard, opened.request, format);
    if (const auto gap = opened.gap()) shard.counters.gap_told(reason_of(gap->reason));
    // Even without events, the result reveals the stream's head or a gap.
    if (must_wait_for_revocations(rights)) co_await wait_for_revocations(shard, rights);
    co_return opened;
}

} // namespace streamld::api
