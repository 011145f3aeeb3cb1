#include "cli/client/event_request.hpp"

#include "base/percent_encoding.hpp"
#include "cli/client/event_text.hpp"

#include <boost/program_options/value_semantic.hpp>

#include <string>
#include <utility>

namespace streamld::app {

namespace {

constexpr std::string_view choice_help =
    "  --last N         start with the last N events\n"
    "  --since TIME     start at a time (2026-01-31T08:00, in UTC) or a duration ago (15m)\n"
    "  --consumer NAME  start after this consumer's saved offset; the offset is not changed\n"
    "  --latest         start with the newest event of each key\n"
    "  --limit N        stop after N events\n"
    "  --key KEY        print only events with this key\n";

} // namespace

void add_event_options(boost::program_options::options_description& to) {
    for (const char* const option : {"after", "last", "since", "consumer", "limit", "key"})
        to.add_options()(option, boost::program_options::value<std::string>());
    to.add_options()("latest", boost::program_options::bool_switch());
    add_format_options(to);
}

daily_command event_command(
    std::string_view name,
    std::string_view summary,
    std::string_view help,
    int (*run)(const daily_words& words)
) {
    daily_command command;
    command.name = name;
    command.arguments = "STREAM";
    command.summary = summary;
    command.help.append(help).append(choice_help).append(format_help);
    command.words_min = command.words_max = 1;
    command.missing_word = "the stream name is missing; run streamld streams to list the streams";
    command.add_options = &add_event_options;
    command.run = run;
    return command;
}

http_client::request
request_events(const daily_words& words, bool is_first, query_parameters others) {
    others.emplace_back("key", words.text("key"));
    if (is_first)
        for (const char* const beginning : {"after", "last", "since", "consumer"})
            others.emplace_back(beginning, words.text(beginning));
    if (is_first && words.has("latest")) others.emplace_back("from", "latest");
    const bool is_pattern = words.options.count("match") > 0 && words.has("match");
    if (is_pattern) others.emplace_back("match", words.words.front());
    http_client::request asked;
    asked.path = is_pattern ? "/events" : stream_path(words.words.front(), "/events");
    asked.path += query_of(others);
    return asked;
}

std::int64_t fetch_saved_offset(http_client::connection& gateway, const daily_words& words) {
    http_client::request status;
    status.path =
        stream_path(words.words.front(), "/consumers/" + percent_encode(words.text("consumer")));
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

std::string
cursor_ahead_message(const std::string& stream, std::int64_t cursor, std::int64_t head) {
    return stream + " has no event " + std::to_string(cursor) + " yet; its newest event is " +
           std::to_string(head);
}

} // namespace streamld::app
