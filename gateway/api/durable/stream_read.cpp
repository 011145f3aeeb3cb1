// GET and HEAD

#include "api/durable/appending.hpp"
#include "api/durable/handlers.hpp"
#include "api/durable/reading.hpp"
#include "api/durable/wire.hpp"
#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/mirror_wait.hpp"
#include "api/read/replica_wait.hpp"
#include "base/utc_time.hpp"
#include "base/utf8.hpp"
#include "store/attributed.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace streamld::api::durable {

namespace {

constexpr std::size_t part_events_max = 10'000;

enum class read_mode { at_once, long_poll, event_stream };

read_mode mode_of(const parameters& query) {
    const auto* live = query.find("live");
    if (live == nullptr) return read_mode::at_once;
    if (*live != "long-poll" && *live != "sse")
        throw problem(kind::invalid_parameter, "`live` must be `long-poll` or `sse`");
    if (query.find("offset") == nullptr)
        throw problem(kind::invalid_parameter, "a live read requires `offset`, such as -1 or now");
    return *live == "sse" ? read_mode::event_stream : read_mode::long_poll;
}

std::string_view value_or(const std::string* given, std::string_view otherwise) {
    return given != nullptr ? std::string_view(*given) : otherwise;
}

void require_place(
    exchange& request, const stream_place& place, const store::stream_bounds& bounds
) {
    const auto verdict = store::judge(place.after, place.epoch, bounds);
    if (verdict == store::verdict::resolvable) return;
    request.shard.counters.gap_told(reason_of(verdict));
    throw lost_place(verdict, bounds);
}

store::offset_t
resolve(exchange& request, std::string_view offset, const store::stream_bounds& bounds) {
    if (offset == "-1") return bounds.horizon;
    if (offset == "now") return bounds.head;
    const auto place = parse_place(offset);
    if (!place)
        throw problem(
            kind::invalid_cursor,
            "`offset` must be -1, now, or the value of a Stream-Next-Offset header"
        );
    require_place(request, *place, bounds);
    return place->after;
}

/// At a mirror or a read replica, the reader's offset may still be on its way.
boost::asio::awaitable<stream_state> look_up_for(exchange& request, std::string_view offset) {
    hub& shard_hub = request.shard.hub;
    const std::string& stream = request.names[0];
    const auto place = parse_place(offset);
    if (is_replica(request.shard)) {
        const expected_stream expected{stream, place ? place->after : 0, place ? place->epoch : ""};
        co_await await_stream(request.shard, expected);
    }
    stream_state state = co_await look_up(request);
    if (place && place->after > state.bounds.head && shard_hub.limits().mirrored.has(stream)) {
        co_await await_copy(shard_hub, stream, state.bounds, place->after, place->epoch);
        state = co_await look_up(request);
    }
    co_return state;
}

std::string time_with_milliseconds(std::int64_t moment) {
    auto text = utc_time(moment / 1000);
    return text.insert(text.size() - 1, '.' + std::to_string(1000 + moment % 1000).substr(1));
}

net::response metadata_of(const stream_state& state) {
    auto answer = answer_at_head(200, state.bounds);
    answer.set("Content-Type", state.type.text);
    if (state.ttl)
        answer.set("Stream-TTL", std::to_string(*state.ttl));
    else if (state.rule.expire_at)
        answer.set("Stream-Expires-At", time_with_milliseconds(*state.rule.expire_at));
    return answer;
}

boost::asio::awaitable<read_part>
read_stored(exchange& request, const read_start& start, bool is_from_oldest) {
    read_part part{start.state.bounds, start.after, {}};
    read_content content(start.state.type);
    if (start.after < part.bounds.head) {
        if (!request.http->try_reserve(part_bytes_max))
            co_await reserve_response(request, part_bytes_max);
        store::read_request wanted;
        wanted.stream = request.names[0];
        wanted.after = start.after;
        wanted.events_max = part_events_max;
        wanted.bytes_max = part_bytes_max;
        const auto page = co_await request.read(&store::engine::read, std::move(wanted));
        const stream_place from{
            is_from_oldest ? page.bounds.horizon : start.after, part.bounds.epoch};
        require_place(request, from, page.bounds);
        block_builder builder(request.names[0], page.bounds.epoch, content.format());
        for (const auto& event : page.events)
            builder.add(event);
        const frame_block& block = builder.frames();
        if (!block.empty()) content.add(block.bytes(0, block.size()));
        part.bounds = page.bounds;
        part.through = page.scanned;
    }
    part.body = content.take();
    co_return part;
}

/// An append can end within a character, which an SSE response withholds until it is complete. The
/// response that resumes at that offset must therefore start with those bytes.
boost::asio::awaitable<std::string>
read_partial_character(exchange& request, store::offset_t after) {
    store::read_request wanted{
        .stream = request.names[0],
        .after = std::max<store::offset_t>(after - 3, 0),
        .through = after};
    wanted.bytes_max = std::numeric_limits<std::size_t>::max();
    const auto page = co_await request.read(&store::engine::read, std::move(wanted));
    std::string end;
    for (const auto& event : page.events) {
        const std::string_view bytes = store::as_published(event).payload;
        end += bytes.substr(bytes.size() - std::min<std::size_t>(bytes.size(), 3));
    }
    co_return end.substr(end.size() - incomplete_utf8_size(end));
}

/// It names all that the headers tell, so that no 304 hides the end or what has come since.
std::string tag_of(const read_start& start, const read_part& part) {
    auto tag =
        '"' + std::to_string(start.after) + '-' + offset_text(part.through, part.bounds.epoch);
    if (part.through >= part.bounds.head) tag += part.bounds.is_closed ? "-closed" : "-head";
    if (!start.notice.empty()) tag += '-' + start.notice.join("-");
    return tag + '"';
}

net::response part_answer(exchange& request, const read_start& start, read_part part) {
    const bool is_live = !start.cursor.empty();
    net::response answer(is_live && part.through == start.after ? 204 : 200);
    if (answer.status == 204 || value_or(request.query.find("offset"), "") == "now") {
        answer.set("Cache-Control", "no-store");
    } else {
        const auto tag = tag_of(start, part);
        answer.set("ETag", tag);
        answer.set("Cache-Control", "no-cache");
        if (is_known_to_client(request.request(), tag)) answer.status = 304;
    }
    answer.set("Content-Type", start.state.type.text);
    tell_place(answer, part.bounds, part.through);
    if (part.through >= part.bounds.head) answer.set("Stream-Up-To-Date", "true");
    if (is_live) answer.set("Stream-Cursor", start.cursor);
    add_notice(request, answer, start.notice);
    if (answer.status == 200) answer.body = std::move(part.body);
    answer.is_exact = true;
    return answer;
}

/// The append queue merges many renewals into one write. The read continues even if that fails.
boost::asio::awaitable<void> renew_ttl(exchange& request) {
    append_order nothing;
    co_await submit_append(request, std::move(nothing));
}

} // namespace

