#include "api/http_reads/event_stream_start.hpp"

#include "api/http/problem.hpp"
#include "api/read/last_search.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace streamld::api {

namespace {

/// True where the parameter has its one value, false where it is absent.
bool is_given(const parameters& query, std::string_view name, std::string_view value) {
    const std::string* const given = query.find(name);
    if (given == nullptr) return false;
    if (*given != value)
        throw problem(
            kind::invalid_parameter,
            std::string{name} + " accepts only the value " + std::string{value}
        );
    return true;
}

/// Reads a parameter that has two values. Empty if it is absent.
std::optional<bool>
read_switch(const parameters& query, const std::string& name, const char* on, const char* off) {
    const std::string* const given = query.find(name);
    if (given == nullptr) return std::nullopt;
    if (*given != on && *given != off)
        throw problem(kind::invalid_parameter, '`' + name + "` must be " + on + " or " + off);
    return *given == on;
}

frame_content read_event_format(const std::string* name) {
    if (name == nullptr) return frame_content::envelope;
    if (*name == "ld+json") return frame_content::jsonld;
    if (*name == "payload") return frame_content::payload;
    if (*name == "cloudevents") return frame_content::cloud_event;
    if (*name == "raw") return frame_content::raw;
    throw problem(kind::invalid_parameter, "`format` must be ld+json, payload, raw or cloudevents");
}

position_form read_position_form(const std::string* name, frame_content content) {
    if (name == nullptr)
        return content == frame_content::payload ? position_form::id : position_form::event;
    if (*name == "id") return position_form::id;
    if (*name == "none") return position_form::line;
    throw problem(kind::invalid_parameter, "`position` must be id or none");
}

void check_raw_parameters(const parameters& query, bool is_single_stream) {
    if (!is_single_stream)
        throw problem(
            kind::invalid_parameter,
            "format=raw reads a single stream; for several streams or a pattern, use format=payload"
        );
    const auto refuse = [&query](const std::string& name, const std::string& value) {
        const std::string* const given = query.find(name);
        if (given == nullptr || *given != value) return;
        throw problem(
            kind::invalid_parameter,
            "format=raw sends no signals, and its IDs always contain the epoch; remove " + name +
                '=' + value
        );
    };
    refuse("safe", "true");
    refuse("gap", "event");
    refuse("heartbeat", "event");
    refuse("disconnect", "event");
    refuse("position", "id");
    refuse("id", "sequence");
}

sse_options read_sse_options(const parameters& query, bool is_single_stream) {
    sse_options options;
    options.has_gap_event =
        read_switch(query, "gap", "event", "status").value_or(query.flag("safe"));
    options.has_epoch_id = read_switch(query, "id", "epoch", "sequence").value_or(true);
    // A table is wrong once its stream was deleted, even if its reader has missed no event.
    const std::string* const from = query.find("from");
    const bool reads_table = from != nullptr && *from == "latest";
    if (reads_table && !options.has_epoch_id)
        throw problem(kind::invalid_parameter, "id=sequence cannot be combined with from=latest");
    options.has_heartbeat_event = is_given(query, "heartbeat", "event");
    options.has_disconnect_event = is_given(query, "disconnect", "event");
    options.format = {framing::sse_bare, read_event_format(query.find("format"))};
    options.format.names_events = is_given(query, "event", "key");
    if (is_single_stream)
        options.format.how = options.has_epoch_id ? framing::sse_with_epoch : framing::sse;
    options.position = read_position_form(query.find("position"), options.format.content);
    if (!options.format.is_raw()) return options;
    check_raw_parameters(query, is_single_stream);
    return {{framing::sse_with_epoch, frame_content::raw}, position_form::line};
}

void start_at(subscribe_request& request, const event_id& id) {
    request.start.kind = store::start_kind::after;
    request.start.value = id.after;
    // After the first phase, only the URL shows that the client reads a table.
    if (id.latest_through || request.latest_through)
        request.latest_through = id.latest_through.value_or(id.after);
    if (!id.epoch.empty()) request.epoch = id.epoch;
}

void apply_last_event_id(event_stream_start& start, const std::string& text) {
    if (auto& pattern = start.requests.front().pattern) {
        pattern->after = read_position("Last-Event-ID", text);
        return;
    }
    static constexpr const char* hint = "Last-Event-ID is not an id that the gateway sent; send "
                                        "the last id you received, or omit it";
    if (start.requests.size() == 1) {
        const auto id = parse_event_id(text);
        if (!id) throw problem(kind::invalid_cursor, hint);
        start_at(start.requests.front(), *id);
        return;
    }
    const auto ids = parse_event_ids(text);
    if (!ids) throw problem(kind::invalid_cursor, hint);
    for (const auto& [stream, id] : *ids) {
        const auto at = std::find_if(
            start.requests.begin(),
            start.requests.end(),
            [&name = stream](const subscribe_request& one) { return one.stream == name; }
        );
        if (at == start.requests.end())
            throw problem(
                kind::invalid_cursor,
                "Last-Event-ID refers to a stream that is not part of this request"
            );
        start_at(*at, id);
    }
}

/// Header over query: a browser refreshes only the header. Empty counts as absent.
std::string last_event_id(const exchange& request) {
    if (request.request().count("Last-Event-ID") > 1)
        throw problem(kind::invalid_request, "the request has more than one Last-Event-ID header");
    const auto header = request.header("Last-Event-ID");
    const std::string* const camel = request.query.find("lastEventId");
    const std::string* const dashed = request.query.find("Last-Event-ID");
    if (camel != nullptr && dashed != nullptr)
        throw problem(
            kind::invalid_parameter,
            "specify only one of the parameters lastEventId and Last-Event-ID"
        );
    if (header && !header->empty()) return std::string{*header};
    if (camel != nullptr) return *camel;
    return dashed != nullptr ? *dashed : std::string{};
}

} // namespace

