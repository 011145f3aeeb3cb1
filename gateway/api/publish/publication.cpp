#include "api/publish/publication.hpp"

#include "api/http/headers.hpp"
#include "api/http/json_fault.hpp"
#include "api/http/negotiation.hpp"
#include "api/http/problem.hpp"
#include "api/publish/form.hpp"
#include "base/ascii.hpp"
#include "base/text_file.hpp"
#include "base/utf8.hpp"
#include "encoding/cloud_event_rules.hpp"
#include "encoding/json_members.hpp"
#include "store/common/attributed.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

constexpr std::size_t idempotency_key_bytes_max = 512;

void check_encoding(std::string_view content_encoding) {
    if (content_encoding.empty() || equals_ignoring_case(content_encoding, "identity")) return;
    throw problem(
        kind::unsupported_media_type,
        "Content-Encoding is not supported; send the body uncompressed, by turning off the "
        "sender's setting for it, such as `compress`, `compression` or `content_encoding`"
    );
}

void check_charset(const media_type& type) {
    const auto* given = type.find("charset");
    if (given == nullptr) return;
    const auto charset = lower_case(*given);
    // ASCII is UTF-8, too.
    if (charset != "utf-8" && charset != "utf8" && charset != "us-ascii")
        throw problem(
            kind::unsupported_media_type,
            "only UTF-8 is supported; convert the body, and specify charset=utf-8 or no charset"
        );
}

body_kind kind_of_lines(const media_type& type) {
    const auto* profile = type.find("profile");
    if (profile == nullptr) return body_kind::lines;
    if (*profile == "envelope") return body_kind::envelope_lines;
    throw problem(
        kind::unsupported_media_type,
        "the only supported profile of application/x-ndjson is `envelope`"
    );
}

bool is_visible(char c) noexcept {
    return c > 0x20 && c < 0x7f;
}

std::string_view announced_type(const net::request& head) {
    const auto type = head.find("Content-Type");
    if (type && head.count("Content-Type") > 1)
        throw problem(
            kind::unsupported_media_type, "the request has more than one Content-Type header"
        );
    return type.value_or(std::string_view{});
}

/// Of the body, and of the events in it.
void read_content_type(std::string_view text, publication& wanted) {
    // What nearly everybody sends needs no taking apart.
    if (text.empty() || text == store::default_content_type) return;
    auto type = read_media_type(text);
    wanted.declares_utf8 = type.find("charset") != nullptr;
    if (type.essence == "application/x-ndjson") {
        wanted.body = kind_of_lines(type);
        wanted.request.is_batch = true;
    } else if (type.essence == "application/x-www-form-urlencoded") {
        wanted.body = body_kind::form;
    } else if (type.essence == "multipart/form-data") {
        throw problem(
            kind::unsupported_media_type,
            "multipart forms (curl -F) are not supported; send the file as the body with --json "
            "@FILE, or with --data-binary @FILE and -H 'Content-Type: ...'"
        );
    } else {
        if (type.essence == "text/plain") wanted.body = body_kind::text;
        wanted.request.content_type = std::move(type.essence);
    }
}

/// The key of header and query, which must not differ.
std::optional<std::string>
read_key(std::optional<std::string_view> header, const std::string* query) {
    if (header && query != nullptr && *header != *query)
        throw problem(
            kind::invalid_parameter,
            "`key` and the StreamLD-Key header differ; send only one of them"
        );
    if (!header && query == nullptr) return std::nullopt;
    std::string key = header ? std::string(*header) : *query;
    if (!store::is_valid_key(key))
        throw problem(
            kind::invalid_name,
            "a key must be 1 to 512 bytes of UTF-8 without control characters; omit it if the "
            "event has no key"
        );
    return key;
}

/// True if read_publish_options() would find nothing to do. It must name each header that is read
/// there.
[[gnu::flatten]] bool has_default_options(const net::request& head, const parameters& query) {
    std::size_t types = 0;
    for (const auto& [name, value] : head.headers) {
        if (equals_ignoring_case(name, "Content-Type") &&
            (++types > 1 || value != store::default_content_type))
            return false;
        if (equals_ignoring_case(name, "Content-Encoding") ||
            equals_ignoring_case(name, "StreamLD-Key") ||
            equals_ignoring_case(name, "Idempotency-Key") ||
            equals_ignoring_case(name, "If-Match") || equals_ignoring_case(name, "If-None-Match"))
            return false;
    }
    return query.empty();
}

