#include "api/publish/cloud_binding.hpp"

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "api/publish/event_broker.hpp"
#include "auth/digest.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "base/text_file.hpp"
#include "encoding/cloud_event_rules.hpp"
#include "store/common/attributed.hpp"
#include "store/common/encoding.hpp"
#include "store/common/json_text.hpp"
#include "store/common/validation.hpp"

#include <boost/locale/encoding_utf.hpp>

namespace streamld::api {

namespace {

std::string latin1_as_utf8(std::string_view bytes) {
    const auto* const first = reinterpret_cast<const unsigned char*>(bytes.data());
    return boost::locale::conv::utf_to_utf<char>(std::u32string(first, first + bytes.size()));
}

/// The binding wants percent-encoded UTF-8, perhaps in quotes. The SDK for JavaScript encodes
/// nothing, and fetch() sends Latin-1: so what makes no sense when decoded is meant as it stands.
std::string attribute_value(const std::string& name, std::string_view header, bool is_strict) {
    auto text = parameter_value(header).value_or(std::string(header));
    if (!store::is_utf8(text)) text = latin1_as_utf8(text);
    const auto decoded = percent_decode(text, false);
    const bool is_uri = name == "source" || name == "dataschema";
    if (!decoded || (is_uri && !is_uri_reference(*decoded))) return text;
    if (store::is_utf8(*decoded)) return *decoded;
    if (is_strict)
        throw problem(kind::invalid_payload, "ce-" + name + " is not percent-encoded UTF-8");
    return text;
}

/// Refuses a `ce-` header that cannot be stored as an attribute.
void check_attribute_header(
    const std::string& name, std::string_view value, std::string_view content_type
) {
    if (!is_attribute_name(name))
        throw problem(
            kind::invalid_payload,
            quote_input("ce-" + name) +
                " is not a valid attribute: a name must contain only lowercase "
                "letters and digits, and must not be `data`"
        );
    if (name != "datacontenttype") return;
    if (content_type.empty()) content_type = store::default_content_type;
    if (!equals_ignoring_case(take_until(value, ';'), take_until(content_type, ';')))
        throw problem(
            kind::invalid_payload,
            "ce-datacontenttype differs from Content-Type; specify the type in Content-Type only"
        );
}

/// As a CloudEvent without data.
std::string attributes_in(const net::request& head, const publication& wanted) {
    std::string json;
    json_object object(json);
    const auto type = head.find("Content-Type").value_or("");
    for (const auto& field : head.headers) {
        if (!equals_ignoring_case(field.name.substr(0, 3), "ce-")) continue;
        const auto name = lower_case(field.name.substr(3));
        if (wanted.wants_cloud_events) check_attribute_header(name, field.value, type);
        if (is_attribute_name(name) && name != "datacontenttype" && !name.starts_with("streamld"))
            object.text(name, attribute_value(name, field.value, wanted.wants_cloud_events));
    }
    if (!type.empty() && wanted.body != body_kind::form)
        object.text("datacontenttype", latin1_as_utf8(type));
    object.close();
    return json;
}

/// Refuses what is no CloudEvent. Returns its key: its `partitionkey`, else the request's.
std::optional<std::string>
require_cloud_event(std::string_view json, const publication& wanted, const std::string& what) {
    const auto event = read_cloud_event(json);
    if (!event.fault.empty())
        throw problem(kind::invalid_payload, what + " is not a valid CloudEvent: " + event.fault);
    if (event.raw("partitionkey").empty()) return wanted.key;
    auto key = event.text("partitionkey");
    if (!store::is_valid_key(key))
        throw problem(
            kind::invalid_name,
            what + ": `partitionkey` must be 1 to 512 bytes of UTF-8 without control characters"
        );
    return key;
}

/// A broker retries without an Idempotency-Key, but `source` and `id` identify a CloudEvent.
void deduplicate_retries(publication& wanted, const net::request& head, std::string_view json) {
    if (!wanted.request.idempotency_key.empty() || !is_from_broker(head)) return;
    const auto event = read_cloud_event(json);
    const std::string identity = event.text("source") + ' ' + event.text("id");
    wanted.request.idempotency_key = "cloudevent:" + store::to_hex(auth::sha256(identity));
}

void add_batched(publication& wanted, std::string_view body, const settings& limits) {
    check_payload(body, wanted);
    const auto elements = read_cloud_batch(body, limits.batch_events_max + 1);
    if (elements.empty())
        throw problem(
            kind::invalid_payload, "the batch contains no events; send an array of CloudEvents"
        );
    if (elements.size() > limits.batch_events_max)
        throw problem(
            kind::payload_too_large,
            "the batch exceeds the limit of " + std::to_string(limits.batch_events_max) + " events"
        );
    auto& events = wanted.request.events;
    for (const auto element : elements) {
        const auto what = "event " + std::to_string(events.size() + 1);
        if (element.size() > limits.payload_bytes_max)
            throw problem(
                kind::payload_too_large,
                what + " exceeds the limit of " + std::to_string(limits.payload_bytes_max) +
                    " bytes"
            );
        auto key = require_cloud_event(element, wanted, what);
        events.emplace_back(std::string(element), std::move(key), wanted.is_snapshot).is_checked =
            true;
    }
    wanted.request.content_type = cloud_event_type;
}

void add_binary(
    publication& wanted, const net::request& head, std::string body, const settings& limits
) {
    const auto json = attributes_in(head, wanted);
    if (wanted.wants_cloud_events)
        wanted.key = require_cloud_event(
            json, wanted, "the event described by the Content-Type and ce- headers"
        );
    else if (!read_cloud_event(json).fault.empty())
        return add_events(wanted, std::move(body), limits);
    deduplicate_retries(wanted, head, json);
    if (body.empty()) {
        wanted.request.content_type = cloud_event_type;
        wanted.request.events.emplace_back(json, wanted.key, wanted.is_snapshot);
        return;
    }
    add_events(wanted, std::move(body), limits);
    store::require_valid(wanted.request); // The engine will not see the payload by itself.
    store::attach_attributes(wanted.request, std::string_view(json).substr(1, json.size() - 2));
}

} // namespace

void add_cloud_events(
    publication& wanted, const net::request& head, std::string body, const settings& limits
) {
    const std::string type = wanted.request.content_type;
    const bool is_tombstone =
        wanted.body == body_kind::tombstone || type == store::tombstone_content_type;
    const bool has_event = wanted.wants_cloud_events && head.find("ce-specversion");
    const bool only_closes = body.empty() && wanted.request.closes && !has_event;
    if (is_tombstone || only_closes) return add_events(wanted, std::move(body), limits);
    if (!type.starts_with(cloud_type_prefix) && !wanted.request.is_batch)
        return add_binary(wanted, head, std::move(body), limits);
    if (!wanted.wants_cloud_events) return add_events(wanted, std::move(body), limits);
    if (type == cloud_batch_type) return add_batched(wanted, without_byte_order_mark(body), limits);
    if (type != cloud_event_type)
        throw problem(
            kind::unsupported_media_type,
            "send CloudEvents as application/cloudevents+json or application/cloudevents-batch+json"
        );
    add_events(wanted, std::move(body), limits);
    for (auto& event : wanted.request.events) {
        event.key = require_cloud_event(event.payload, wanted, "the body");
        deduplicate_retries(wanted, head, event.payload);
    }
}

std::optional<net::response> binary_mode_answer(exchange& request, std::string_view json) {
    const auto event = read_cloud_event(json);
    const auto data = event.raw("data");
    auto type = event.text("datacontenttype");
    if (lower_case(type).starts_with(cloud_type_prefix)) return std::nullopt;
    if (type.empty() && !data.empty()) type = store::default_content_type;

    net::response answer;
    if (!type.empty()) answer.set("Content-Type", type);
    for (const auto& [name, raw] : event.members) {
        if (!is_attribute_name(name) || name == "datacontenttype") continue;
        const auto value = string_value(raw).value_or(std::string(raw));
        set_exposed(request, answer, "ce-" + name, header_encode(value));
    }
    if (data.empty())
        answer.body = store::from_base64(event.text("data_base64")).value();
    else if (const auto text = string_value(data); text && !declares_json(type))
        answer.body = *text;
    else
        answer.body = data;
    answer.is_exact = true;
    keep_from_running(request);
    return answer;
}

} // namespace streamld::api
