// streamld publish: the words and the input of it; publisher sends them.

#include "base/ascii.hpp"
#include "base/units.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/command.hpp"
#include "cli/client/input_diagnosis.hpp"
#include "cli/client/input_lines.hpp"
#include "cli/client/publish_lines.hpp"
#include "cli/client/publisher.hpp"
#include "cli/common/target_options.hpp"
#include "store/event.hpp"

#include <chrono>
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
    "  make 2>&1 | streamld publish build-7 --lines --close\n"
    "  echo hello | streamld publish notes --type text/plain\n"
    "  streamld publish job-7 '{\"done\":true}' --close\n"
    "\n"
    "options:\n"
    "  --ndjson               publish each line of standard input as an event, as it arrives\n"
    "  --lines                publish each line of text as a JSON string, as it arrives\n"
    "  --sse                  publish each server-sent event of standard input, as it arrives;\n"
    "                         its name becomes the key\n"
    "  --envelope             publish the output of `streamld read --json` from standard\n"
    "                         input; keeps keys, content types and tombstones\n"
    "  --batch N              maximum events per request with the four options above\n"
    "                         (default: 1000)\n"
    "  --key KEY              set the key of the events; readers can filter by key\n"
    "  --ttl DURATION         delete the key after this time, such as 30s, unless it is\n"
    "                         published again\n"
    "  --on-expiry JSON       with --ttl, publish this payload instead of deleting the key\n"
    "  --snapshot             mark the event as a snapshot, which summarizes earlier events\n"
    "  --type TYPE            content type of the payload (default: application/json)\n"
    "  --if-match N           publish only if the stream's head (its newest sequence number)\n"
    "                         is N; use 0 for a stream that has never had an event\n"
    "  --idempotency-key KEY  store no duplicates if the command is run again with this KEY\n"
    "  --close                close the stream permanently after these events; to close it\n"
    "                         without an event, use `streamld close`; with --lines or --sse,\n"
    "                         the gateway closes it as abandoned if the command fails\n"
    "  --json                 print the gateway's responses as JSON\n";

std::optional<std::int64_t> read_ttl_option(const invocation& call) {
    const std::string text = call.text("ttl");
    if (text.empty()) return std::nullopt;
    // A number without a unit means seconds, as in the HTTP API.
    const bool has_unit = text.find_first_not_of("0123456789") != std::string::npos;
    const auto ttl = parse_duration(has_unit ? text : text + "s");
    if (!ttl || ttl->count() <= 0 || ttl->count() % 1000 != 0 || *ttl > std::chrono::days(365))
        throw usage_error("--ttl " + duration_error(text, "from 1s to 365d in whole seconds"));
    if (call.text("key").empty() && !call.has("envelope") && !call.has("sse"))
        throw usage_error("--ttl requires --key, the key that expires");
    return ttl->count() / 1000;
}

publish_wish read_wish(const invocation& call) {
    publish_wish wish;
    wish.stream = call.operands.front();
    wish.key = call.text("key");
    wish.content_type = call.text("type");
    wish.idempotency_key = call.text("idempotency-key");
    wish.expected_head = call.number("if-match");
    wish.ttl_seconds = read_ttl_option(call);
    wish.on_expiry = call.text("on-expiry");
    if (!wish.on_expiry.empty() && !wish.ttl_seconds)
        throw usage_error("--on-expiry requires --ttl, the time after which it is published");
    wish.is_snapshot = call.has("snapshot");
    wish.closes = call.has("close");
    return wish;
}

/// Prints the sequence number at once: if a later event is rejected, this one is still stored.
void publish_and_print(
    publisher& to,
    const invocation& call,
    const std::string& payload,
    std::string_view part,
    bool is_last
) {
    try {
        const published_range stored = to.publish_event(payload, part, is_last);
        std::cout << (call.has("json") ? stored.json : std::to_string(stored.first)) << std::endl;
    } catch (const refusal& error) {
        if (error.slug() != "invalid-payload") throw;
        const std::string cause = describe_invalid_payload(payload, call.text("type"));
        throw std::runtime_error(cause.empty() ? error.what() : cause);
    }
}

int publish_words(const invocation& call) {
    publisher to(read_target(call), read_wish(call));
    const std::size_t count = call.operands.size() - 1;
    for (std::size_t i = 1; i <= count; ++i)
        publish_and_print(
            to, call, call.operands[i], count > 1 ? std::to_string(i) : "", i == count
        );
    return exit_done;
}

int close_stream(const invocation& call) {
    const published_range end = publisher(read_target(call), read_wish(call)).close("");
    if (call.has("json")) std::cout << end.json << std::endl;
    return exit_done;
}

int publish_document(const invocation& call) {
    const bool has_input = ::isatty(STDIN_FILENO) != 1;
    if (!has_input && !call.has("close"))
        throw usage_error(
            "there is nothing to publish; give JSON after the stream name or on standard input"
        );
    std::string document = has_input ? read_whole_input() : std::string{};
    const publish_wish wish = read_wish(call);
    // The line break behind an `echo` is no part of a JSON value.
    if (wish.content_type.empty() || store::is_json_type(wish.content_type))
        document = trimmed(document, " \t\r\n");
    if (document.empty() && wish.closes) return close_stream(call);
    if (document.empty()) throw usage_error("standard input is empty; it must contain the payload");
    publisher to(read_target(call), wish);
    publish_and_print(to, call, document, "", true);
    return exit_done;
}

int run_publish(const invocation& call) {
    const bool has_lines = call.has("ndjson") || call.has("envelope");
    if (call.has("lines") || call.has("sse")) {
        if (has_lines || (call.has("lines") && call.has("sse")) || !call.text("type").empty())
            throw usage_error("use only one of --lines, --sse, --ndjson, --envelope and --type");
        if (call.operands.size() > 1)
            throw usage_error(
                "--lines and --sse read standard input; remove the arguments after the stream name"
            );
        publish_input_lines(call, read_wish(call));
        return exit_done;
    }
    if (!has_lines) return call.operands.size() > 1 ? publish_words(call) : publish_document(call);
    if (call.operands.size() > 1)
        throw usage_error("--ndjson and --envelope read standard input; remove the arguments after "
                          "the stream name");
    if (!call.text("type").empty())
        throw usage_error(
            "--type cannot be used with --ndjson or --envelope, because each line must be JSON"
        );
    publish_input_lines(call, read_wish(call));
    return exit_done;
}

} // namespace

command publish_command() {
    return with_gateway({
        .name = "publish",
        .synopsis = "STREAM [JSON...]",
        .summary = "publish events from arguments or standard input",
        .help = std::string(publish_help),
        .options = {"batch", "key", "ttl", "on-expiry", "type", "if-match", "idempotency-key"},
        .flags = {"ndjson", "lines", "sse", "envelope", "snapshot", "close", "json"},
        .operands_min = 1,
        .operands_max = std::numeric_limits<std::size_t>::max(),
        .missing_operand_error = "the stream name is missing; use: streamld publish STREAM JSON",
        .run = &run_publish,
    });
}

} // namespace streamld::app