std::optional<event_id> parse_event_id(std::string_view text) {
    const std::size_t dot = text.find('.');
    const std::string_view numbers = text.substr(0, dot);
    const std::size_t tilde = numbers.find('~');
    const auto offset = parse_offset(numbers.substr(0, tilde));
    if (!offset) return std::nullopt;
    event_id id{*offset, {}};
    if (tilde != std::string_view::npos) {
        const auto through = parse_offset(numbers.substr(tilde + 1));
        if (!through || *through == store::offset_max) return std::nullopt;
        id.latest_through = *through;
    }
    if (dot == std::string_view::npos) return id;
    id.epoch = text.substr(dot + 1);
    if (!is_epoch(id.epoch)) return std::nullopt;
    return id;
}

std::optional<std::map<std::string, event_id>> parse_event_ids(std::string_view text) {
    std::map<std::string, event_id> ids;
    while (!text.empty()) {
        const query_pair pair = take_query_pair(text);
        auto name = percent_decode(pair.name, true);
        auto id = parse_event_id(pair.value);
        if (!name || !id || !ids.emplace(std::move(*name), std::move(*id)).second)
            return std::nullopt;
    }
    return ids;
}

event_stream_start
read_event_stream_start(const exchange& request, const std::vector<std::string>& streams) {
    event_stream_start start{.options = read_sse_options(request.query, streams.size() == 1)};
    if (streams.empty()) start.requests.push_back(read_pattern_subscription(request.query));
    if (streams.size() > 1 && request.query.find("epoch") != nullptr)
        throw problem(
            kind::invalid_parameter,
            "`epoch` applies only to a single stream; with several streams, resume with "
            "Last-Event-ID, which contains their epochs"
        );
    if (streams.size() > 1 && request.query.find("search") != nullptr)
        throw problem(
            kind::invalid_parameter, "`search` applies only to a single stream or a pattern"
        );
    // A raw reader has no ID before its first event, so a reconnect at the head would skip events.
    const auto when_absent =
        start.options.format.is_raw() ? store::start_kind::after : store::start_kind::live;
    std::set<std::string> seen;
    for (const std::string& stream : streams) {
        if (!seen.insert(stream).second)
            throw problem(kind::invalid_parameter, "the same stream is specified more than once");
        start.requests.push_back(read_subscribe_request(stream, request.query, when_absent));
    }
    const view_options& view = start.requests.front().view;
    start.options.is_filtered = !streams.empty() && (view.is_filtered() || view.is_conflated());
    const std::string id = last_event_id(request);
    start.is_reconnect = !id.empty();
    if (const auto gap = gap_id::parse(id); gap && gap->stream < start.requests.size())
        start.gap = gap;
    if (start.is_reconnect && !start.gap) apply_last_event_id(start, id);
    for (subscribe_request& wanted : start.requests) {
        read_strictness(request.query, wanted);
        wanted.allows_missing_snapshot |= start.options.has_gap_event;
        search_to_end(wanted);
    }
    return start;
}

} // namespace streamld::api
