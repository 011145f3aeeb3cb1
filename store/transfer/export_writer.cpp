#include "store/common/json_text.hpp"
#include "store/transfer/export_file.hpp"

#include <boost/json/serialize.hpp>

#include <ostream>

namespace streamld::store {

namespace {

constexpr std::size_t summed_lines = 2000;
constexpr std::size_t summed_bytes = std::size_t{1} << 20;

error cut_export() {
    return error(
        errc::full, "the export could not be written completely; check whether the disk is full"
    );
}

std::string quoted_json(std::string_view text) {
    return boost::json::serialize(boost::json::string_view(text.data(), text.size()));
}

/// One line can hold it, and whoever reads the file gets JSON.
bool can_stand_in_line(const transfer_event& event) {
    if (!is_json_type(event.content_type)) return false;
    if (event.payload.find_first_of("\r\n") != std::string_view::npos) return false;
    return event.is_checked || check_json(event.payload, json_depth_max);
}

} // namespace

export_writer::export_writer(std::ostream& to, const export_header& header) : to_(to) {
    line_ = "{\"format\":\"streamld-export\",\"version\":" + std::to_string(header.version) +
            ",\"streams\":" + std::to_string(header.streams) +
            ",\"events\":" + std::to_string(header.events);
    if (!header.origins.empty())
        line_ += ",\"origins\":" + quoted_json(format_origins(header.origins));
    const boost::json::array safeguards(header.safeguards.begin(), header.safeguards.end());
    if (!safeguards.empty()) line_ += ",\"safeguards\":" + boost::json::serialize(safeguards);
    line_ += "}";
    write_line();
}

void export_writer::add_unless_zero(std::string_view name, std::int64_t number) {
    if (number != 0) line_.append(",\"").append(name).append("\":").append(std::to_string(number));
}

void export_writer::add(const exported_stream& exported) {
    const stream_info& stream = exported.info;
    const stream_bounds& bounds = stream.bounds;
    line_ = "{\"stream\":" + quoted_json(stream.stream) + ",\"epoch\":\"" + bounds.epoch +
            "\",\"head\":" + std::to_string(bounds.head);
    if (const auto oldest = bounds.oldest_available())
        line_ += ",\"oldestAvailable\":" + std::to_string(*oldest);
    if (bounds.is_closed) line_ += ",\"closed\":true";
    if (bounds.is_abandoned) line_ += ",\"abandoned\":true";
    line_ += ",\"createdAt\":" + std::to_string(stream.created_at);
    if (stream.last_event_at) line_ += ",\"lastEventAt\":" + std::to_string(*stream.last_event_at);
    if (bounds.floor() < bounds.horizon)
        line_ += ",\"keptAfter\":" + std::to_string(bounds.floor());
    add_unless_zero("purgedThrough", bounds.purged_through);
    if (bounds.horizon > 0)
        line_.append(",\"snapshotTrimmed\":")
            .append(bounds.has_trimmed_snapshot ? "true" : "false");
    if (exported.deletion) {
        line_ += ",\"deletedHead\":" + std::to_string(exported.deletion->head);
        add_unless_zero("deletedPosition", exported.deletion->position);
    }
    add_unless_zero("trimmedPosition", exported.trimmed_position);
    add_unless_zero("closedPosition", exported.closed_position);
    line_ += "}";
    write_line();
}

void export_writer::add(const transfer_event& event) {
    line_ = "{\"sequence\":" + std::to_string(event.offset) +
            ",\"createdAt\":" + std::to_string(event.created_at);
    if (event.millisecond != 0)
        line_ += ",\"createdAtMs\":" + std::to_string(event.created_at_ms());
    add_unless_zero("position", event.position);
    if (!event.key.empty()) line_ += ",\"key\":" + quoted_json(event.key);
    if (event.is_snapshot) line_ += ",\"isSnapshot\":true";
    if (event.content_type != default_content_type)
        line_ += ",\"contentType\":" + quoted_json(event.content_type);
    if (can_stand_in_line(event)) {
        line_ += ",\"payload\":";
        line_ += event.payload;
        line_ += "}";
    } else {
        line_ += ",\"base64\":\"" + to_base64(event.payload) + "\"}";
    }
    write_line();
}

void export_writer::add(const consumer_offset& consumer) {
    line_ = "{\"consumer\":" + quoted_json(consumer.consumer) +
            ",\"offset\":" + std::to_string(consumer.offset) + "}";
    write_line();
}

void export_writer::add(const idempotency_record& record) {
    line_ = "{\"idempotencyKey\":" + quoted_json(record.key) + ",\"fingerprint\":\"" +
            to_base64(record.fingerprint) + "\",\"first\":" + std::to_string(record.first) +
            ",\"last\":" + std::to_string(record.last) +
            ",\"createdAt\":" + std::to_string(record.created_at) + "}";
    write_line();
}

void export_writer::add(const exported_attribute& attribute) {
    line_ = "{\"attribute\":" + quoted_json(attribute.name) +
            ",\"value\":" + quoted_json(attribute.value) + "}";
    write_line();
}

void export_writer::add(const expiry_record& expiry) {
    line_ = "{\"expiringKey\":" + quoted_json(expiry.key) +
            ",\"event\":" + std::to_string(expiry.offset) +
            ",\"expiresAtMs\":" + std::to_string(expiry.expires_at);
    if (!expiry.payload.empty())
        line_ += ",\"onExpiryBase64\":\"" + to_base64(expiry.payload) + '"';
    line_ += '}';
    write_line();
}

void export_writer::add(const pattern_consumer& consumer) {
    line_ = "{\"pattern\":" + quoted_json(consumer.pattern) +
            ",\"consumer\":" + quoted_json(consumer.consumer) +
            ",\"position\":" + quoted_json(consumer.position) + "}";
    write_line();
}

void export_writer::add(const deleted_stream& stream) {
    line_ = "{\"deletedStream\":" + quoted_json(stream.stream) +
            ",\"head\":" + std::to_string(stream.head);
    add_unless_zero("position", stream.position);
    line_ += "}";
    write_line();
}

void export_writer::add(const retention_rule& rule) {
    line_ = rule.scope.is_prefix ? "{\"ruleOfPrefix\":" : "{\"ruleOfStream\":";
    line_ += quoted_json(rule.scope.name);
    for (const auto& [name, member] : exported_limits) {
        const auto& limit = rule.*member;
        if (limit) line_ += "," + quoted_json(name) + ":" + std::to_string(*limit);
    }
    for (const auto& [name, member] : exported_flags)
        if (rule.*member) line_ += "," + quoted_json(name) + ":true";
    line_ += "}";
    write_line();
}

void export_writer::add(const schema_rule& rule) {
    line_ = rule.scope.is_prefix ? "{\"schemaOfPrefix\":" : "{\"schemaOfStream\":";
    line_ += quoted_json(rule.scope.name) + ",\"schema\":" + quoted_json(rule.schema);
    line_ += rule.is_enforced ? "}" : ",\"onlyCounts\":true}";
    write_line();
}

void export_writer::finish() {
    write_sum(true);
    to_ << std::flush;
    if (!to_) throw cut_export();
}

void export_writer::write_line() {
    line_ += '\n';
    sum_.add(line_);
    write_out();
    ++lines_;
    bytes_ += line_.size();
    if (lines_ >= summed_lines || bytes_ >= summed_bytes) write_sum(false);
}

void export_writer::write_sum(bool is_end) {
    line_ = "{\"sha256\":\"" + to_hex(sum_.finish()) + (is_end ? "\",\"end\":true}\n" : "\"}\n");
    write_out();
    sum_ = sha256();
    lines_ = 0;
    bytes_ = 0;
}

void export_writer::write_out() {
    to_.write(line_.data(), static_cast<std::streamsize>(line_.size()));
    if (!to_) throw cut_export();
}

} // namespace streamld::store
