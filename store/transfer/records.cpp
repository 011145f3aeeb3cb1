#include "store/transfer/records.hpp"

#include "store/common/json_text.hpp"
#include "store/common/validation.hpp"

namespace streamld::store {

transfer_event copy_event(const event_view& event) {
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

bool is_same(const transfer_event& one, const transfer_event& other) noexcept {
    return one.offset == other.offset && one.payload == other.payload && one.key == other.key &&
           one.content_type == other.content_type && one.is_snapshot == other.is_snapshot &&
           one.created_at == other.created_at;
}

bool can_be_stored(const transfer_event& event) {
    // The time in milliseconds must be exact as a JSON number.
    return event.created_at <= offset_max / 1000 && !event.payload.empty() &&
           event.payload.size() <= payload_bytes_max &&
           (event.key.empty() || is_valid_key(event.key)) && !event.content_type.empty() &&
           event.content_type.size() <= 255 && is_plain_utf8(event.content_type);
}

bool matches_content_type(const transfer_event& event) {
    return !is_json_type(event.content_type) || check_json(event.payload, json_depth_max);
}

bool is_epoch(std::string_view text) noexcept {
    return text.size() == 16 &&
           text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

} // namespace streamld::store
