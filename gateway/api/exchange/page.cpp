#include "api/exchange/page.hpp"

#include "api/exchange/answers.hpp"
#include "api/exchange/problem.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "hub/frame.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

constexpr store::offset_t wait_seconds_max = 60;

/// The same read, one page on. It names the epoch, so that nobody pages on in another log.
std::string next_link(const exchange& request, const page_facts& facts, store::offset_t next) {
    std::string link =
        "</streams/" + percent_encode(facts.stream) + "/events?after=" + std::to_string(next);
    if (next < facts.latest_through)
        link += "&latestThrough=" + std::to_string(facts.latest_through);
    const bool has_limit =
        request.query.find("limit") != nullptr || request.query.find("last") != nullptr;
    if (has_limit) link += "&limit=" + std::to_string(facts.limit);
    for (const std::string_view name : {"key", "format"})
        if (const auto* value = request.query.find(name))
            link += '&' + std::string(name) + '=' + percent_encode(*value);
    link += "&epoch=" + facts.bounds.epoch;
    return link + ">; rel=\"next\"";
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
        throw problem(kind::invalid_parameter, "wait is a number of seconds from 0 to 60");
    return std::chrono::seconds{*seconds};
}

net::response
page_response(const exchange& request, const page_facts& facts, std::string_view items) {
    const bool is_full = facts.count > 0 && facts.count >= facts.limit;
    const auto next = is_full ? facts.last : std::max(facts.after, facts.scanned);
    net::response answer;
    answer.body.reserve(items.size() + 512);
    json_object body(answer.body);
    if (facts.is_jsonld) body.text("@context", jsonld_context_url()).text("@type", "EventPage");
    body.text("stream", facts.stream);
    if (facts.bounds.exists) body.text("epoch", facts.bounds.epoch);
    std::string events;
    events.reserve(items.size() + 2);
    events.append("[").append(items).append("]");
    body.raw("events", events)
        .number("after", facts.after)
        .number("next", next)
        .number("head", facts.bounds.head);
    if (next < facts.latest_through) body.number("latestThrough", facts.latest_through);
    if (const auto oldest = facts.bounds.oldest_available())
        body.number("oldestAvailable", *oldest);
    if (facts.bounds.is_closed && next >= facts.bounds.head) body.boolean("closed", true);
    body.close();

    if (next < facts.bounds.head) answer.set("Link", next_link(request, facts, next));
    add_page_headers(answer, facts.is_jsonld);
    return answer;
}

void add_page_headers(net::response& answer, bool is_jsonld) {
    answer.set("Content-Type", is_jsonld ? "application/ld+json" : "application/json");
    if (!is_jsonld) answer.set("Link", context_link);
    answer.set("Vary", "Accept");
    answer.set("Cache-Control", "no-cache");
}

} // namespace streamld::api
