#include "api/http_reads/page.hpp"

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/http/problem.hpp"
#include "api/http_reads/responses.hpp"
#include "api/read/gap_answer.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "encoding/cloud_event_rules.hpp"
#include "encoding/frame.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

constexpr store::offset_t wait_seconds_max = 60;

/// A long-poll of CloudEvents continues by links, so they must repeat its `wait`.
std::string lasting_wait(const parameters& query, wire_format format) {
    const std::string* const wait = query.find("wait");
    return format.is_cloud_event() && wait != nullptr ? "&wait=" + *wait : "";
}

void add_page_headers(net::response& answer, wire_format format) {
    if (format.is_cloud_event()) {
        answer.set("Content-Type", cloud_batch_type);
    } else if (format.is_jsonld()) {
        answer.set("Content-Type", "application/ld+json");
    } else {
        answer.set("Content-Type", "application/json");
        if (format.how == framing::item) answer.set("Link", context_link);
    }
    answer.set("Vary", read_varies_by);
    answer.set("Cache-Control", "no-cache");
}

/// Adds the notice and the ETag, or returns 304 if If-None-Match has that tag. See page_tag() for
/// `version`.
net::response finish_page(
    exchange& request, net::response page, const read_notice& notice, const std::string& version
) {
    add_notice(request, page, notice);
    if (request.query.find("wait") != nullptr) return page;
    const std::string tag = page_tag(page, version);
    // The tag is weak because the compressed and the uncompressed page share it.
    if (is_known_to_client(request.request(), tag)) {
        page = not_modified("W/" + tag);
        page.set("Vary", read_varies_by);
    } else {
        page.set("ETag", "W/" + tag);
    }
    return page;
}

std::string repeated_parameters(const parameters& query, std::initializer_list<const char*> names) {
    std::string text;
    for (const std::string name : names)
        for (const std::string& value : query.all(name))
            text += '&' + name + '=' + percent_encode(value);
    return text;
}

std::string view_parameters(const parameters& query) {
    return repeated_parameters(
        query, {"key", "key-prefix", "where", "removals", "conflate", "format"}
    );
}

/// The link leads to a gap after a trim or a restore, because its client compares no fields.
std::string next_link(const exchange& request, const page_facts& facts, store::offset_t next) {
    std::string link =
        "</streams/" + percent_encode(facts.stream) + "/events?after=" + std::to_string(next);
    if (facts.latest_through) link += "&latestThrough=" + std::to_string(*facts.latest_through);
    if (next < facts.latest_through && facts.notice.has(omission::rows_lost))
        link += "&allowLostRows=true";
    const bool has_limit =
        request.query.find("limit") != nullptr || request.query.find("last") != nullptr;
    if (has_limit) link += "&limit=" + std::to_string(facts.limit);
    // An age such as -1h would move from page to page.
    if (facts.until_ms) link += "&until=" + std::to_string(*facts.until_ms);
    link += view_parameters(request.query);
    link += lasting_wait(request.query, facts.format);
    if (!facts.bounds.epoch.empty()) link += "&epoch=" + facts.bounds.epoch;
    return link + "&strict=true>; rel=\"next\"";
}

/// A list has no place for what a page says about itself, so headers do.
net::response cloud_batch_response(
    exchange& request, const page_facts& facts, std::string_view items, store::offset_t next
) {
    net::response answer;
    answer.body.append("[").append(items).append("]");
    set_exposed(request, answer, "StreamLD-Next", std::to_string(next));
    if (facts.bounds.exists) set_exposed(request, answer, "StreamLD-Epoch", facts.bounds.epoch);
    if (facts.notice.has(omission::stale)) set_exposed(request, answer, "StreamLD-Stale", "true");
    const bool has_more = next < facts.bounds.head;
    if (facts.bounds.is_closed && !has_more)
        set_exposed(request, answer, "StreamLD-Closed", "true");
    else if (has_more || request.query.find("wait") != nullptr)
        answer.set("Link", next_link(request, facts, next));
    add_page_headers(answer, facts.format);
    return answer;
}

} // namespace

std::size_t page_limit(const parameters& query) {
    const bool is_last = query.find("limit") == nullptr && query.find("last") != nullptr;
    return list_limit(query, "events", is_last ? "last" : "limit");
}

