#include "cli/client/event_request.hpp"

#include "base/percent_encoding.hpp"
#include "http_client/json_body.hpp"
#include "store/capture/plan.hpp"
#include "store/open/open_store.hpp"

#include <boost/json/serialize.hpp>

#include <chrono>
#include <string>
#include <utility>

namespace streamld::app {

namespace {

constexpr const char* view_option_names[] = {"key", "key-prefix", "where", "conflate"};

// The gateway sends nothing while it searches for the last matching events.
constexpr std::chrono::minutes search_silence_max{10};

constexpr std::string_view event_options_help =
    "  --last N         start with the last N events\n"
    "  --since TIME     start at a time (2026-01-31T08:00, in UTC) or a duration ago (15m)\n"
    "  --consumer NAME  start after this consumer's saved offset; the offset is not changed\n"
    "  --latest         start with the newest event of each key; with --last N, only with the N\n"
    "                   keys that changed last and are not deleted\n"
    "  --limit N        stop after N events\n"
    "  --key KEY        print only events with this key; repeat it for several keys\n"
    "  --key-prefix P   print only events whose key starts with P\n"
    "  --where COND     print only payloads that match, such as /status=paid; can be repeated\n"
    "  --conflate TIME  print at most the newest event of each key per interval, such as 1s\n"
    "  --format FORMAT  text (sequence number, time, key and payload), json (one JSON object\n"
    "                   per event) or payload (only the payload) (default: text)\n"
    "  --json           the same as --format json\n";

/// The store can locate the last events only of one stream, or of one key in it.
bool needs_search(const invocation& call) {
    const bool has_several_keys = call.has("key") && call.values.at("key").size() > 1;
    return call.has("last") &&
           (call.has("match") || call.has("where") || call.has("key-prefix") || has_several_keys);
}

} // namespace

command with_event_options(command definition) {
    definition.synopsis = "STREAM";
    definition.help += event_options_help;
    definition.options.insert(
        definition.options.begin(),
        {"after", "last", "since", "consumer", "limit", "key-prefix", "conflate", "format"}
    );
    definition.lists.insert(definition.lists.begin(), {"key", "where"});
    definition.flags.insert(definition.flags.begin(), {"latest", "json"});
    definition.operands_min = definition.operands_max = 1;
    definition.missing_operand_error = missing_stream_error;
    return with_gateway(std::move(definition));
}

http_client::request
request_events(const invocation& call, bool is_first, query_parameters others) {
    for (const char* const option : view_option_names)
        if (call.has(option))
            for (const std::string& value : call.values.at(option))
                others.emplace_back(option, value);
    if (is_first)
        for (const char* const beginning : {"after", "last", "since", "consumer"})
            others.emplace_back(beginning, call.text(beginning));
    if (is_first && call.has("latest")) others.emplace_back("from", "latest");
    const bool is_pattern = call.has("match");
    if (is_pattern) others.emplace_back("match", call.operands.front());
    http_client::request asked;
    asked.path = is_pattern ? "/events" : stream_path(call.operands.front(), "/events");
    asked.path += query_of(others);
    if (is_first && needs_search(call)) asked.silence_max = search_silence_max;
    return asked;
}

std::string command_line_of(const invocation& call) {
    const auto word = [](const std::string& text) {
        return text.empty() ? " ''" : ' ' + store::shell_argument(text);
    };
    std::string line =
        "streamld " + std::string(call.definition.name) + word(call.operands.front());
    for (const auto& [name, values] : call.values) {
        // With --store, these two options belong to the private gateway, which ends with the
        // command.
        if (call.has("store") && (name == "url" || name == "token-file")) continue;
        if (values.empty()) line += " --" + name;
        for (const std::string& value : values)
            line +=
                " --" + name + word(name == "store" ? store::printable_store_url(value) : value);
    }
    return line;
}

std::optional<boost::json::object> gap_in(const http_client::response& answer) {
    constexpr int gap_status = 409;
    if (answer.status != gap_status) return std::nullopt;
    auto body = http_client::object_in(answer);
    return body && (*body)["@type"] == "GapSignal" ? body : std::nullopt;
}

std::int64_t fetch_saved_offset(http_client::connection& gateway, const invocation& call) {
    http_client::request status;
    status.path =
        stream_path(call.operands.front(), "/consumers/" + percent_encode(call.text("consumer")));
    return ask(gateway, status).at("offset").as_int64();
}

std::int64_t trimmed_through(const boost::json::object& bounds) {
    const auto* const oldest = bounds.if_contains("oldestAvailable");
    return oldest == nullptr ? bounds.at("head").as_int64() : oldest->as_int64() - 1;
}

std::string lost_events_message(std::int64_t after, std::int64_t through) {
    return "events " + std::to_string(after + 1) + " to " + std::to_string(through) +
           " were deleted before they could be read";
}

std::string abandoned_message(std::string_view stream) {
    return boost::json::serialize(boost::json::string_view(stream)) +
           " was abandoned by its publisher, so it may be incomplete";
}

std::string
cursor_ahead_message(const std::string& stream, std::int64_t cursor, std::int64_t head) {
    return stream + " has no event " + std::to_string(cursor) + " yet; its head is " +
           std::to_string(head);
}

} // namespace streamld::app
