// streamld publish: the words and the input of it; publisher sends them.

#include "app/daily/answer.hpp"
#include "app/daily/command.hpp"
#include "app/daily/input_lines.hpp"
#include "app/daily/publish_lines.hpp"
#include "app/daily/publisher.hpp"
#include "base/ascii.hpp"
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
    "Publishes each JSON, or else what stands on standard input, and prints the numbers that the\n"
    "events got. The stream begins with its first event. If the connection breaks, it tries "
    "again,\n"
    "and nothing is stored twice.\n"
    "\n"
    "examples:\n"
    "  echo '{\"a\":1}' | streamld publish orders\n"
    "  streamld publish orders '{\"id\":7}' '{\"id\":8}' --key eu\n"
    "  seq 5000 | streamld publish numbers --ndjson\n"
    "  echo hello | streamld publish notes --type text/plain\n"
    "  streamld publish job-7 '{\"done\":true}' --close\n"
    "\n"
    "  --ndjson               the input has one event per line; lines are stored as they arrive\n"
    "  --envelope             the same, as `streamld read --json` prints events; keys,\n"
    "                         content types and deletions are kept\n"
    "  --batch N              with these, events in one request (default: 1000)\n"
    "  --key KEY              readers can ask for the events with this key\n"
    "  --snapshot             the event stands for all before it\n"
    "  --type TYPE            content type, if it is not JSON\n"
    "  --if-match N           only if the newest event is still N (0: there is none)\n"
    "  --idempotency-key KEY  a command that is repeated with it stores nothing twice\n"
    "  --close                the stream ends behind these events, for good; `streamld close` "
    "ends\n"
    "                         one without an event\n"
    "  --json                 print the gateway's answers\n";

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

int publish_words(const daily_words& words) {
    publisher to(words.gateway(), read_wish(words));
    const std::size_t count = words.words.size() - 1;
    for (std::size_t i = 1; i <= count; ++i) {
        const published_range stored =
            to.publish_event(words.words[i], count > 1 ? std::to_string(i) : "", i == count);
        // At once and one by one: if a later one is refused, these are stored.
        std::cout << (words.has("json") ? stored.json : std::to_string(stored.first)) << std::endl;
    }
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
        throw wrong_call("say what to publish: the JSON behind the stream, or standard input");
    std::string document = has_input ? read_whole_input() : std::string{};
    const publish_wish wish = read_wish(words);
    // The line break behind an `echo` is no part of a JSON value.
    if (wish.content_type.empty() || store::is_json_type(wish.content_type))
        document = trimmed(document, " \t\r\n");
    if (document.empty() && wish.closes) return close_stream(words);
    if (document.empty()) throw wrong_call("standard input is empty; it has to hold the event");
    const bool has_lines = document.find('\n') != std::string::npos;
    publisher to(words.gateway(), wish);
    try {
        const published_range stored = to.publish_event(std::move(document), "");
        std::cout << (words.has("json") ? stored.json : std::to_string(stored.first)) << std::endl;
    } catch (const refusal& fault) {
        if (fault.status() != 400 || !has_lines) throw;
        throw refusal(400, fault.what() + std::string{"; if each line is an event, add --ndjson"});
    }
    return exit_done;
}

int run_publish(const daily_words& words) {
    const bool has_lines = words.has("ndjson") || words.has("envelope");
    if (!has_lines) return words.words.size() > 1 ? publish_words(words) : publish_document(words);
    if (words.words.size() > 1)
        throw wrong_call("--ndjson reads standard input; leave out what stands behind the stream");
    if (!words.text("type").empty())
        throw wrong_call("--type is for single events; lines are JSON");
    publish_input_lines(words, read_wish(words));
    return exit_done;
}

} // namespace

daily_command publish_command() {
    daily_command command;
    command.name = "publish";
    command.arguments = "STREAM [JSON...]";
    command.summary = "publish events from the call or standard input";
    command.help = publish_help;
    command.words_min = 1;
    command.words_max = std::numeric_limits<std::size_t>::max();
    command.missing_word = "say which stream: streamld publish STREAM JSON";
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
