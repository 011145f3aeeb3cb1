#include "cli/client/input_diagnosis.hpp"

#include "api/http/json_fault.hpp"
#include "base/ascii.hpp"
#include "cli/client/answer.hpp"
#include "encoding/json_members.hpp"
#include "store/common/json_text.hpp"
#include "store/event.hpp"

#include <algorithm>
#include <iostream>
#include <stdexcept>
#include <vector>

namespace streamld::app {

namespace {

constexpr std::string_view json_white_space = " \t\r";
constexpr int line_depth_max = store::json_depth_max + 1; // An envelope adds one level.

// How long to wait for a second line after an array, to learn whether it is the whole input.
constexpr std::chrono::milliseconds second_line_wait{500};

void check_array(input_lines& input, bool is_envelope, bool has_idempotency_key) {
    const std::string_view array = trimmed(input[0].text, json_white_space);
    const bool has_objects = trimmed(array.substr(1), json_white_space).starts_with('{');
    const bool has_more = input.wait_for(2, input_lines::clock::now() + second_line_wait);
    if (has_more && !has_objects) return; // Rows such as [1, 2] are ordinary events.
    const bool is_whole_input = !has_more && input.is_ended();
    const std::string advice = "; to publish each element, pipe the input through jq -c '.[]'";
    if (is_envelope || (has_objects && is_whole_input && !has_idempotency_key))
        throw std::runtime_error(
            "the input is a JSON array, not one event per line" + advice +
            (is_envelope ? "" : "; to publish it as one event, omit --ndjson")
        );
    std::cerr << "streamld: warning: line " << input[0].number
              << " is a JSON array and becomes one event" << advice << "\n";
}

void check_object(const input_line& line, bool is_envelope) {
    const auto members = read_members(line.text).value_or(std::vector<json_member>{});
    const auto value_of = [&members](std::string_view name) {
        const auto found = std::ranges::find(members, name, &json_member::name);
        return found == members.end() ? std::string_view{} : found->raw;
    };
    if (value_of("format") == R"("streamld-export")")
        throw std::runtime_error(
            "the input was written by streamld export; load it with streamld import STORE < FILE"
        );
    if (!is_envelope && !value_of("streamId").empty() && !value_of("sequence").empty() &&
        !value_of("payload").empty())
        std::cerr << "streamld: warning: line " << line.number
                  << " is an event envelope and is published as a payload; to copy the events, "
                     "use --envelope instead of --ndjson\n";
}

/// Advice for input in another format. Empty if the line looks like JSON with a syntax error.
std::string_view advice_for_format(std::string_view line, std::size_t fault_at) {
    const std::string_view rest = line.substr(fault_at);
    const std::string_view before = trimmed(line.substr(0, fault_at), " \t");
    const bool follows_value = static_cast<bool>(store::check_json(before, line_depth_max));
    if (follows_value && before.ends_with('\r'))
        return "the lines end with CR alone; convert them with tr '\\r' '\\n'";
    if (line.starts_with('{') || line.starts_with('[')) {
        if (rest.empty())
            return "the JSON value does not end on this line; if values span several lines, pipe "
                   "the input through jq -c . (for an array: jq -c '.[]')";
        if (follows_value && (rest.starts_with('{') || rest.starts_with('[')))
            return "the line has several JSON values; pipe the input through jq -c .";
        return {};
    }
    if (line.starts_with("data:") || line.starts_with("event:"))
        return "the input looks like server-sent events; publish them with --sse";
    if (std::string_view{"#/<`%"}.find(line.front()) != std::string_view::npos) return {};
    if (line.find_first_of(",;\t") != std::string_view::npos)
        return "the input looks like CSV, not JSON; convert each row to a JSON object, for example "
               "with mlr --icsv --ojsonl cat";
    return "the line is not a JSON value; to publish lines of text as strings, use --lines";
}

/// The gateway's diagnosis, with advice for this command wherever the gateway's is for curl.
std::string describe_json_error(std::string_view text, const store::json_check& check) {
    const std::string error = std::string{check.fault} + " at byte " + std::to_string(check.at);
    const std::string_view before = text.substr(0, check.at);
    const bool follows_value = static_cast<bool>(store::check_json(before, line_depth_max));
    if (follows_value && trimmed(text, " \t\r\n").find('\n') != std::string_view::npos)
        return error + "; if each line is an event, add --ndjson";
    std::string diagnosis = api::describe_fault(text, check);
    if (without_http_advice(diagnosis) == diagnosis) return diagnosis;
    if (follows_value || !store::is_utf8(text)) return without_http_advice(diagnosis);
    if (before.find_first_of("{[") == std::string_view::npos && !text.starts_with('\''))
        return error +
               "; to publish something other than JSON, add --type, as in --type text/plain";
    return error + "; JSON requires double quotes around names and strings; if your shell removes "
                   "them, put the JSON in a file and use: streamld publish STREAM < FILE";
}

} // namespace

void check_first_line(input_lines& input, bool is_envelope, bool has_idempotency_key) {
    if (!input.wait_for(1)) return;
    const auto check = store::check_json(input[0].text, line_depth_max);
    if (!check) return;
    if (check.is_object) check_object(input[0], is_envelope);
    if (trimmed(input[0].text, json_white_space).starts_with('['))
        check_array(input, is_envelope, has_idempotency_key);
}

std::string describe_invalid_line(std::string_view line) {
    const std::string_view value = trimmed(line, json_white_space);
    const auto check = store::check_json(value, line_depth_max);
    if (check) return {};
    const bool is_text = store::is_utf8(value) && value.find('\0') == std::string_view::npos;
    const std::string_view advice = is_text ? advice_for_format(value, check.at) : "";
    if (!advice.empty()) return std::string{advice};
    return without_http_advice(api::describe_fault(line, store::check_json(line, line_depth_max)));
}

std::string describe_invalid_payload(std::string_view payload, std::string_view type) {
    const bool is_json = type.empty() || store::is_json_type(type);
    if (payload.empty()) return "the payload is empty";
    if (type.starts_with("application/x-ndjson"))
        return "the payload is not valid NDJSON; to see why, use --ndjson instead of --type";
    if (!is_json && !type.starts_with("text/")) return {};
    if (!store::is_utf8(payload))
        return "the payload is not valid UTF-8; convert it, or publish the bytes with --type "
               "application/octet-stream";
    const auto check = store::check_json(payload, store::json_depth_max);
    if (!is_json || check) return {};
    return "the payload is not valid JSON: " + describe_json_error(payload, check);
}

} // namespace streamld::app
