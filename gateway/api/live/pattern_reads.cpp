// The streams of a pattern as a page, a long-poll or an NDJSON range (docs/reference/patterns.md).

#include "api/exchange/access_watch.hpp"
#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/http/problem.hpp"
#include "api/live/live_responses.hpp"
#include "api/live/pattern_start.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/page.hpp"
#include "api/services/live_readers.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "delivery/ndjson_sink.hpp"
#include "delivery/pattern_sinks.hpp"

#include <utility>

namespace streamld::api {

namespace {

/// The same read, from there on.
std::string link_behind(const parameters& query, const journal_position& next, wire_format format) {
    std::string link = "</events?after=" + position_text(next);
    for (const std::string name : {"match", "prefix", "limit", "key", "format"})
        if (const auto* value = query.find(name)) link += '&' + name + '=' + percent_encode(*value);
    return link + lasting_wait(query, format) + ">; rel=\"next\"";
}

net::response pattern_page_response(
    exchange& request,
    const pattern_subscription& reader,
    const pattern_page_sink& page,
    wire_format format
) {
    net::response answer;
    const std::string next = position_text(reader.position());
    if (format.is_cloud_event) {
        answer.body = page.events();
        set_exposed(request, answer, "StreamLD-Next", next);
    } else {
        json_object body(answer.body);
        if (format.is_jsonld) body.text("@context", jsonld_context_url());
        body.text("@type", "PatternPage").text("match", reader.pattern());
        body.raw("events", page.events()).raw("signals", page.signals());
        body.text("next", next).boolean("caughtUp", reader.is_caught_up()).close();
    }
    if (!reader.is_caught_up() || !lasting_wait(request.query, format).empty())
        answer.set("Link", link_behind(request.query, reader.position(), format));
    add_page_headers(answer, format);
    return answer;
}

/// All three outlive the call.
boost::asio::awaitable<ending>
run_listed(exchange& request, const live_client& who, pattern_subscription& reader) {
    const live_readers::entry listed{request.shard.readers, who, reader};
    const access_watch guard{
        request.shard.watchdog, request.rights, [&reader](ending over) { reader.stop(over); }};
    const ending why = co_await reader.run();
    request.shard.client_log.ended(who, why, {place_of(reader)});
    co_return why;
}

} // namespace

answer_t answer_pattern_page(exchange& request, wire_format format) {
    const bool waits = request.query.find("wait") != nullptr;
    const auto until =
        watchdog::clock::now() + (waits ? read_wait(request.query) : std::chrono::seconds{});
    subscribe_request asked = read_pattern_subscription(request.query);
    if (!waits && !asked.pattern->after) asked.pattern->after.emplace();
    pattern_page_sink page{page_limit(request.query), page_bytes_max, format.is_cloud_event};
    pattern_opening found = co_await open_pattern(request.shard, asked, format);
    if (found.verdict != store::verdict::resolvable)
        co_return gap_answer(*asked.pattern, found.verdict, format.is_jsonld);

    const live_client who = live_client_of(request, transport::longpoll);
    const auto extent = waits ? pattern_extent::first_items : pattern_extent::to_the_head;
    const journal_place start = found.from.place;
    pattern_subscription reader{
        request.shard.hub, std::move(found), page, pattern_options_of(asked, who, extent)};
    const watchdog::member alarm{
        request.shard.watchdog, [&reader, start, until](watchdog::clock::time_point now) {
            // However slow the store is, a page gets somewhere.
            const bool has_read_enough =
                now >= until + page_reading_max && reader.position().place > start;
            if (has_read_enough || (now >= until && reader.is_caught_up()))
                reader.stop(ending::finished);
        }};
    const ending why = co_await run_listed(request, who, reader);

    request.rights.require_current();
    if (why == ending::store_failed)
        throw problem(
            kind::store_unavailable, "the store cannot be read at the moment; retry later"
        );
    if (page.told_gap()) co_return gap_answer(*asked.pattern, *page.told_gap(), format.is_jsonld);
    co_return pattern_page_response(request, reader, page, format);
}

answer_t answer_pattern_ndjson(exchange& request) {
    subscribe_request asked = read_pattern_subscription(request.query);
    if (!asked.pattern->after) asked.pattern->after.emplace();
    const wire_format format{framing::line};
    pattern_opening found = co_await open_pattern(request.shard, asked, format);
    if (found.verdict != store::verdict::resolvable)
        co_return gap_answer(*asked.pattern, found.verdict, false);

    net::response head = ndjson_head();
    const journal_position next{found.from.epoch, found.head, 0, found.from.origins};
    head.set("Link", link_behind(request.query, next, format));
    if (request.is_head) co_return head;
    request.add_common_headers(head);
    const live_client who = live_client_of(request, transport::ndjson);
    request.http->begin_stream(head, true);
    pattern_outbox_sink lines{request.http->out()};
    pattern_subscription reader{
        request.shard.hub,
        std::move(found),
        lines,
        pattern_options_of(asked, who, pattern_extent::to_the_head)};
    const ending why = co_await run_listed(request, who, reader);
    co_await end_ndjson(*request.http, why);
    co_return std::nullopt;
}

} // namespace streamld::api
