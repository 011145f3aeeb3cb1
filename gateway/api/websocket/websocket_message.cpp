#include "api/websocket/websocket_message.hpp"

#include "api/http/json_fault.hpp"
#include "api/publish/publication.hpp"
#include "api/read/stream_name.hpp"
#include "base/ascii.hpp"
#include "base/text_file.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace streamld::api {

namespace {

const auto subscription_members = [] {
    std::vector<std::string_view> members;
    for (const read_option& option : read_options())
        members.push_back(option.member);
    members.insert(members.end(), {"stream", "match"});
    return members;
}();
constexpr std::string_view unsubscribe_members[] = {"stream", "match"};
constexpr std::string_view publish_members[] = {
    "stream",
    "payload",
    "key",
    "isSnapshot",
    "contentType",
    "idempotencyKey",
    "close",
    "ttl",
    "onExpiry",
    "untilDisconnect",
    "tombstone"};
constexpr std::string_view offset_members[] = {
    "stream", "consumer", "offset", "epoch", "match", "position"};
constexpr std::string_view token_members[] = {"token"};

constexpr std::string_view name_members[] = {"stream", "consumer", "key", "match"};

// One level more than a payload's own: the message around it.
constexpr int message_depth_max = store::json_depth_max + 1;
// Bounds the memory for the members of a message, and for its types.
constexpr std::size_t message_members_max = 1000;

const message_form forms[] = {
    {"SubscriptionRequest", subscription_members},
    {"Unsubscribe", unsubscribe_members},
    {"Publish", publish_members},
    {"SaveOffset", offset_members},
    {"Authenticate", token_members},
};

const message_form* find_form(std::string_view type) noexcept {
    const auto* const found = std::ranges::find(forms, type, &message_form::type);
    return found == std::end(forms) ? nullptr : found;
}

constexpr const char* example = R"(, such as {"@type":"SubscriptionRequest","stream":"orders"})";

[[noreturn]] void refuse(kind which, std::string_view name, std::string_view must) {
    throw problem(which, std::string{name} + " " + std::string{must});
}

bool is_number(std::string_view raw) {
    return !raw.empty() && (raw.front() == '-' || (raw.front() >= '0' && raw.front() <= '9'));
}

bool is_ping_word(std::string_view text) noexcept {
    text = trimmed(text, "\" \t\r\n");
    return equals_ignoring_case(text, "ping") || equals_ignoring_case(text, "heartbeat") ||
           equals_ignoring_case(text, "keepalive");
}

bool read_flag(std::string_view name, std::string_view raw) {
    if (raw != "true" && raw != "false")
        refuse(kind::invalid_parameter, name, "must be true or false");
    return raw == "true";
}

/// Returns at most one value more than the option allows, which is enough to reject the request.
std::vector<std::string> read_option_values(const read_option& option, std::string_view array) {
    std::vector<std::string> values;
    for (const auto element : read_elements(array, option.count_max + 1)) {
        auto value = string_value(element);
        if (!value) refuse(kind::invalid_parameter, option.member, "must contain only strings");
        values.push_back(std::move(*value));
    }
    if (values.empty()) refuse(kind::invalid_parameter, option.member, "must not be empty");
    return values;
}

/// JSON-LD's expanded form has the message in an array.
std::string_view sole_object(std::string_view text) {
    const std::size_t begin = text.find_first_not_of(" \t\r\n");
    const auto elements =
        text[begin] == '[' ? read_elements(text, 2) : std::vector<std::string_view>{};
    if (elements.size() != 1 || !elements.front().starts_with('{'))
        throw problem(
            kind::invalid_request, std::string{"a message must be a single JSON object"} + example
        );
    return elements.front();
}

/// The content types a message can carry: JSON's own, in lower case, without parameters.
std::string json_content_type(std::string_view named) {
    std::string text = read_media_type(named).essence;
    if (!store::is_json_type(text))
        throw problem(
            kind::unsupported_media_type,
            "contentType must be application/json or end in +json; publish other types over HTTP"
        );
    return text;
}

} // namespace

std::span<const message_form> client_messages() noexcept {
    return forms;
}

