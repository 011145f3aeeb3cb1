#include "cli/client/advice.hpp"

#include "api/http/parameters.hpp"
#include "base/moment.hpp"
#include "hub/pattern/journal_position.hpp"
#include "hub/pattern/pattern_start.hpp"
#include "store/event.hpp"

#include <algorithm>

namespace streamld::app {

namespace {

std::string invalid_name_advice(const invocation& call) {
    const std::string rule = "1 to 512 bytes of UTF-8 without control characters";
    if (const std::string key = call.text("key"); !key.empty() && !store::is_valid_key(key))
        return "--key must be " + rule;
    std::vector<std::string> names = call.operands;
    if (!call.text("consumer").empty()) names.push_back(call.text("consumer"));
    const auto invalid = std::ranges::find_if_not(names, &store::is_valid_name);
    if (invalid == names.end()) return {};
    return "'" + invalid->substr(0, 64) + "' is not a valid name; use " + rule +
           ", but not . or ..";
}

/// For `read` and `tail`.
std::string start_advice(const invocation& call) {
    std::vector<std::string> given;
    for (const char* const option : {"after", "last", "since", "consumer"})
        if (!call.text(option).empty()) given.emplace_back(option);
    if (call.has("latest") && call.text("last").empty()) given.emplace_back("latest");
    if (given.size() > 1) return std::string{single_start_advice};
    if (call.has("match") && call.has("latest") && call.has("last"))
        return "--latest with --last applies only to a single stream, not with --match";

    if (call.has("match") && !call.text("after").empty()) {
        if (parse_position(call.text("after"))) return {};
        return "with --match, --after must be 0 or a position that streamld tail printed, not '" +
               call.text("after") + "'";
    }
    for (const char* const option : {"after", "last"})
        if (const std::string text = call.text(option); !text.empty() && !api::parse_offset(text))
            return whole_number_advice(option, text);
    for (const char* const option : {"since", "until"})
        if (const std::string time = call.text(option); !time.empty() && !parse_moment(time, 0))
            return std::string("--")
                .append(option)
                .append(" must be a time such as 2026-01-31T08:00:00Z or a duration such as 15m")
                .append(", not '" + time + "'");
    if (call.has("match") && api::parse_offset(call.text("last")) > pattern_last_max)
        return "with --match, --last can be at most " + std::to_string(pattern_last_max);
    if (call.text("limit") == "0") return "--limit must be at least 1";
    return {};
}

/// For `publish`. The command creates a valid idempotency key unless the user gives one.
std::string publish_parameter_advice(const invocation& call) {
    const std::string key = call.text("idempotency-key");
    // The command appends a line or argument number to the key.
    constexpr std::size_t key_bytes_max = 490;
    const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
    if (key.size() > key_bytes_max || !std::ranges::all_of(key, is_visible))
        return "--idempotency-key must be at most 490 visible ASCII characters, without spaces";
    return {};
}

std::string argument_advice(const refusal& error, const invocation& call) {
    const std::string& slug = error.slug();
    if (slug == "invalid-name") return invalid_name_advice(call);
    if (slug == "invalid-parameter" || slug == "invalid-cursor")
        return std::ranges::count(call.definition.flags, "latest") > 0
                   ? start_advice(call)
                   : publish_parameter_advice(call);
    // The name may be right if a mirror or capture is stale, and the gateway's text says so.
    const bool is_stale = std::string_view(error.what()).find("is stale") != std::string_view::npos;
    if (slug == "unknown-stream" && !is_stale && !call.operands.empty())
        return "the stream '" + call.operands.front() +
               "' does not exist; run streamld streams to list the streams";
    if (slug == "unsupported-media-type" && !call.text("type").empty())
        return "the gateway does not accept this payload as --type '" + call.text("type") +
               "'; use a type such as application/json, text/plain (UTF-8 only) or "
               "application/octet-stream";
    return {};
}

} // namespace

std::string explain_with_arguments(const refusal& error, const invocation& call) {
    const std::string advice = argument_advice(error, call);
    return advice.empty() ? error.what() : advice;
}

} // namespace streamld::app
