// GET and HEAD

#include "api/durable/appending.hpp"
#include "api/durable/handlers.hpp"
#include "api/durable/reading.hpp"
#include "api/durable/wire.hpp"
#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/replica_wait.hpp"
#include "base/utc_time.hpp"
#include "base/utf8.hpp"
#include "store/common/attributed.hpp"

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

/// The caller resolves `now`.
subscribe_request requested_start(const exchange& request, std::string_view offset) {
    subscribe_request wanted{request.names[0], {store::start_kind::oldest}};
    wanted.kind = read_kind::page;
    wanted.page_size = {part_events_max, part_bytes_max};
    wanted.is_strict = true;
    wanted.waits_for_mirror = true;
    if (const auto place = parse_place(offset)) {
        wanted.start = {store::start_kind::after, place->after};
        wanted.epoch = place->epoch;
    } else if (offset != "-1" && offset != "now" && !request.is_head) {
        throw problem(
            kind::invalid_cursor,
            "`offset` must be -1, now, or the value of a Stream-Next-Offset header"
        );
    }
    return wanted;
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

/// An append can end within a character, which an SSE response withholds until it is complete. The
/// response that resumes at that offset must therefore start with those bytes.
boost::asio::awaitable<std::string>
read_partial_character(exchange& request, store::offset_t after) {
    store::read_request wanted{
        .stream = request.names[0],
        .after = std::max<store::offset_t>(after - 3, 0),
        .through = after};
    wanted.bytes_max = std::numeric_limits<std::size_t>::max();
    const auto page = co_await request.read(&store::log_reader::read, std::move(wanted));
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
    nothing.append.stream = request.names[0];
    co_await submit_append(request, std::move(nothing));
}

} // namespace

answer_t read_stream(exchange& request) {
    const auto mode = mode_of(request.query);
    if (mode != read_mode::at_once) refuse_while_draining(request, "subscriptions");
    const auto offset = value_or(request.query.find("offset"), "-1");
    subscribe_request wanted = requested_start(request, offset);
    // The stream's content type determines the format in which it is opened.
    co_await admit_read(request.shard, request.rights, wanted);
    read_start start;
    start.state = co_await look_up(request);
    const auto& bounds = start.state.bounds;
    if (!bounds.exists) throw no_such_stream();
    if (request.is_head) co_return metadata_of(start.state);
    if (start.state.renewed_rule() && !is_replica(request.shard)) co_await renew_ttl(request);

    if (wanted.epoch.empty()) wanted.epoch = bounds.epoch;
    if (offset == "now") wanted.start = {store::start_kind::after, bounds.head};
    if (offset == "now") wanted.through = bounds.head;
    const bool is_at_head = (offset == "-1" ? bounds.horizon : wanted.start.value) == bounds.head;
    if (mode == read_mode::long_poll && is_at_head && !bounds.is_closed)
        wanted.kind = read_kind::long_poll;
    // A mirror would answer a page that starts ahead of its copy, instead of reporting a gap.
    if (wanted.start.value > bounds.head) wanted.kind = read_kind::long_poll;
    if (mode == read_mode::event_stream) wanted.kind = read_kind::live;
    const auto format = read_content(start.state.type).format();
    opened_read opened = co_await open_read(request, std::move(wanted), format);
    if (const auto gap = opened.gap()) throw lost_place(gap->reason, gap->bounds);
    start.after = opened.stream.after;
    start.notice = opened.notice();
    if (mode != read_mode::at_once)
        start.cursor = next_cursor(value_or(request.query.find("cursor"), ""));
    if (mode != read_mode::event_stream) {
        read_part part = co_await collect_part(request, start, std::move(opened));
        start.notice.add_if(request.shard.hub.stale.has(request.names[0]), omission::stale);
        co_return part_answer(request, start, std::move(part));
    }
    if (start.state.type.essence.starts_with("text/") && start.after > bounds.horizon)
        start.partial_character = co_await read_partial_character(request, start.after);
    begin_event_stream(request, start, std::move(opened));
    co_return std::nullopt;
}

} // namespace streamld::api::durable
