#include "store/transfer/export_validator.hpp"

#include "store/common/json_text.hpp"
#include "store/common/validation.hpp"

#include <algorithm>

namespace streamld::store {

namespace {

template <class Request>
bool is_storable(const Request& request) {
    try {
        require_valid(request);
        return true;
    } catch (const error&) {
        return false;
    }
}

} // namespace

void export_validator::require(bool is_valid, const char* why) const {
    if (!is_valid) reader_.refuse(why);
}

void export_validator::end_events() {
    last_offset_ = std::max(last_offset_, stream_.bounds.horizon);
    require(
        last_offset_ == stream_.bounds.head,
        "comes too early: events of the previous stream are missing"
    );
}

void export_validator::end_stream() {
    end_events();
    stream_.bounds.exists = false;
}

void export_validator::operator()(const exported_stream& stream) {
    end_stream();
    const stream_bounds& bounds = stream.info.bounds;
    const bool is_in_order = stream.info.stream > stream_.stream && last_deletion_.empty();
    require(
        is_valid_name(stream.info.stream) && is_in_order,
        "has a stream name that is invalid or out of order"
    );
    const offset_t start = stream.deletion ? stream.deletion->head : 0;
    require(
        start <= bounds.floor() && bounds.purged_through <= bounds.horizon &&
            bounds.horizon <= bounds.head && bounds.head <= offset_max,
        "has inconsistent sequence numbers"
    );
    require(is_epoch(bounds.epoch), "has an epoch that is not 16 hexadecimal digits");
    stream_ = stream.info;
    last_offset_ = bounds.floor();
    ++streams_;
}

void export_validator::operator()(const transfer_event& event) {
    const stream_bounds& bounds = stream_.bounds;
    const offset_t highest = std::min(std::max(last_offset_, bounds.horizon) + 1, bounds.head);
    require(
        event.offset > last_offset_ && event.offset <= highest,
        "has an event with an unexpected sequence number"
    );
    require(
        can_be_stored(event) && (event.offset > bounds.horizon || !event.key.empty()),
        "has an event that cannot be stored"
    );
    last_offset_ = event.offset;
    ++events_;
}

void export_validator::operator()(const consumer_offset& consumer) {
    end_events();
    require(
        stream_.bounds.exists && is_valid_name(consumer.consumer) &&
            consumer.offset <= stream_.bounds.head,
        "has an invalid or misplaced consumer"
    );
}

void export_validator::operator()(const idempotency_record& record) {
    end_events();
    require(
        stream_.bounds.exists && (record.fingerprint.empty() || record.fingerprint.size() == 32) &&
            record.first >= 1 && record.first <= record.last && record.last <= stream_.bounds.head,
        "has an invalid or misplaced idempotency key"
    );
}

void export_validator::operator()(const exported_attribute& attribute) {
    end_events();
    amend_request request;
    request.append.stream = stream_.stream;
    request.attributes.emplace(attribute.name, attribute.value);
    require(stream_.bounds.exists && is_storable(request), "has an invalid or misplaced attribute");
}

void export_validator::operator()(const expiry_record& expiry) {
    end_events();
    require(
        stream_.bounds.exists && (expiry.key.empty() || is_valid_key(expiry.key)) &&
            expiry.offset <= stream_.bounds.head,
        "has an invalid or misplaced expiry"
    );
    require(
        expiry.payload.empty() ||
            (!expiry.key.empty() && expiry.payload.size() <= payload_bytes_max &&
             check_json(expiry.payload, json_depth_max)),
        "has an invalid payload for an expiry"
    );
}

void export_validator::operator()(const pattern_consumer& consumer) {
    end_stream();
    require(
        is_utf8(consumer.pattern) && consumer.pattern.find('\0') == std::string::npos &&
            is_valid_name(consumer.consumer) && !consumer.position.empty() &&
            is_plain_utf8(consumer.position),
        "has an invalid consumer of a pattern"
    );
}

void export_validator::operator()(const deleted_stream& deletion) {
    end_stream();
    require(
        is_valid_name(deletion.stream) && deletion.stream > last_deletion_ &&
            deletion.head <= offset_max,
        "has an invalid record of a deleted stream"
    );
    last_deletion_ = deletion.stream;
}

void export_validator::operator()(const retention_rule& rule) {
    end_stream();
    require(is_storable(rule), "has a retention rule that cannot be stored");
}

void export_validator::operator()(const schema_rule& rule) {
    end_stream();
    require(is_storable(rule), "has a schema that cannot be stored");
}

void export_validator::operator()(const export_checksum& checksum) {
    if (!checksum.is_end) return;
    end_stream();
    require(
        streams_ == reader_.header().streams && events_ == reader_.header().events,
        "ends the export, but lines are missing: the counts of streams and events do not match the "
        "first line"
    );
}

} // namespace streamld::store
