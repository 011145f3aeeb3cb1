#include "store/transfer/carrier.hpp"

#include "store/common/json_text.hpp"
#include "store/common/validation.hpp"

namespace streamld::store {

carried_event carry(const event_view& event) {
    return {
        .offset = event.offset,
        .created_at = event.created_at,
        .is_snapshot = event.is_snapshot,
        .is_checked = event.is_checked,
        .millisecond = event.millisecond,
        .content_type = std::string(event.content_type),
        .key = std::string(event.key),
        .payload = std::string(event.payload),
    };
}

bool is_same(const carried_event& one, const carried_event& other) noexcept {
    return one.offset == other.offset && one.payload == other.payload && one.key == other.key &&
           one.content_type == other.content_type && one.is_snapshot == other.is_snapshot &&
           one.created_at == other.created_at;
}

bool can_be_stored(const carried_event& event) {
    // Its milliseconds, too, are a number that JSON carries.
    return event.created_at <= offset_max / 1000 && !event.payload.empty() &&
           event.payload.size() <= payload_bytes_max &&
           (event.key.empty() || is_valid_key(event.key)) && !event.content_type.empty() &&
           event.content_type.size() <= 255 && is_plain_utf8(event.content_type);
}

bool is_as_promised(const carried_event& event) {
    return !is_json_type(event.content_type) || check_json(event.payload, json_depth_max);
}

bool is_epoch(std::string_view text) noexcept {
    return text.size() == 16 &&
           text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::vector<deleted_stream> carrier::deleted_streams(const std::string&) {
    return {};
}

std::vector<retention_rule> carrier::rules(bool, const std::string&) {
    return {};
}

stream_attributes carrier::attributes(const std::string&, const std::string&) {
    return {};
}

offset_t carrier::deleted_head(const std::string&) {
    return 0;
}

void carrier::write_deleted(std::span<const deleted_stream>) {
    throw error(errc::unavailable, "this engine cannot delete streams");
}

void carrier::write_rules(std::span<const retention_rule>) {
    throw error(errc::unavailable, "this engine cannot keep rules");
}

void carrier::write_schemas(std::span<const schema_rule>) {
    throw error(errc::unavailable, "this engine cannot keep schemas");
}

std::vector<schema_rule> carrier::schemas() {
    return {};
}

std::string carrier::note(const std::string&) {
    return {};
}

void carrier::write_note(const std::string&, const std::string&) {
    throw error(errc::unavailable, "this engine cannot keep notes");
}

} // namespace streamld::store