answer_t read_stream(exchange& request) {
    const auto mode = mode_of(request.query);
    if (mode != read_mode::at_once) refuse_while_draining(request, "subscriptions");
    read_start start;
    const auto offset = value_or(request.query.find("offset"), "-1");
    hub& shard_hub = request.shard.hub;
    start.notice.add_if(shard_hub.stale.has(request.names[0]), omission::stale);
    start.state = co_await look_up_for(request, offset);
    const auto& bounds = start.state.bounds;
    if (!bounds.exists) throw no_such_stream();
    if (request.is_head) co_return metadata_of(start.state);
    start.after = resolve(request, offset, bounds);
    if (mode != read_mode::at_once)
        start.cursor = next_cursor(value_or(request.query.find("cursor"), ""));
    if (start.state.renewed_rule() && !is_replica(request.shard)) co_await renew_ttl(request);

    read_part part{bounds};
    if (mode == read_mode::long_poll && start.after == bounds.head && !bounds.is_closed)
        part = co_await wait_for_part(request, start);
    else if (mode != read_mode::event_stream)
        part = co_await read_stored(request, start, offset == "-1");
    if (offset == "-1" && part.bounds.horizon > 0) {
        const read_queue::slot slot = co_await request.take_read_slot();
        const auto lost = co_await shard_hub.losses.lost_events(request.names[0], part.bounds);
        start.notice.add(lost);
    }
    start.notice.add_if(shard_hub.stale.has(request.names[0]), omission::stale);
    if (mode != read_mode::event_stream) co_return part_answer(request, start, std::move(part));

    if (start.state.type.essence.starts_with("text/") && start.after > bounds.horizon)
        start.partial_character = co_await read_partial_character(request, start.after);
    opened_read opened = co_await open_live(request, start, read_kind::live);
    begin_event_stream(request, start, std::move(opened));
    co_return std::nullopt;
}

} // namespace streamld::api::durable