/// Accepts the content types under which a single JSON event is accepted.
void choose_elements(const net::request& head, const std::string& each, publication& wanted) {
    constexpr int pointer_levels_max = 8; // Each level costs one pass over the body.
    if (each != "element") wanted.array_pointer = each;
    if (!is_json_pointer(wanted.array_pointer) ||
        std::ranges::count(each, '/') > pointer_levels_max)
        throw problem(
            kind::invalid_parameter,
            "the JSON Pointer in `each` can have at most 8 levels, and must write a ~ in a name "
            "as ~0"
        );
    if (wanted.body == body_kind::tombstone || wanted.wants_cloud_events ||
        head.find("ce-specversion"))
        throw problem(kind::invalid_parameter, "`each` cannot split a tombstone or a CloudEvent");
    if (wanted.body == body_kind::text) wanted.request.content_type = store::default_content_type;
    if (wanted.request.is_batch || !store::is_json_type(wanted.request.content_type))
        throw problem(
            kind::unsupported_media_type,
            "`each` can split a JSON array only if the Content-Type is application/json"
        );
    wanted.body = body_kind::elements;
    wanted.request.is_batch = true;
}

void read_publish_options(const net::request& head, const parameters& query, publication& wanted) {
    wanted.request.closes = query.flag("close");
    const bool is_tombstone = query.flag("tombstone");
    try {
        check_encoding(single_header(head, "Content-Encoding").value_or(std::string_view{}));
        read_content_type(announced_type(head), wanted);
    } catch (const problem&) {
        // These headers describe the body, so they cannot invalidate a request that needs none.
        if (head.has_body || !(wanted.request.closes || is_tombstone)) throw;
    }
    wanted.key = read_key(single_header(head, "StreamLD-Key"), query.find("key"));
    wanted.is_snapshot = query.flag("snapshot");
    if (const auto* ttl = query.find("ttl")) wanted.request.ttl = read_ttl(*ttl);
    if (const auto* json = query.find("on-expiry"))
        wanted.on_expiry = read_on_expiry("on-expiry", *json, wanted.request);
    wanted.wants_cloud_events = query.flag("cloudevents");
    if (wanted.wants_cloud_events && wanted.request.content_type == cloud_batch_type)
        wanted.request.is_batch = true;
    if (is_tombstone) wanted.body = body_kind::tombstone;
    if (const auto* each = query.find("each"); each != nullptr && selects_elements(*each))
        choose_elements(head, *each, wanted);
    wanted.request.idempotency_key = read_idempotency_key(single_header(head, "Idempotency-Key"));
    wanted.condition = read_head_condition(head);
}

/// Pages that publish with fetch() or sendBeacon(), and many a webhook, call their JSON text.
bool is_json_in_text(std::string_view text) {
    const auto begin = trimmed(text, " \t\r\n").substr(0, 1);
    return (begin == "{" || begin == "[") && store::check_json(text, store::json_depth_max);
}

/// Each event is decoded separately, so UTF-8 text must consist of whole characters. Text in
/// another encoding is still stored as bytes, provided that it does not claim to be UTF-8.
void check_text(std::string_view text, const publication& wanted) {
    const std::size_t incomplete_bytes = incomplete_utf8_size(text);
    const bool is_utf8 = store::is_utf8(text.substr(0, text.size() - incomplete_bytes));
    if (is_utf8 && incomplete_bytes > 0)
        throw problem(
            kind::invalid_payload,
            "the text ends within a UTF-8 character; encode text as UTF-8 and split it only "
            "between characters, or send bytes as application/octet-stream"
        );
    if (!is_utf8 && wanted.declares_utf8)
        throw problem(
            kind::invalid_payload,
            "the text is not valid UTF-8; convert it, or send bytes as application/octet-stream"
        );
}

/// Of a stream, without an event.
void check_close(const publication& wanted) {
    if (wanted.key || wanted.is_snapshot)
        throw problem(
            kind::invalid_parameter,
            "`key` and `snapshot` require an event, but the body is empty; omit them to close the "
            "stream without an event"
        );
}

} // namespace

media_type read_media_type(std::string_view text) {
    auto type = parse_media_type(text);
    if (!type)
        throw problem(
            kind::unsupported_media_type,
            "Content-Type is not a valid media type; for JSON, use application/json"
        );
    check_charset(*type);
    auto& essence = type->essence;
    if (is_ndjson(essence))
        essence = "application/x-ndjson";
    else if (essence == "text/json" || essence == "text/x-json" || essence == "application/x-json")
        essence = store::default_content_type;
    return std::move(*type);
}

publication
read_publication(const net::request& head, const parameters& query, std::string_view stream) {
    publication wanted;
    wanted.request.stream.append(stream);
    if (!has_default_options(head, query)) read_publish_options(head, query, wanted);
    return wanted;
}

bool wants_status_200(const parameters& query) {
    const std::string* const status = query.find("status");
    if (status != nullptr && *status != "200")
        throw problem(kind::invalid_parameter, "`status` can only be 200; omit it for the default");
    return status != nullptr;
}

std::size_t longest_body(const publication& wanted, const settings& limits) {
    // In a form most of JSON's marks take three bytes.
    const bool is_longer = wanted.request.is_batch || wanted.body == body_kind::form;
    return is_longer ? limits.body_bytes_max : limits.payload_bytes_max;
}

