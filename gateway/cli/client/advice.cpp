#include "cli/client/advice.hpp"

#include "api/http/parameters.hpp"
#include "base/moment.hpp"
#include "store/event.hpp"

#include <algorithm>

namespace streamld::app {

namespace {

bool is_flag_set(const daily_words& words, const char* flag) {
    return words.options.count(flag) > 0 && words.has(flag);
}

std::string invalid_name_advice(const daily_words& words) {
    const std::string rule = "1 to 512 bytes of UTF-8 without control characters";
    if (const std::string key = words.text("key"); !key.empty() && !store::is_valid_key(key))
        return "--key must be " + rule;
    std::vector<std::string> names = words.words;
    if (!words.text("consumer").empty()) names.push_back(words.text("consumer"));
    const auto invalid = std::ranges::find_if_not(names, &store::is_valid_name);
    if (invalid == names.end()) return {};
    return "'" + invalid->substr(0, 64) + "' is not a valid name; use " + rule +
           ", but not . or ..";
}

/// For `read` and `tail`.
std::string start_advice(const daily_words& words) {
    std::vector<std::string> given;
    for (const char* const option : {"after", "last", "since", "consumer"})
        if (!words.text(option).empty()) given.emplace_back(option);
    if (is_flag_set(words, "latest")) given.emplace_back("latest");
    if (given.size() > 1) return std::string{single_start_advice};

    if (is_flag_set(words, "match")) {
        if (!words.text("key").empty()) given.emplace_back("key");
        if (given.empty()) return {};
        if (given.back() != "after") return "--" + given.back() + " cannot be used with --match";
        return "with --match, --after must be 0 or a position that streamld tail printed, not '" +
               words.text("after") + "'";
    }
    for (const char* const option : {"after", "last"})
        if (const std::string text = words.text(option); !text.empty() && !api::parse_offset(text))
            return whole_number_advice(option, text);
    if (const std::string since = words.text("since"); !since.empty() && !parse_moment(since, 0))
        return "--since must be a time such as 2026-01-31T08:00:00Z or a duration such as 15m, "
               "not '" +
               since + "'";
    if (words.text("limit") == "0") return "--limit must be at least 1";
    return {};
}

/// For `publish`. The command creates a valid idempotency key unless the user gives one.
std::string publish_parameter_advice(const daily_words& words) {
    const std::string key = words.text("idempotency-key");
    // The command appends a line or argument number to the key.
    constexpr std::size_t key_bytes_max = 490;
    const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
    if (key.size() > key_bytes_max || !std::ranges::all_of(key, is_visible))
        return "--idempotency-key must be at most 490 visible ASCII characters, without spaces";
    return {};
}

std::string argument_advice(const refusal& error, const daily_words& words) {
    const std::string& slug = error.slug();
    if (slug == "invalid-name") return invalid_name_advice(words);
    if (slug == "invalid-parameter" || slug == "invalid-cursor")
        return words.options.count("latest") > 0 ? start_advice(words)
                                                 : publish_parameter_advice(words);
    if (slug == "unknown-stream" && !words.words.empty())
        return "the stream '" + words.words.front() +
               "' does not exist; run streamld streams to list the streams";
    if (slug == "unsupported-media-type" && !words.text("type").empty())
        return "the gateway does not accept this payload as --type '" + words.text("type") +
               "'; use a type such as application/json, text/plain (UTF-8 only) or "
               "application/octet-stream";
    return {};
}

} // namespace

std::string explain_with_arguments(const refusal& error, const daily_words& words) {
    const std::string advice = argument_advice(error, words);
    return advice.empty() ? error.what() : advice;
}

} // namespace streamld::app