websocket_message::websocket_message(std::string_view text) {
    text = without_byte_order_mark(text);
    if (is_ping_word(text)) throw problem(kind::invalid_request, no_ping_needed);
    const store::json_check check = store::check_json(text, message_depth_max);
    if (!check && std::string_view(check.fault).starts_with("nested")) refuse_too_deep(text);
    if (!check)
        throw problem(
            kind::invalid_request,
            "the message is not valid JSON: " + describe_fault(text, check) + "; send one object" +
                example
        );
    auto members =
        read_members(check.is_object ? text : sole_object(text), message_members_max + 1);
    if (!members)
        throw problem(kind::invalid_request, "a field name is repeated or is not valid Unicode");
    if (members->size() > message_members_max)
        throw problem(kind::invalid_request, "the message has too many fields");
    members_ = std::move(*members);
    if (const auto context = find("@context")) terms_ = linked_terms{*context};
    for (json_member& one : members_) {
        one.name = terms_.plain_name(std::move(one.name));
        if (one.name != "payload") one.raw = terms_.plain_value(one.raw);
    }
    if (has_duplicate(members_))
        throw problem(kind::invalid_request, "a field appears twice under different JSON-LD names");
    if (const auto ref = find("ref")) {
        if (!is_number(*ref) && !string_value(*ref))
            throw problem(kind::invalid_request, "ref must be a string or a number");
        ref_json_ = *ref;
    }
    read_type();
}

/// The ref may follow the deep value, so it is read from a copy without the deep levels.
void websocket_message::refuse_too_deep(std::string_view text) {
    const std::string shallow_text = blank_below_depth(text, message_depth_max);
    const websocket_message shallow(shallow_text);
    if (const auto payload = shallow.find("payload")) {
        const auto at = static_cast<std::size_t>(payload->data() - shallow_text.data());
        try {
            check_payload(text.substr(at, payload->size()), publication());
        } catch (const problem& cause) {
            throw problem_with_ref(cause, shallow.ref_json());
        }
    }
    throw problem_with_ref(
        problem(kind::invalid_request, "the message is nested too deeply"), shallow.ref_json()
    );
}

/// Of several types the one that is ours.
void websocket_message::read_type() {
    const auto raw = find("@type");
    if (!raw) {
        type_ = "SubscriptionRequest";
        return;
    }
    const auto types =
        raw->starts_with('[') ? read_elements(*raw, message_members_max) : std::vector{*raw};
    for (const std::string_view one : types) {
        type_ = terms_.plain_name(string_value(one).value_or(""));
        if (find_form(type_) != nullptr) return;
    }
}

bool websocket_message::is_ping() const noexcept {
    static constexpr std::string_view names[] = {
        "@type", "type", "event", "action", "op", "method"};
    return std::any_of(std::begin(names), std::end(names), [this](std::string_view name) {
        const auto raw = find(name);
        return raw && is_ping_word(*raw);
    });
}

std::optional<std::string_view> websocket_message::find(std::string_view name) const noexcept {
    for (const json_member& one : members_)
        if (one.name == name) return one.raw;
    return std::nullopt;
}

void websocket_message::check_members() const {
    const message_form* const form = find_form(type_);
    if (form == nullptr) return;
    for (const json_member& one : members_) {
        const bool is_known = one.name.starts_with('@') || one.name == "ref" ||
                              std::ranges::count(form->members, one.name) > 0;
        if (!is_known)
            throw problem_with_input(
                kind::invalid_parameter,
                type_ + " does not accept the field ",
                quote_input(one.name)
            );
    }
}

std::optional<std::string> websocket_message::optional_text(std::string_view name) const {
    const auto raw = find(name);
    if (!raw) return std::nullopt;
    auto value = string_value(*raw);
    if (value) return value;
    if (!raw->starts_with('"')) refuse(kind::invalid_parameter, name, "must be a string");
    const bool is_name = std::ranges::count(name_members, name) > 0;
    refuse(
        is_name ? kind::invalid_name : kind::invalid_parameter,
        name,
        "is not valid Unicode: it has a lone surrogate"
    );
}

std::string websocket_message::text(std::string_view name) const {
    auto value = optional_text(name);
    if (!value) refuse(kind::invalid_parameter, name, "is missing");
    return std::move(*value);
}

store::offset_t websocket_message::offset(std::string_view name) const {
    const auto raw = find(name);
    if (!raw) refuse(kind::invalid_parameter, name, "is missing");
    const auto value = parse_offset(*raw);
    if (!value)
        refuse(
            kind::invalid_cursor,
            name,
            "must be an integer from 0 to 9007199254740991, written with digits only"
        );
    return *value;
}

std::string websocket_message::stream(const own_names& names) const {
    return resolve_stream_name(terms_.whole_iri(text("stream")), names.host, names.public_url);
}