void add_tombstone(
    store::append_request& request, std::optional<std::string> key, bool has_content
) {
    if (!key)
        throw problem(kind::invalid_parameter, "a tombstone requires `key`, the key to delete");
    if (has_content)
        throw problem(
            kind::invalid_parameter,
            "a tombstone cannot have a payload or be a snapshot; send only the key"
        );
    request.content_type = store::tombstone_content_type;
    request.is_batch = false;
    request.events.emplace_back("null", std::move(key));
}

void add_events(publication& wanted, std::string body, const settings& limits) {
    if (wanted.body == body_kind::tombstone)
        return add_tombstone(wanted.request, wanted.key, !body.empty() || wanted.is_snapshot);
    if (body.empty() && wanted.request.closes) return check_close(wanted);
    if (wanted.request.is_batch) {
        wanted.request.events = wanted.body == body_kind::elements
                                    ? read_array(body, wanted, limits)
                                    : read_lines(body, wanted, limits);
        return;
    }
    if (body.empty())
        throw problem(
            kind::invalid_payload, "the body is empty; send the event's payload as the request body"
        );
    if (wanted.body == body_kind::form)
        body = form_to_payload(std::move(body), limits.payload_bytes_max);
    const auto text = without_byte_order_mark(body);
    const bool is_named_text = wanted.body == body_kind::text;
    if (is_named_text && is_json_in_text(text))
        wanted.request.content_type = store::default_content_type;
    const bool is_json = store::is_json_type(wanted.request.content_type);
    if (is_json && !is_named_text) check_payload(text, wanted);
    if (!is_json && wanted.request.content_type.starts_with("text/")) check_text(body, wanted);
    if (is_json) body.erase(0, body.size() - text.size());
    wanted.request.events.emplace_back(std::move(body), wanted.key, wanted.is_snapshot).is_checked =
        is_json;
}

void mark_multiline_text(publication& wanted) {
    auto& request = wanted.request;
    // A CloudEvent in binary mode has this attribute already, and another content type.
    if (wanted.body == body_kind::text && request.content_type == store::default_content_type &&
        request.events.front().payload.find_first_of("\r\n") != std::string::npos)
        store::attach_attributes(request, R"("datacontenttype":"text/plain")");
}

std::string read_idempotency_key(std::optional<std::string_view> text) {
    if (!text) return {};
    const bool is_sound = !text->empty() && text->size() <= idempotency_key_bytes_max &&
                          std::all_of(text->begin(), text->end(), is_visible);
    if (!is_sound)
        throw problem(
            kind::invalid_parameter, "Idempotency-Key must be 1 to 512 visible ASCII characters"
        );
    return std::string(*text);
}

std::chrono::seconds read_ttl(std::string_view text) {
    const std::chrono::seconds ttl(parse_offset(text).value_or(0));
    if (ttl.count() == 0 || ttl > store::ttl_max)
        throw problem(
            kind::invalid_parameter,
            "`ttl` must be a whole number of seconds from 1 to " +
                std::to_string(store::ttl_max.count())
        );
    return ttl;
}

std::shared_ptr<const std::string>
read_on_expiry(std::string_view name, std::string_view json, const store::append_request& request) {
    const std::string subject = '`' + std::string(name) + '`';
    if (request.ttl.count() == 0)
        throw problem(kind::invalid_parameter, subject + " requires a key and `ttl`");
    if (const auto check = store::check_json(json, store::json_depth_max); !check)
        throw problem(
            kind::invalid_payload,
            subject + " is not valid JSON: " + check.fault + " at byte " +
                std::to_string(check.at) +
                "; a string needs double quotes, and a URL needs percent-encoding, as in "
                "%22offline%22"
        );
    return std::make_shared<const std::string>(json);
}

void add_on_expiry(publication& wanted, std::size_t body_bytes, const settings& limits) {
    for (store::new_event& event : wanted.request.events) {
        if (event.on_expiry) continue;
        event.on_expiry = wanted.on_expiry;
        body_bytes += wanted.on_expiry->size();
    }
    if (body_bytes > limits.body_bytes_max)
        throw problem(
            kind::payload_too_large,
            "with one copy of `on-expiry` for each key, the request exceeds the limit of " +
                std::to_string(limits.body_bytes_max) + " bytes; send smaller batches"
        );
}

void check_payload(std::string_view json, const publication& wanted) {
    const auto check = store::check_json(json, store::json_depth_max);
    if (check) return;
    const auto fault = describe_fault(json, check);
    if (wanted.body != body_kind::form)
        throw problem(kind::invalid_payload, "the payload is not valid JSON: " + fault);
    throw problem(
        kind::unsupported_media_type,
        "a form is accepted only if its body is JSON, its only field is `payload` with a JSON "
        "value, or it is one line like a=1&b=2 with percent-encoded names: " +
            fault +
            "; with curl, use --data-urlencode for a field, --json '{...}' for JSON, or specify "
            "the type with -H 'Content-Type: ...'"
    );
}

} // namespace streamld::api
