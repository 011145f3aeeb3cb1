#include "encoding/cloud_events.hpp"

#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "base/utc_time.hpp"
#include "encoding/cloud_event_rules.hpp"
#include "encoding/message_data.hpp"
#include "store/common/attributed.hpp"
#include "store/common/encoding.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>

namespace streamld {

namespace {

constexpr std::size_t offset_digits_max = 16;

std::string zero_padded(std::int64_t number, std::size_t width) {
    const auto digits = std::to_string(number);
    return std::string(width - std::min(width, digits.size()), '0') + digits;
}

bool holds_json(const store::event_view& event) {
    return (event.is_checked && store::is_json_type(event.content_type)) ||
           store::check_json(event.payload, store::json_depth_max);
}

/// One that is made here. Its source has no host, so that all gateways and mirrors give the same.
json_object begin_own_event(
    std::string& out, std::string_view stream, std::string_view id, std::string_view name
) {
    return json_object(out)
        .text("specversion", "1.0")
        .text("id", id)
        .text("source", "/streams/" + percent_encode(stream))
        .text("type", "streamld." + std::string(name));
}

void add_log_place(json_object& object, event_origin origin, const store::event_view& event) {
    object.text("streamldstream", origin.stream)
        .text("streamldsequence", std::to_string(event.offset));
    if (event.is_snapshot) object.boolean("streamldsnapshot", true);
}

void add_cloud_data(json_object& object, std::string_view type, const store::event_view& event) {
    const bool is_json = declares_json(type);
    if (is_json && holds_json(event)) {
        object.on_one_line("data", without_verbatim_mark(event.payload));
    } else if (!is_json && type.starts_with("text/") && store::is_utf8(event.payload)) {
        object.text("data", event.payload);
    } else {
        object.text("data_base64", store::to_base64(event.payload));
    }
}

json_object begin_published_event(
    std::string& out,
    const cloud_event& published,
    event_origin origin,
    const store::event_view& event
) {
    json_object object(out);
    // One that was read from a log and published again still has its place in that log.
    for (const json_member& member : published.members)
        if (!member.name.starts_with("streamld")) object.on_one_line(member.name, member.raw);
    if (!event.key.empty() && published.raw("partitionkey").empty())
        object.text("partitionkey", event.key);
    add_log_place(object, origin, event);
    return object;
}

/// This and the next two are false, and append nothing, where it was not published in their mode.
bool append_structured(std::string& out, event_origin origin, const store::event_view& stored) {
    if (stored.content_type != cloud_event_type || !holds_json(stored)) return false;
    const auto published = read_cloud_event(stored.payload);
    if (!published.fault.empty()) return false;
    begin_published_event(out, published, origin, stored).close();
    return true;
}

bool append_binary(std::string& out, event_origin origin, const store::event_view& stored) {
    const auto attributes = store::as_published(stored.content_type, stored.payload).attributes;
    if (attributes.empty()) return false;
    const auto json = '{' + std::string(attributes) + '}';
    if (!store::check_json(json, store::json_depth_max)) return false;
    const auto published = read_cloud_event(json);
    const bool has_data = !published.raw("data").empty() || !published.raw("data_base64").empty();
    if (!published.fault.empty() || has_data) return false;
    auto object = begin_published_event(out, published, origin, stored);
    add_cloud_data(object, published.text("datacontenttype"), store::as_published(stored));
    object.close();
    return true;
}

bool append_batched(
    std::string& out,
    event_origin origin,
    const store::event_view& stored,
    std::string_view separator
) {
    if (stored.content_type != cloud_batch_type || !holds_json(stored)) return false;
    const auto begin = out.size();
    for (const auto element : read_cloud_batch(stored.payload)) {
        const auto published = read_cloud_event(element);
        if (!published.fault.empty()) {
            out.resize(begin);
            break;
        }
        if (out.size() > begin) out += separator;
        begin_published_event(out, published, origin, stored).close();
    }
    return out.size() > begin;
}

void append_converted(std::string& out, event_origin origin, const store::event_view& event) {
    auto type = event.content_type;
    const bool is_tombstone = type == store::tombstone_content_type;
    if (type.empty() || type == cloud_event_type || type == cloud_batch_type)
        type = store::default_content_type;
    // The epoch keeps the ID unique after a restore.
    const auto id = std::to_string(event.offset) + '.' + std::string(origin.epoch);
    auto time = utc_time(event.created_at);
    time.insert(time.size() - 1, '.' + zero_padded(event.millisecond, 3));

    auto object = begin_own_event(out, origin.stream, id, is_tombstone ? "tombstone" : "event");
    // The extension `sequence` is compared as text.
    object.text("time", time).text("sequence", zero_padded(event.offset, offset_digits_max));
    if (!event.key.empty()) object.text("subject", event.key).text("partitionkey", event.key);
    add_log_place(object, origin, event);
    if (!is_tombstone) add_cloud_data(object.text("datacontenttype", type), type, event);
    object.close();
}

} // namespace

void append_cloud_event(std::string& out, event_origin origin, const store::event_view& stored) {
    if (!append_structured(out, origin, stored) && !append_binary(out, origin, stored))
        append_converted(out, origin, store::as_published(stored));
}

void append_cloud_events(
    std::string& out,
    event_origin origin,
    const store::event_view& stored,
    std::string_view separator
) {
    if (!append_batched(out, origin, stored, separator)) append_cloud_event(out, origin, stored);
}

std::string cloud_signal(
    std::string_view stream, std::string_view name, std::string_view position, std::string_view json
) {
    std::string out;
    begin_own_event(out, stream, std::string(name) + '.' + std::string(position), name)
        .text("streamldstream", stream)
        .text("datacontenttype", store::default_content_type)
        .raw("data", json)
        .close();
    return out;
}

} // namespace streamld
