// What clients ask for: in a query, in a WebSocket message, in the body of a publish.
#include "api/http/parameters.hpp"
#include "api/http/problem.hpp"
#include "api/publish/cloud_binding.hpp"
#include "api/publish/publication.hpp"
#include "api/read/stream_name.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/websocket/websocket_message.hpp"
#include "base/percent_encoding.hpp"
#include "base/text_file.hpp"
#include "encoding/cloud_event_rules.hpp"
#include "encoding/cloud_events.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/second_parser.hpp"
#include "fuzz/targets.hpp"
#include "net/head_parser.hpp"
#include "store/common/attributed.hpp"
#include "store/common/validation.hpp"

namespace streamld::fuzz {

namespace {

constexpr std::string_view query_names[] = {
    "stream",
    "match",
    "prefix",
    "after",
    "last",
    "since",
    "from",
    "consumer",
    "key",
    "epoch",
    "latestThrough",
    "limit",
    "snapshot",
    "close",
    "tombstone",
    "cloudevents"};

const api::settings small_limits{.payload_bytes_max = 300, .batch_events_max = 6};

/// Returns false, for the target to return.
bool refused_with(const api::problem& told) {
    require(told.status() / 100 == 4, "bad input is the client's fault", told.detail());
    require(is_json(told.to_message({})), "a problem is JSON", told.detail());
    return false;
}

void require_servable(const api::subscribe_request& asked) {
    require(asked.pattern || store::is_valid_name(asked.stream), "a stream has a valid name");
    for (const std::string& key : asked.view.keys)
        require(store::is_valid_key(key), "a key is valid");
    require(asked.start.value >= 0, "no start is negative");
    const bool has_cursor = asked.start.kind == streamld::store::start_kind::after;
    require(
        !asked.latest_through || asked.is_from_latest() || has_cursor, "a table resumes at a cursor"
    );
}

void require_query_round_trip(const api::parameters& query) {
    std::string text;
    for (const auto name : query_names)
        for (const auto& value : query.all(name))
            text.append(name).append("=" + form_encode(value) + '&');
    const auto again =
        unless_refused<api::problem>([&] { return api::parameters(text, query_names); });
    for (const auto name : query_names)
        require(again && again->all(name) == query.all(name), "parameters survive a query", text);
}

void require_payload_of(std::string_view message, const store::append_request& request) {
    if (request.events.empty()) return require(request.closes, "a publish does something");
    const auto& payload = request.events.front().payload;
    require(is_json(payload, store::json_depth_max), "a payload is JSON", payload);
    const auto sent = value_of(message);
    if (!sent || !sent->is_object() || sent->get_object().contains("@context")) return;
    if (const auto* const member = sent->get_object().if_contains("payload"))
        require(spells(payload, *member), "the payload is the message's", payload);
}

std::vector<std::string_view> filled_lines(std::string_view body) {
    std::vector<std::string_view> lines;
    while (!body.empty()) {
        auto line = without_byte_order_mark(take_part(body));
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (line.find_first_not_of(" \t\r") != line.npos) lines.push_back(line);
    }
    return lines;
}

void require_event_of(const boost::json::object& envelope, const store::new_event& event) {
    require(spells(event.payload, envelope.at("payload")), "the payload is the envelope's");
    require(
        event.key ? envelope.at("key").as_string() == *event.key : !envelope.contains("key"),
        "so is the key"
    );
    const auto* const flag = envelope.if_contains("isSnapshot");
    require(event.is_snapshot == (flag != nullptr && flag->as_bool()), "so is isSnapshot");
}

void require_delivered(const store::new_event& event, const api::publication& wanted) {
    const auto& type = wanted.request.content_type;
    const auto key = event.key.value_or("");
    std::string json;
    append_cloud_event(
        json,
        {"s", "00000000000000aa"},
        {.offset = 1, .payload = event.payload, .key = key, .content_type = type}
    );
    require(is_json(json) && !contains(json, "\n"), "a CloudEvent is one line of JSON", json);
    const auto delivered = read_cloud_event(json);
    require(delivered.fault.empty(), "what is delivered is a CloudEvent", json);
    if (!wanted.wants_cloud_events || type == store::tombstone_content_type) return;
    const std::string attributes(store::as_published(type, event.payload).attributes);
    const auto sent = value_of(attributes.empty() ? event.payload : '{' + attributes + '}');
    if (!sent) return;
    for (const auto& [name, value] : sent->as_object())
        if (!value.is_null() && !name.starts_with("streamld"))
            require(spells(delivered.raw(name), value), "attributes stay as they were sent", json);
}

} // namespace

bool try_query(std::string_view input) try {
    const api::parameters query(input, query_names);
    require_query_round_trip(query);
    const auto limit = api::list_limit(query, "streams");
    require(limit >= 1 && limit <= 1000, "a list is bounded");
    if (api::names_pattern(query)) {
        require_servable(api::read_pattern_subscription(query));
    } else {
        const auto* const named = query.find("stream");
        const auto stream = api::resolve_stream_name(named ? *named : "s", "h", "https://p/x");
        require_servable(api::read_subscribe_request(stream, query, store::start_kind::live));
    }
    return true;

} catch (const api::problem& told) {

    return refused_with(told);
}

bool try_websocket_message(std::string_view input) try {
    const api::own_names names{"h", "https://p/x"};
    const api::websocket_message message(input);
    require(is_json(without_byte_order_mark(input)), "a message is JSON");
    require(message.ref_json().empty() || is_json(message.ref_json()), "a ref can be sent back");
    if (message.is_ping()) return false;
    if (message.type() == "Publish")
        require_payload_of(input, message.to_append_request(names, 100));
    else if (message.type() == "SaveOffset")
        store::require_offset(message.offset("offset"));
    else
        require_servable(message.to_subscribe_request(names));
    return true;

} catch (const api::problem& told) {

    return refused_with(told);
}

bool try_ndjson(std::string_view input) try {
    const bool has_envelopes = take_bytes(input, 1) == "e";
    api::publication wanted;
    wanted.body = has_envelopes ? api::body_kind::envelope_lines : api::body_kind::lines;
    const auto events = api::read_lines(input, wanted, small_limits);
    const auto lines = filled_lines(input);
    require(events.size() == lines.size(), "each line is an event");
    require(events.size() <= small_limits.batch_events_max, "a batch keeps its limit");
    for (std::size_t i = 0; i < events.size(); ++i) {
        require(is_json(events[i].payload, store::json_depth_max), "a payload is JSON");
        if (!has_envelopes)
            require(events[i].payload == lines[i], "a payload keeps its bytes");
        else if (const auto envelope = value_of(lines[i]))
            require_event_of(envelope->as_object(), events[i]);
    }
    return true;

} catch (const api::problem& told) {

    return refused_with(told);
}

bool try_cloud_events(std::string_view input) try {
    const api::parameters query(take_part(input), query_names);
    std::string text = "POST / HTTP/1.0\r\n";
    for (auto line = take_part(input); !line.empty(); line = take_part(input))
        text.append(line).append("\r\n");
    net::request head;
    if (net::parse_head(text += "\r\n", 1, head)) return false;
    auto wanted = api::read_publication(head, query, "s");
    api::add_cloud_events(wanted, head, std::string(input), small_limits);
    store::require_valid(wanted.request);
    for (const auto& event : wanted.request.events)
        require_delivered(event, wanted);
    return true;

} catch (const api::problem& told) {

    return refused_with(told);

} catch (const store::error& failed) {

    return refused_with(api::problem(failed));
}

} // namespace streamld::fuzz
