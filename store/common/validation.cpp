#include "store/common/validation.hpp"

#include "store/common/json_text.hpp"

namespace streamld::store {

namespace {

constexpr std::size_t content_type_bytes_max = 255;
constexpr std::size_t attribute_name_bytes_max = 1024;

bool starts_object(std::string_view json) {
    const auto first = json.find_first_not_of(" \t\r\n");
    return first != std::string_view::npos && json[first] == '{';
}

void require_payload(const new_event& event, bool is_json, bool is_object) {
    const std::string& payload = event.payload;
    if (payload.empty()) throw error(errc::invalid_payload, "the payload is empty");
    if (payload.size() > payload_bytes_max)
        throw error(errc::too_large, "the payload is larger than 16 MiB");
    if (!is_json) return;
    if (!event.is_checked) {
        const json_check check = check_json(payload, json_depth_max);
        if (!check)
            throw error(
                errc::invalid_payload,
                std::string("the payload is not valid JSON: ") + check.fault + " (at byte " +
                    std::to_string(check.at) + ")"
            );
    }
    if (is_object && !starts_object(payload))
        throw error(errc::invalid_payload, "a JSON-LD payload must be an object");
}

[[gnu::cold]] void require_expiry_payload(const append_request& request, const std::string& json) {
    if (request.ttl.count() == 0 || request.lease_owner != 0)
        throw error(errc::invalid_payload, "a payload for the expiry requires a ttl and no lease");
    require_payload(new_event(json), true, false);
}

void require_settable(const retention_scope& scope) {
    require_valid(scope);
    if (scope.is_prefix && scope.name.ends_with('*'))
        throw error(errc::invalid_name, "a prefix is not a pattern; remove the *");
}

void require_limits(const retention_rule& rule) {
    for (const auto& limit :
         {rule.count,
          rule.age,
          rule.bytes,
          rule.expire_after,
          rule.expire_at,
          rule.tombstone_age,
          rule.close_after})
        if (limit && (*limit < 0 || *limit > offset_max))
            throw error(errc::invalid_payload, "a limit must be a number from 0 to 2^53-1");
    if (rule.close_after == 0)
        throw error(
            errc::invalid_payload, "a stream cannot be closed after 0 seconds; use at least 1"
        );
    if (rule.expire_at && *rule.expire_at < expire_at_min)
        throw error(
            errc::invalid_payload,
            "the expiry time is before 1973; specify it in milliseconds, not seconds"
        );
}

void require_ttl(std::chrono::milliseconds ttl) {
    if (ttl.count() < 0 || ttl > ttl_max)
        throw error(errc::invalid_payload, "a time to live must be from 0 to 365 days");
}

bool is_storable_text(std::string_view text) {
    return is_utf8(text) && text.find('\0') == std::string_view::npos;
}

} // namespace

void require_stream_name(const std::string& name) {
    if (is_valid_name(name)) return;
    throw error(
        errc::invalid_name,
        "a stream name must be 1 to 512 bytes of UTF-8 without control characters, and not \".\" "
        "or \"..\""
    );
}

void require_consumer_name(const std::string& name) {
    if (is_valid_name(name)) return;
    throw error(
        errc::invalid_name,
        "a consumer name must be 1 to 512 bytes of UTF-8 without control characters, and not \".\" "
        "or \"..\""
    );
}

void require_key(const std::string& key) {
    if (is_valid_key(key)) return;
    throw error(
        errc::invalid_name, "a key must be 1 to 512 bytes of UTF-8 without control characters"
    );
}

void require_offset(offset_t offset) {
    if (offset >= 0 && offset <= offset_max) return;
    throw error(errc::invalid_cursor, "an offset must be a number from 0 to 2^53-1");
}

[[gnu::noinline]] void require_valid(const append_request& request) {
    require_stream_name(request.stream);
    if (request.events.empty() && !request.closes)
        throw error(errc::invalid_payload, "there is no event to publish");
    const std::string_view type = request.content_type;
    const bool is_default = type == default_content_type;
    if (!is_default &&
        (type.empty() || type.size() > content_type_bytes_max || !is_plain_utf8(type)))
        throw error(errc::invalid_payload, "the content type is not a valid media type");
    if (request.expected_head) require_offset(*request.expected_head);
    const bool is_json = is_default || is_json_type(type);
    const bool is_object = type == "application/ld+json";
    for (const auto& event : request.events) {
        if (event.key) require_key(*event.key);
        require_payload(event, is_json, is_object);
        if (request.ttl.count() > 0 && (!event.key || type == tombstone_content_type))
            throw error(errc::invalid_payload, "only an event that sets a key can expire");
        if (event.on_expiry) require_expiry_payload(request, *event.on_expiry);
    }
    require_ttl(request.ttl);
}

void require_valid(const lease_request& request) {
    require_stream_name(request.stream);
    if (!request.key.empty()) require_key(request.key);
    require_ttl(request.remaining);
}

void require_valid(const read_request& request) {
    require_stream_name(request.stream);
    require_offset(request.after);
    if (!request.key.empty()) require_key(request.key);
}

void require_valid(const start_point& start) {
    if (start.kind == start_kind::consumer) require_consumer_name(start.consumer);
    if (start.kind == start_kind::after || start.kind == start_kind::last)
        require_offset(start.value);
}

void require_valid(const latest_request& request) {
    require_stream_name(request.stream);
    require_offset(request.after);
    if (!request.key_prefix.empty()) require_key(request.key_prefix);
}

void require_valid(const pattern_consumer& saved) {
    require_consumer_name(saved.consumer);
    if (!is_storable_text(saved.pattern) || !is_storable_text(saved.position))
        throw error(
            errc::invalid_name, "a pattern and a position must be UTF-8 without NUL characters"
        );
}

void require_valid(const trim_request& request) {
    require_stream_name(request.stream);
    require_offset(request.through);
    if (request.tombstone_age < 0 || request.tombstone_age > offset_max)
        throw error(errc::invalid_payload, "the tombstone age must be a number from 0 to 2^53-1");
    if (request.expected_head) require_offset(*request.expected_head);
}

void require_valid(const delete_request& request) {
    require_stream_name(request.stream);
    if (request.expected_head) require_offset(*request.expected_head);
}

void require_valid(const retention_scope& scope) {
    if (!scope.is_prefix) return require_stream_name(scope.name);
    if (scope.name.empty() || is_valid_key(scope.name)) return;
    throw error(
        errc::invalid_name, "a prefix must be at most 512 bytes of UTF-8 without control characters"
    );
}

void require_valid(const retention_rule& rule) {
    require_settable(rule.scope);
    require_limits(rule);
}

void require_valid(const schema_rule& rule) {
    require_settable(rule.scope);
    if (rule.schema.size() > schema_bytes_max)
        throw error(errc::too_large, "the schema exceeds the limit of 256 KiB");
    if (!is_storable_text(rule.schema))
        throw error(errc::invalid_payload, "a schema must be JSON text in UTF-8");
}

void require_valid(const amend_request& request) {
    require_stream_name(request.append.stream);
    if (!request.append.events.empty()) require_valid(request.append);
    if (request.append.expected_head) require_offset(*request.append.expected_head);
    if (request.rule) require_limits(*request.rule);
    for (const auto& [name, value] : request.attributes)
        if (name.size() > attribute_name_bytes_max || !is_storable_text(name) ||
            !is_storable_text(value))
            throw error(
                errc::invalid_name, "an attribute must be UTF-8, with a name of at most 1 KiB"
            );
}

} // namespace streamld::store
