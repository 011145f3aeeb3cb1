// streamld streams

#include "base/utc_time.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/command.hpp"
#include "cli/client/output.hpp"
#include "cli/client/table.hpp"
#include "cli/common/target_options.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

namespace streamld::app {

namespace {

constexpr std::string_view streams_help =
    "usage: streamld streams [PREFIX] [options]\n"
    "\n"
    "Lists all streams, or the streams whose names start with PREFIX. OLDEST and HEAD are the\n"
    "sequence numbers of the oldest available event and the newest event. LAST EVENT is the\n"
    "time of the newest event, followed by \"closed\" if the stream is closed, by \"compacted\"\n"
    "if it also keeps the newest event of each key from before OLDEST, and by \"stale\" if it\n"
    "may differ from the table that it captures or the stream that it mirrors.\n"
    "\n"
    "examples:\n"
    "  streamld streams\n"
    "  streamld streams orders. --json\n"
    "\n"
    "options:\n"
    "  --json  print one JSON object per stream\n";

/// Empty if the member is absent.
std::string number_text(const boost::json::object& from, std::string_view member) {
    const boost::json::value* const found = from.if_contains(member);
    return found == nullptr ? std::string{} : std::to_string(found->as_int64());
}

/// When the last event came; behind it nothing can come where the stream has ended.
std::string last_event_text(const boost::json::object& stream) {
    const auto* const last = stream.if_contains("lastEventAt");
    std::string text = last == nullptr ? std::string{} : utc_time(last->as_int64());
    if (stream.contains("closed")) text += text.empty() ? "closed" : ", closed";
    if (stream.contains("reason")) text += " (abandoned)";
    if (stream.contains("compacted")) text += ", compacted";
    if (stream.contains("stale")) text += text.empty() ? "stale" : ", stale";
    return text;
}

std::vector<std::string> row_of(const boost::json::object& stream) {
    return {
        std::string{std::string_view{stream.at("stream").as_string()}},
        number_text(stream, "oldestAvailable"),
        number_text(stream, "head"),
        last_event_text(stream)};
}

int run_streams(const invocation& call) {
    http_client::connection gateway(read_target(call));
    const std::string prefix = call.operands.empty() ? "" : call.operands.front();
    warn_of_literal_star(prefix, "a prefix needs no *");
    output out;
    table_rows rows{{"STREAM", "OLDEST", "HEAD", "LAST EVENT"}};
    for_each_stream(gateway, prefix, [&](const boost::json::object& stream) {
        if (call.has("json"))
            out.write(boost::json::serialize(stream) + "\n");
        else
            rows.push_back(row_of(stream));
        return true;
    });
    if (!call.has("json")) out.write(in_columns(rows));
    out.flush();
    return exit_done;
}

} // namespace

command streams_command() {
    return with_gateway({
        .name = "streams",
        .synopsis = "[PREFIX]",
        .summary = "list streams",
        .help = std::string(streams_help),
        .flags = {"json"},
        .operands_max = 1,
        .only_reads = [](const invocation&) { return true; },
        .run = &run_streams,
    });
}

} // namespace streamld::app
