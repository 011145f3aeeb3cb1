// NDJSON bodies, line by line.

#include "api/http/json_fault.hpp"
#include "api/http/problem.hpp"
#include "api/publish/publication.hpp"
#include "base/ascii.hpp"
#include "base/split.hpp"
#include "base/text_file.hpp"
#include "encoding/json_members.hpp"
#include "encoding/message_data.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace streamld::api {

namespace {

/// Where a fault is, for the client.
class line_place {
public:
    line_place(std::size_t number, std::string_view body) noexcept : number_(number), body_(body) {}

    [[nodiscard]] problem fault(kind which, std::string_view what) const {
        return line_problem(which, number_, what);
    }

    [[nodiscard]] problem fault(std::string_view what) const {
        return fault(kind::invalid_payload, what);
    }

    [[nodiscard]] problem unknown_field(std::string_view name) const {
        return problem_with_input(kind::invalid_payload, "unknown field ", quote_input(name))
            .with_line(number_);
    }

    [[nodiscard]] std::string_view body() const noexcept { return body_; }

private:
    std::size_t number_;
    std::string_view body_; // That the line is of.
};

/// People say NDJSON, and send a document that was written for readers, or a list of events.
[[noreturn]] void refuse_document() {
    throw problem(
        kind::invalid_payload,
        "the body is a single JSON value, but NDJSON requires one value per line; split an array "
        "with jq -c '.[]' or send it as JSON with each=element, or put one event on one line with "
        "jq -c ."
    );
}

[[noreturn]] void refuse_empty_batch() {
    throw problem(
        kind::invalid_payload, "the batch contains no events; send one JSON value on each line"
    );
}

[[noreturn]] void refuse_long_batch(const settings& limits, const line_place& place) {
    throw place.fault(
        kind::payload_too_large,
        "the batch exceeds the limit of " + std::to_string(limits.batch_events_max) + " events"
    );
}

/// Removes the first line from `body` and returns it. A blank line is returned empty.
std::string_view take_ndjson_line(std::string_view& body) {
    // Concatenated files can each have a byte-order mark.
    auto line = without_byte_order_mark(take_part(body, '\n'));
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line.find_first_not_of(" \t\r") == std::string_view::npos ? std::string_view() : line;
}

void check_value(std::string_view json, int depth_max, const line_place& place) {
    const auto check = store::check_json(json, depth_max);
    if (check) return;
    if (store::check_json(place.body(), depth_max)) refuse_document();
    throw place.fault(describe_line_error(json, check));
}

void check_size(std::string_view payload, const settings& limits, const line_place& place) {
    if (payload.size() > limits.payload_bytes_max)
        throw place.fault(
            kind::payload_too_large,
            "the payload exceeds the limit of " + std::to_string(limits.payload_bytes_max) +
                " bytes"
        );
}

std::string key_of(std::string_view literal, const line_place& place) {
    if (!literal.starts_with('"')) throw place.fault("`key` must be a string");
    auto key = string_value(literal);
    if (!key || !store::is_valid_key(*key))
        throw place.fault(
            kind::invalid_name, "`key` must be 1 to 512 bytes of UTF-8 without control characters"
        );
    return std::move(*key);
}

bool flag_of(std::string_view literal, const line_place& place) {
    if (literal != "true" && literal != "false")
        throw place.fault("`isSnapshot` must be true or false");
    return literal == "true";
}

/// What an envelope that was read from a log has besides; so a range can be published elsewhere as
/// it was read.
bool is_of_the_log(std::string_view member) {
    return member == "@type" || member == "sequence" || member == "createdAt" ||
           member == "createdAtMs";
}

/// Puts the line's own parts into `event`, which has the batch's. Returns the JSON text of
/// `streamId`, which is empty if the line has none.
std::string_view read_envelope(
    std::string_view line, const settings& limits, const line_place& place, store::new_event& event
) {
    check_value(line, store::json_depth_max + 1, place);
    if (line[line.find_first_not_of(" \t\r")] != '{')
        throw place.fault("an envelope must be a JSON object with a `payload` field");
    std::optional<std::string_view> payload;
    std::optional<std::string_view> key;
    std::optional<std::string_view> snapshot;
    std::optional<std::string_view> on_expiry;
    std::string_view stream;
    // More than an envelope can have, so a longer object has an unknown member among these.
    constexpr std::size_t members_max = 32;
    const auto members = read_members(line, members_max);
    if (!members) throw place.fault("a field appears more than once");
    for (const auto& member : *members) {
        if (member.name == "payload")
            payload = including_verbatim_mark(line, member.raw);
        else if (member.name == "key")
            key = member.raw;
        else if (member.name == "isSnapshot")
            snapshot = member.raw;
        else if (member.name == "onExpiry")
            on_expiry = member.raw;
        else if (member.name == "streamId")
            stream = member.raw;
        else if (member.name == "deleted")
            throw place.fault(
                "a batch cannot contain tombstones; publish each one with ?tombstone=true"
            );
        else if (member.name == "stream")
            throw place.fault("unknown field `stream`; POST /events takes the name in `streamId`");
        else if (!is_of_the_log(member.name))
            throw place.unknown_field(member.name);
    }
    if (!payload) throw place.fault("`payload` is missing");
    check_size(*payload, limits, place);
    check_value(*payload, store::json_depth_max, place);
    event.payload = *payload;
    if (key) event.key = key_of(*key, place);
    if (on_expiry) event.on_expiry = std::make_shared<const std::string>(*on_expiry);
    if (snapshot) event.is_snapshot = flag_of(*snapshot, place);
    return stream;
}

std::string stream_id_of(std::string_view literal, const line_place& place) {
    if (literal.empty()) throw place.fault("`streamId` is missing");
    if (!literal.starts_with('"')) throw place.fault("`streamId` must be a string");
    auto name = string_value(literal);
    if (!name || !store::is_valid_name(*name))
        throw place.fault(
            kind::invalid_name,
            "`streamId` must be 1 to 512 bytes of UTF-8 without control characters, and not `.` or "
            "`..`"
        );
    return std::move(*name);
}

/// A program that names its publishes knows what it sends: lists are good events, also one alone.
bool is_by_hand(const publication& wanted) {
    return wanted.body == body_kind::lines && wanted.request.idempotency_key.empty();
}

bool is_list_of_objects(std::string_view json) {
    json.remove_prefix(json.find_first_not_of(" \t\r"));
    if (!json.starts_with('[')) return false;
    json.remove_prefix(1);
    return trimmed(json).starts_with('{');
}

store::new_event event_of_line(
    std::string_view line,
    const publication& wanted,
    const settings& limits,
    const line_place& place
) {
    store::new_event event({}, wanted.key, wanted.is_snapshot);
    if (wanted.body == body_kind::envelope_lines) {
        read_envelope(line, limits, place, event);
        if (event.on_expiry && wanted.request.ttl.count() == 0)
            throw place.fault(kind::invalid_parameter, "`onExpiry` requires the parameter `ttl`");
    } else {
        check_size(line, limits, place);
        check_value(line, store::json_depth_max, place);
        event.payload = line;
    }
    event.is_checked = true;
    return event;
}

/// Validates the body, and returns the array at `pointer`.
std::string_view find_array(std::string_view body, const std::string& pointer) {
    // The levels around the elements do not count toward the depth of a payload.
    const int levels = 1 + static_cast<int>(std::ranges::count(pointer, '/'));
    if (const auto check = store::check_json(body, store::json_depth_max + levels); !check)
        throw problem(
            kind::invalid_payload, "the body is not valid JSON: " + describe_fault(body, check)
        );
    const auto value = value_at_pointer(body, pointer);
    if (value.starts_with('[')) return value;
    if (pointer.empty())
        throw problem(
            kind::invalid_payload,
            "`each=element` requires a JSON array; if the array is in a field, use each=/FIELD"
        );
    throw problem_with_input(
        kind::invalid_payload,
        "`each` requires a JSON array at ",
        quote_input(pointer),
        value.empty() ? ", but the body has no such field" : ", but that value is not an array"
    );
}

} // namespace