std::chrono::seconds read_wait(const parameters& query) {
    const std::string* const text = query.find("wait");
    const auto seconds = text == nullptr ? std::nullopt : parse_offset(*text);
    if (!seconds || *seconds > wait_seconds_max)
        throw problem(kind::invalid_parameter, "`wait` must be a number of seconds from 0 to 60");
    return std::chrono::seconds{*seconds};
}

net::response page_response(exchange& request, const page_facts& facts, std::string_view items) {
    const bool is_full = facts.count > 0 && facts.count >= facts.limit;
    const auto next = is_full ? facts.last : std::max(facts.after, facts.scanned);
    const std::string version = stream_tag(facts.bounds) + facts.bounds.epoch;
    if (facts.format.is_cloud_event())
        return finish_page(
            request, cloud_batch_response(request, facts, items, next), facts.notice, version
        );
    net::response answer;
    answer.body.reserve(items.size() + 512);
    json_object body(answer.body);
    if (facts.format.is_jsonld())
        body.text("@context", jsonld_context_url()).text("@type", "EventPage");
    body.text("stream", facts.stream);
    if (facts.bounds.exists) body.text("epoch", facts.bounds.epoch);
    body.raw("events", "[");
    answer.body.append(items).append("]");
    body.number("after", facts.after).number("next", next).number("head", facts.bounds.head);
    if (facts.latest_through && next < std::max(*facts.latest_through, facts.bounds.horizon))
        body.number("latestThrough", *facts.latest_through);
    facts.notice.add_fields(body);
    if (facts.notice.has(omission::stale)) body.boolean("stale", true);
    if (const auto oldest = facts.bounds.oldest_available())
        body.number("oldestAvailable", *oldest);
    if (facts.bounds.is_closed && next >= facts.bounds.head) {
        body.boolean("closed", true);
        if (facts.bounds.is_abandoned) body.text("reason", "abandoned");
    }
    body.close();

    if (next < facts.bounds.head) answer.set("Link", next_link(request, facts, next));
    add_page_headers(answer, facts.format);
    return finish_page(request, std::move(answer), facts.notice, version);
}

std::string
next_pattern_link(const parameters& query, const journal_position& next, wire_format format) {
    std::string link = "</events?after=" + position_text(next);
    link += repeated_parameters(query, {"match", "prefix", "limit"}) + view_parameters(query);
    if (query.find("from") != nullptr && query.find("removals") == nullptr)
        link += "&removals=true";
    return link + lasting_wait(query, format) + ">; rel=\"next\"";
}

net::response pattern_page_response(
    exchange& request,
    const journal_position& start,
    const pattern_subscription& reader,
    const pattern_page_sink& page,
    read_notice notice,
    wire_format format
) {
    // As on a WebSocket, the notice of a page of messages describes only the start of the read.
    const bool has_messages = format.how == framing::websocket;
    if (!has_messages) notice.add(page.omitted());
    const bool is_caught_up = reader.is_caught_up() && !page.has_late_gap();
    net::response answer;
    const std::string next = position_text(reader.position());
    if (format.is_cloud_event()) {
        answer.body = page.events();
        set_exposed(request, answer, "StreamLD-Next", next);
    } else {
        answer.body.reserve(page.output().bytes + 512);
        json_object body(answer.body);
        if (format.is_jsonld()) body.text("@context", jsonld_context_url());
        if (has_messages) {
            body.text("match", reader.name()).text("after", position_text(start));
            const std::string fingerprint = request.rights.fingerprint_for(reader.name());
            if (!fingerprint.empty()) body.text("access", fingerprint);
            body.raw("messages", page.events());
        } else {
            body.text("@type", "PatternPage").text("match", reader.name());
            body.raw("events", page.events()).raw("signals", page.signals());
        }
        notice.add_fields(body);
        body.text("next", next).boolean("caughtUp", is_caught_up).close();
    }
    if (!is_caught_up || !lasting_wait(request.query, format).empty())
        answer.set("Link", next_pattern_link(request.query, reader.position(), format));
    add_page_headers(answer, format);
    return finish_page(request, std::move(answer), notice, next);
}

subscribe_request requested_read(const exchange& request, store::start_kind when_absent) {
    auto wanted = request.names.empty()
                      ? read_pattern_subscription(request.query, when_absent)
                      : read_subscribe_request(request.names[0], request.query, when_absent);
    read_strictness(request.query, wanted);
    if (const std::string* const until = request.query.find("until"))
        wanted.until_ms = read_moment("until", *until);
    return wanted;
}

} // namespace streamld::api
