// streamld publish: the words and the input of it; publisher sends them.

#include "base/ascii.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/command.hpp"
#include "cli/client/input_diagnosis.hpp"
#include "cli/client/input_lines.hpp"
#include "cli/client/publish_lines.hpp"
#include "cli/client/publisher.hpp"
#include "store/event.hpp"

#include <boost/program_options/value_semantic.hpp>

#include <iostream>
#include <limits>
#include <unistd.h>

namespace streamld::app {

namespace {

constexpr std::string_view publish_help =
    "usage: streamld publish STREAM [JSON...] [options]\n"
    "\n"
    "Publishes each JSON argument as an event and prints its sequence number. Without a JSON\n"
    "argument, it publishes standard input. The stream is created if it does not exist. If the\n"
    "connection breaks, the command retries without storing duplicates.\n"
    "\n"
    "examples:\n"
    "  echo '{\"a\":1}' | streamld publish orders\n"
    "  streamld publish orders '{\"id\":7}' '{\"id\":8}' --key eu\n"
    "  seq 5000 | streamld publish numbers --ndjson\n"
    "  echo hello | streamld publish notes --type text/plain\n"
    "  streamld publish job-7 '{\"done\":true}' --close\n"
    "\n"
    "options:\n"
    "  --ndjson               publish each line of standard input as an event, as it arrives\n"
    "  --envelope             publish the output of `streamld read --json` from standard\n"
    "                         input; keeps keys, content types and tombstones\n"
    "  --batch N              maximum events per request with --ndjson or --envelope\n"
    "                         (default: 1000)\n"
    "  --key KEY              set the key of the events; readers can filter by key\n"
    "  --snapshot             mark the event as a snapshot, which summarizes earlier events\n"
    "  --type TYPE            content type of the payload (default: application/json)\n"
    "  --if-match N           publish only if the newest event has sequence number N; use 0\n"
    "                         for a stream that has never had an event\n"
    "  --idempotency-key KEY  store no duplicates if the command is run again with this KEY\n"
    "  --close                close the stream permanently after these events; to close it\n"
    "                         without an event, use `streamld close`\n"
    "  --json                 print the gateway's responses as JSON\n";

publish_wish read_wish(const daily_words& words) {
    publish_wish wish;
    wish.stream = words.words.front();
    wish.key = words.text("key");
    wish.content_type = words.text("type");
    wish.idempotency_key = words.text("idempotency-key");
    wish.expected_head = words.number("if-match");
    wish.is_snapshot = words.has("snapshot");
    wish.closes = words.has("close");
    return wish;
}

/// Prints the sequence number at once: if a later event is rejected, this one is still stored.
void publish_and_print(
    publisher& to,
    const daily_words& words,
    const std::string& payload,
    std::string_view part,
    bool is_last
) {
    try {
        const published_range stored = to.publish_event(payload, part, is_last);
        std::cout << (words.has("json") ? stored.json : std::to_string(stored.first)) << std::endl;
    } catch (const refusal& error) {
        if (error.slug() != "invalid-payload") throw;
        const std::string cause = describe_invalid_payload(payload, words.text("type"));
        throw std::runtime_error(cause.empty() ? error.what() : cause);
    }
}

int publish_words(const daily_words& words) {
    publisher to(words.gateway(), read_wish(words));
    const std::size_t count = words.words.size() - 1;
    for (std::size_t i = 1; i <= count; ++i)
        publish_and_print(
            to, words, words.words[i], count > 1 ? std::to_string(i) : "", i == count
        );
    return exit_done;
}

int close_stream(const daily_words& words) {
    const published_range end = publisher(words.gateway(), read_wish(words)).close("");
    if (words.has("json")) std::cout << end.json << std::endl;
    return exit_done;
}

int publish_document(const daily_words& words) {
    const bool has_input = ::isatty(STDIN_FILENO) != 1;
    if (!has_input && !words.has("close"))
        throw wrong_call(
            "there is nothing to publish; give JSON after the stream name or on standard input"
        );
    std::string document = has_input ? read_whole_input() : std::string{};
    const publish_wish wish = read_wish(words);
    // The line break behind an `echo` is no part of a JSON value.
    if (wish.content_type.empty() || store::is_json_type(wish.content_type))
        document = trimmed(document, " \t\r\n");
    if (document.empty() && wish.closes) return close_stream(words);
    if (document.empty()) throw wrong_call("standard input is empty; it must contain the payload");
    publisher to(words.gateway(), wish);
    publish_and_print(to, words, document, "", true);
    return exit_done;
}

int run_publish(const daily_words& words) {
    const bool has_lines = words.has("ndjson") || words.has("envelope");
    if (!has_lines) return words.words.size() > 1 ? publish_words(words) : publish_document(words);
    if (words.words.size() > 1)
        throw wrong_call("--ndjson and --envelope read standard input; remove the arguments after "
                         "the stream name");
    if (!words.text("type").empty())
        throw wrong_call(
            "--type cannot be used with --ndjson or --envelope, because each line must be JSON"
        );
    publish_input_lines(words, read_wish(words));
    return exit_done;
}

} // namespace

daily_command publish_command() {
    daily_command command;
    command.name = "publish";
    command.arguments = "STREAM [JSON...]";
    command.summary = "publish events from arguments or standard input";
    command.help = publish_help;
    command.words_min = 1;
    command.words_max = std::numeric_limits<std::size_t>::max();
    command.missing_word = "the stream name is missing; use: streamld publish STREAM JSON";
    command.add_options = [](boost::program_options::options_description& to) {
        for (const char* const flag : {"ndjson", "envelope", "snapshot", "close", "json"})
            to.add_options()(flag, boost::program_options::bool_switch());
        for (const char* const name : {"batch", "key", "type", "if-match", "idempotency-key"})
            to.add_options()(name, boost::program_options::value<std::string>());
    };
    command.run = &run_publish;
    return command;
}

} // namespace streamld::app