store::new_event read_line(
    std::string_view line, std::size_t number, const publication& wanted, const settings& limits
) {
    return event_of_line(line, wanted, limits, line_place(number, ""));
}

std::vector<store::new_event>
read_lines(std::string_view body, publication& wanted, const settings& limits) {
    std::vector<store::new_event> events;
    const auto whole = without_byte_order_mark(body);
    for (std::size_t number = 1; !body.empty(); ++number) {
        const auto line = take_ndjson_line(body);
        if (line.empty()) continue;
        const line_place place(number, whole);
        if (events.size() == limits.batch_events_max) refuse_long_batch(limits, place);
        events.push_back(event_of_line(line, wanted, limits, place));
        if (number != events.size()) wanted.last_lines.push_back(number);
    }
    if (events.empty()) refuse_empty_batch();
    if (is_by_hand(wanted) && events.size() == 1 && is_list_of_objects(events.front().payload))
        refuse_document();
    return events;
}

std::vector<store::new_event>
read_array(std::string_view body, const publication& wanted, const settings& limits) {
    const auto array = find_array(without_byte_order_mark(body), wanted.array_pointer);
    const auto elements = read_elements(array, limits.batch_events_max + 1);
    if (elements.empty()) throw problem(kind::invalid_payload, "the array contains no events");
    if (elements.size() > limits.batch_events_max)
        throw problem(
            kind::payload_too_large,
            "the array exceeds the limit of " + std::to_string(limits.batch_events_max) +
                " events; publish it in parts with jq -c '.[]' | streamld publish STREAM --ndjson"
        );
    std::vector<store::new_event> events;
    for (const std::string_view element : elements) {
        if (element.size() > limits.payload_bytes_max)
            throw problem(
                kind::payload_too_large,
                "element " + std::to_string(events.size() + 1) + " exceeds the limit of " +
                    std::to_string(limits.payload_bytes_max) + " bytes"
            );
        events.emplace_back(std::string(element), wanted.key, wanted.is_snapshot).is_checked = true;
    }
    return events;
}

std::optional<addressed_event> addressed_event_reader::next() {
    if (rest_.empty()) refuse_empty_batch();
    const line_place place(++line_, "");
    const auto line = take_ndjson_line(rest_);
    if (line.empty()) return std::nullopt;
    if (++events_ > limits_.batch_events_max) refuse_long_batch(limits_, place);
    if (line.starts_with('[') || line == "{")
        throw place.fault("each line must be one whole envelope; split an array with jq -c '.[]', "
                          "or remove indentation with jq -c");
    addressed_event found{.line = line_};
    found.stream = stream_id_of(read_envelope(line, limits_, place, found.event), place);
    if (found.event.on_expiry)
        throw place.fault("`onExpiry` requires `ttl`, so publish it to /streams/{name}/events");
    found.event.is_checked = true;
    return found;
}

} // namespace streamld::api
