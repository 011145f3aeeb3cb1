// The Durable Streams protocol below --durable-streams (docs/reference/durable-streams.md). It
// serves the same streams as the other resources.

#include "api/durable/appending.hpp"
#include "api/durable/reading.hpp"
#include "api/durable/stream_state.hpp"
#include "api/durable/wire.hpp"
#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/route.hpp"
#include "api/http/headers.hpp"
#include "api/publish/write_admission.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/replica_wait.hpp"
#include "base/moment.hpp"
#include "base/utc_time.hpp"
#include "base/utf8.hpp"
#include "retention/rule_page.hpp"
#include "retention/rule_registry.hpp"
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

/// The tag covers all headers, so that a 304 hides neither the end nor newer events.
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

constexpr std::int64_t ttl_seconds_max = 9'999'999'999;

struct stream_properties {
    content_type type;
    std::optional<std::int64_t> ttl;
    std::optional<std::int64_t> expires_at;
    bool is_closed = false;
};

/// Forks are not supported, because an event and its offset belong to exactly one stream. Neither
/// are subscriptions, because the gateway sends no requests to readers.
void refuse_extensions(const exchange& request) {
    for (const auto* name : {"Stream-Forked-From", "Stream-Fork-Offset", "Stream-Fork-Sub-Offset"})
        if (request.header(name))
            throw problem(
                kind::invalid_request,
                501,
                "forking is not supported; create a new stream and append the data to it"
            );
    if (('/' + request.names[0]).find("/__ds/") != std::string::npos)
        throw problem(kind::invalid_request, 501, "subscriptions under __ds/ are not supported");
}

std::int64_t read_ttl(std::string_view text) {
    const auto seconds = parse_offset(text);
    if (!seconds || *seconds > ttl_seconds_max)
        throw problem(
            kind::invalid_request, "Stream-TTL must be a number of seconds with at most 10 digits"
        );
    return *seconds;
}

std::int64_t read_expiry(std::string_view text) {
    const auto moment = parse_moment(text, 0);
    // parse_moment() also accepts ages and bare numbers.
    if (!moment || text.find(':') == std::string_view::npos)
        throw problem(
            kind::invalid_request, "Stream-Expires-At must be a time such as 2030-01-31T12:00:00Z"
        );
    return *moment;
}

stream_properties read_properties(const net::request& head) {
    stream_properties wanted;
    wanted.type = read_content_type(head).value_or(content_type_of("application/octet-stream"));
    wanted.is_closed = asks_to_close(head);
    if (const auto text = single_header(head, "Stream-TTL")) wanted.ttl = read_ttl(*text);
    if (const auto text = single_header(head, "Stream-Expires-At"))
        wanted.expires_at = read_expiry(*text);
    if (wanted.ttl && wanted.expires_at)
        throw problem(
            kind::invalid_request, "send either Stream-TTL or Stream-Expires-At, not both"
        );
    return wanted;
}

net::response confirm(const stream_state& state, const stream_properties& wanted) {
    if (state.type.essence != wanted.type.essence)
        throw conflict("the stream already exists with the Content-Type " + state.type.essence);
    if (state.ttl != wanted.ttl || (!wanted.ttl && state.rule.expire_at != wanted.expires_at))
        throw conflict("the stream already exists with a different expiry");
    if (state.bounds.is_closed != wanted.is_closed)
        throw conflict(
            wanted.is_closed ? "the stream already exists and is open" : "the stream is closed"
        );
    auto answer = answer_at_head(200, state.bounds);
    answer.set("Content-Type", state.type.text);
    return answer;
}

boost::asio::awaitable<net::response> make_stream(
    exchange& request, const stream_properties& wanted, const store::append_request& first
) {
    store::amend_request making;
    making.append = first;
    making.attributes[type_attribute] = wanted.type.text;
    if (wanted.ttl) making.attributes[ttl_attribute] = std::to_string(*wanted.ttl);
    if (wanted.ttl || wanted.expires_at) {
        // A stream's own rule replaces all others, and a TTL must not lift the operator's limits.
        const auto holding = co_await request.read(
            retention::read_effective_rule,
            std::cref(request.shared.retention_rules),
            request.names[0]
        );
        making.rule = holding ? holding->rule : store::retention_rule();
        making.rule->expire_at = wanted.ttl ? expiry_after(*wanted.ttl) : *wanted.expires_at;
    }
    write_admission admission(request);
    const auto made = co_await admission.amend(std::move(making));
    auto answer = answer_at_head(201, made.bounds);
    answer.set("Content-Type", wanted.type.text);
    answer.set("Location", request.host_url().append(request.path()));
    co_return answer;
}

