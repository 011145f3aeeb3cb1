#include "api/live/event_stream_start.hpp"

#include "api/http/problem.hpp"
#include "base/percent_encoding.hpp"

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

/// `format=`, and how the reader learns its place: by events, unless it wants nothing but data.
void read_forms(const parameters& query, event_stream_start& start) {
    const std::string* const format = query.find("format");
    if (format != nullptr) {
        start.is_jsonld = *format == "ld+json";
        start.is_payload_alone = *format == "payload";
        start.is_cloud_event = *format == "cloudevents";
        if (!start.is_jsonld && !start.is_cloud_event && !start.is_payload_alone)
            throw problem(
                kind::invalid_parameter, "`format` must be ld+json, payload or cloudevents"
            );
    }
    if (start.is_payload_alone) start.position = position_form::id;
    const std::string* const position = query.find("position");
    if (position == nullptr) return;
    if (*position != "id" && *position != "none")
        throw problem(kind::invalid_parameter, "`position` must be id or none");
    start.position = *position == "id" ? position_form::id : position_form::line;
}

void start_at(subscribe_request& request, const event_id& id) {
    request.start.kind = store::start_kind::after;
    request.start.value = id.after;
    // After the first phase, only the URL shows that the client reads a table.
    if (id.latest_through || request.latest_through)
        request.latest_through = id.latest_through.value_or(id.after);
    if (!id.epoch.empty()) request.epoch = id.epoch;
}

void apply_last_event_id(event_stream_start& start, const std::string& text, bool is_multiple) {
    static constexpr const char* hint = "Last-Event-ID is not an id that the gateway sent; send "
                                        "the last id you received, or omit it";
    if (!is_multiple) {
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

} // namespace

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
        const std::string_view one = text.substr(0, text.find('&'));
        text.remove_prefix(std::min(text.size(), one.size() + 1));
        const std::size_t equals = one.find('=');
        if (equals == std::string_view::npos) return std::nullopt;
        auto name = percent_decode(one.substr(0, equals), true);
        auto id = parse_event_id(one.substr(equals + 1));
        if (!name || !id || !ids.emplace(std::move(*name), std::move(*id)).second)
            return std::nullopt;
    }
    return ids;
}

wire_format event_stream_start::format(bool is_multiple) const {
    wire_format how;
    how.how = is_multiple ? framing::sse_bare : framing::sse;
    how.is_jsonld = is_jsonld;
    how.is_payload_alone = is_payload_alone;
    how.is_cloud_event = is_cloud_event;
    how.has_epoch_id = has_epoch_id && !is_multiple;
    return how;
}

sse_options event_stream_start::options(bool is_multiple) const {
    sse_options how;
    how.is_multiple = is_multiple;
    how.has_epoch_id = has_epoch_id;
    how.is_filtered = !requests.front().key.empty();
    how.is_jsonld = is_jsonld;
    how.is_cloud_event = is_cloud_event;
    how.position = position;
    how.tells_gap = tells_gap_as_event || position == position_form::event;
    how.has_heartbeat_event = has_heartbeat_event;
    how.has_disconnect_event = has_disconnect_event;
    how.tells_heads = tells_gap_as_event;
    return how;
}

event_stream_start read_event_stream_form(const parameters& query) {
    event_stream_start start;
    start.tells_gap_as_event = is_given(query, "gap", "event");
    // A table is wrong once its stream was deleted, even if its reader has missed no event.
    const std::string* const from = query.find("from");
    start.has_epoch_id = is_given(query, "id", "epoch") || (from != nullptr && *from == "latest");
    start.has_heartbeat_event = is_given(query, "heartbeat", "event");
    start.has_disconnect_event = is_given(query, "disconnect", "event");
    read_forms(query, start);
    return start;
}

event_stream_start read_event_stream_start(
    const exchange& request, const std::vector<std::string>& streams, bool is_multiple
) {
    event_stream_start start = read_event_stream_form(request.query);
    if (is_multiple && request.query.find("epoch") != nullptr)
        throw problem(
            kind::invalid_parameter,
            "`epoch` applies only to a single stream; with several streams, use id=epoch"
        );
    std::set<std::string> seen;
    for (const std::string& stream : streams) {
        if (!seen.insert(stream).second)
            throw problem(kind::invalid_parameter, "the same stream is specified more than once");
        start.requests.push_back(
            read_subscribe_request(stream, request.query, store::start_kind::live)
        );
    }
    const std::string id = last_event_id(request);
    start.is_return = !id.empty();
    if (start.is_return) apply_last_event_id(start, id, is_multiple);
    return start;
}

} // namespace streamld::api