subscribe_request websocket_message::to_subscribe_request(const own_names& names) const {
    check_members();
    // The same rules as a query's: numbers are given as their digits, the rest as text.
    std::vector<std::pair<std::string, std::string>> options;
    for (const read_option& option : read_options()) {
        const std::string_view name = option.name;
        const auto raw = find(option.member);
        if (!raw) continue;
        if (option.is_flag) {
            options.emplace_back(name, *raw);
            continue;
        }
        if (option.count_max > 1 && raw->starts_with('[')) {
            for (auto& value : read_option_values(option, *raw))
                options.emplace_back(name, std::move(value));
            continue;
        }
        const bool is_position = has_pattern() && name == "after" && raw->starts_with('"');
        if (!option.is_number || is_position) {
            options.emplace_back(name, text(option.member));
            continue;
        }
        if (!parse_offset(*raw))
            refuse(
                name == "after" ? kind::invalid_cursor : kind::invalid_parameter,
                name,
                "must be an integer from 0 to 9007199254740991, written with digits only"
            );
        options.emplace_back(name, *raw);
    }
    for (const std::string_view name : {"match", "stream"})
        if (auto value = optional_text(name)) options.emplace_back(name, std::move(*value));
    const parameters query{std::move(options)};
    if (has_pattern()) return read_pattern_subscription(query);
    return read_subscribe_request(stream(names), query, store::start_kind::live);
}

std::optional<store::pattern_consumer> websocket_message::to_pattern_consumer() const {
    if (!has_pattern() && !find("position")) return std::nullopt;
    if (find("stream") || find("offset") || find("epoch"))
        refuse(
            kind::invalid_parameter, type_, "takes either stream and offset, or match and position"
        );
    const parameters query({{"match", text("match")}});
    return store::pattern_consumer{
        read_name_pattern(query).text, text("consumer"), text("position")};
}

offset_to_save websocket_message::to_offset() const {
    const auto epoch = optional_text("epoch");
    return {offset("offset"), epoch ? read_epoch(*epoch) : std::string()};
}

store::append_request
websocket_message::to_append_request(const own_names& names, std::size_t payload_bytes_max) const {
    check_members();
    store::append_request request;
    request.stream = stream(names);
    if (const auto ttl = find("ttl")) request.ttl = read_ttl(*ttl);
    const auto on_expiry = find("onExpiry");
    const auto expiry_payload =
        on_expiry ? read_on_expiry("onExpiry", *on_expiry, request) : nullptr;
    if (const auto flag = find("close")) request.closes = read_flag("close", *flag);
    if (const auto token = optional_text("idempotencyKey"))
        request.idempotency_key = read_idempotency_key(*token);
    if (const auto flag = find("tombstone"); flag && read_flag("tombstone", *flag)) {
        const bool has_content = find("payload").value_or("null") != "null" ||
                                 find("isSnapshot").value_or("false") != "false" ||
                                 find("contentType");
        add_tombstone(request, optional_text("key"), has_content);
        return request;
    }
    const bool has_event = !request.closes || find("payload") || find("key") ||
                           find("isSnapshot") || find("contentType");
    if (!has_event) return request;
    request.events.push_back(event(payload_bytes_max));
    request.events.back().on_expiry = expiry_payload;
    if (auto type = optional_text("contentType")) request.content_type = json_content_type(*type);
    return request;
}

bool websocket_message::is_until_disconnect() const {
    constexpr std::string_view name = "untilDisconnect";
    if (!read_flag(name, find(name).value_or("false"))) return false;
    // A retry on another connection would be confirmed without tying the key to that connection.
    if (find("ttl") || find("idempotencyKey") || find("close") == "true")
        refuse(
            kind::invalid_parameter,
            name,
            "cannot be combined with `ttl`, `idempotencyKey` or `close`"
        );
    if (!optional_text("key") || find("tombstone") == "true")
        refuse(kind::invalid_parameter, name, "requires an event that sets a key");
    return true;
}

store::new_event websocket_message::event(std::size_t payload_bytes_max) const {
    const auto payload = find("payload");
    if (!payload) refuse(kind::invalid_parameter, "payload", "is missing");
    if (payload->size() > payload_bytes_max)
        throw problem(
            kind::payload_too_large,
            "the payload exceeds the limit of " + std::to_string(payload_bytes_max) + " bytes"
        );
    store::new_event one{std::string{*payload}, optional_text("key")};
    if (const auto flag = find("isSnapshot")) one.is_snapshot = read_flag("isSnapshot", *flag);
    return one;
}

} // namespace streamld::api