/// Creates the stream, or confirms that it exists with the requested properties.
answer_t put_stream(exchange& request) {
    refuse_extensions(request);
    const auto wanted = read_properties(request.request());
    auto body = co_await receive_body(request, wanted.type);
    const auto first = make_append(request, wanted.type, std::move(body));
    for (const auto deadline = request.deadline();; require_time_left(deadline)) {
        const auto state = co_await look_up(request);
        if (state.bounds.exists) co_return confirm(state, wanted);
        try {
            co_return co_await make_stream(request, wanted, first);
        } catch (const store::error& fault) {
            if (fault.which() != store::errc::precondition) throw;
        }
    }
}

/// Returns an empty string if the header is absent.
std::string read_label(const net::request& head, std::string_view name) {
    const auto text = single_header(head, name);
    if (text && !store::is_valid_key(*text))
        throw problem(
            kind::invalid_request, std::string(name) + " must be 1 to 512 bytes of UTF-8"
        );
    return std::string(text.value_or(""));
}

void read_producer(const net::request& head, append_order& order) {
    const auto id = read_label(head, "Producer-Id");
    const auto epoch_text = single_header(head, "Producer-Epoch");
    const auto seq_text = single_header(head, "Producer-Seq");
    if (id.empty() && !epoch_text && !seq_text) return;
    const auto epoch = parse_offset(epoch_text.value_or(""));
    const auto seq = parse_offset(seq_text.value_or(""));
    if (id.empty() || !epoch || !seq)
        throw problem(
            kind::invalid_request,
            "Producer-Id, Producer-Epoch and Producer-Seq must be sent together, and the last two "
            "must be numbers from 0 to 2^53-1"
        );
    order.producer = producer_attribute_prefix + id;
    order.mark = {*epoch, *seq};
}

/// Appends to the stream, closes it, or both.
answer_t post_append(exchange& request) {
    append_order order;
    order.seq = read_label(request.request(), "Stream-Seq");
    read_producer(request.request(), order);
    const auto type = content_type_of(request.header("Content-Type").value_or(""));
    auto body = co_await receive_body(request, type);
    // The protocol ignores the content type of an empty body, even a malformed one.
    order.has_body = !body.empty();
    if (order.has_body && !read_content_type(request.request()))
        throw problem(
            kind::invalid_request,
            "the Content-Type header is missing; send the stream's content type"
        );
    order.append = make_append(request, type, std::move(body));
    if (order.append.events.empty() && !order.append.closes)
        throw problem(kind::invalid_payload, "the body contains nothing to append");

    order.rights = request.rights;
    write_admission admission(request);
    admission.accept();
    admission.validate(order.append, {}, order.verdict); // The group's shard then need not.
    co_return co_await submit_append(request, std::move(order));
}

answer_t remove_stream(exchange& request) {
    refuse_conditions(request.request());
    const auto state = co_await look_up(request);
    if (!state.bounds.exists) throw no_such_stream();
    store::delete_request removal;
    removal.stream = request.names[0];
    co_await request.shared.engine.delete_stream(std::move(removal), request.deadline());
    co_return net::response(204);
}

} // namespace

route_list routes() {
    return {
        route("GET", "{durable}/{s}", right::subscribe, read_stream)
            .with_query({"offset", "live", "cursor"})
            .with(trait::ignores_unknown_parameters),
        route("PUT", "{durable}/{s}", right::publish, put_stream)
            .with(trait::ignores_unknown_parameters),
        route("POST", "{durable}/{s}", right::publish, post_append)
            .with(trait::ignores_unknown_parameters),
        route("DELETE", "{durable}/{s}", right::admin, remove_stream)
            .with(trait::ignores_unknown_parameters),
    };
}

} // namespace streamld::api::durable
