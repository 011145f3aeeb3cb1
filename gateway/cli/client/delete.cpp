// streamld delete: deletes a stream, after it has said what goes with it.

#include "cli/client/answer.hpp"
#include "cli/client/command.hpp"
#include "cli/client/retention_preview.hpp"
#include "cli/common/target_options.hpp"

#include <boost/json/array.hpp>

#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view delete_help =
    "usage: streamld delete STREAM [options]\n"
    "\n"
    "Deletes a stream with its events, its consumers and its own retention rule. Without\n"
    "--yes, the command only shows what it would delete. It refuses to delete a stream if a\n"
    "consumer has not processed all events.\n"
    "\n"
    "If the stream is created again, its sequence numbers continue after the old ones.\n"
    "\n"
    "examples:\n"
    "  streamld delete job.17\n"
    "  streamld delete job.17 --yes\n"
    "\n"
    "options:\n"
    "  --yes             delete the stream\n"
    "  --even-unhandled  delete it even if a consumer has not processed all events\n";

/// Only a trim's dry run reports kept events and the consumers of patterns. Returns an empty object
/// if the gateway refuses it, so that the rest of the preview does not require the permission to
/// trim.
boost::json::object
preview_trim(http_client::connection& gateway, const std::string& stream, std::int64_t head) {
    http_client::request trim;
    trim.method = "DELETE";
    trim.path = stream_path(stream, "/events?dry-run=true&through=") + std::to_string(head);
    const http_client::response answer = gateway.send(trim);
    return answer.status == 200 ? object_of(answer, gateway.where()) : boost::json::object();
}

void tell_what_would_go(http_client::connection& gateway, const std::string& stream) {
    http_client::request about;
    about.path = stream_path(stream);
    const boost::json::object info = ask(gateway, about);
    const std::int64_t events = info.at("count").as_int64();
    const std::int64_t head = info.at("head").as_int64();
    about.path = stream_path(stream, "/consumers");
    const boost::json::object list = ask(gateway, about);

    std::cout << stream << " would be deleted, with " << counted(events, "event") << "\n";
    const boost::json::object trim = preview_trim(gateway, stream, head);
    if (trim.contains("removesKept"))
        std::cout << "events that compaction has kept would also be deleted\n";
    for (const boost::json::value& each : list.at("consumers").as_array())
        if (each.at("lag").as_int64() > 0) std::cout << lag_line(each.as_object());
    if (const auto* const lagging = trim.if_contains("consumers"))
        for (const boost::json::value& each : lagging->as_array())
            if (each.as_object().contains("match")) std::cout << lag_line(each.as_object());
    std::cout << "nothing was deleted; add --yes to delete the stream\n";
}

int run_delete(const invocation& call) {
    http_client::connection gateway(read_target(call));
    const std::string& stream = call.operands.front();
    if (!call.has("yes")) {
        tell_what_would_go(gateway, stream);
        return exit_done;
    }
    http_client::request deletion;
    deletion.method = "DELETE";
    deletion.path = stream_path(stream, call.has("even-unhandled") ? "" : "?guard=consumers");
    try {
        send_write(gateway, deletion);
    } catch (const refusal& error) {
        if (error.status() != 409) throw;
        throw refusal(
            409,
            "nothing was deleted, because a consumer has not processed all events; omit --yes to "
            "see which consumer, or add --even-unhandled to delete the stream anyway"
        );
    }
    std::cout << stream << " was deleted\n";
    return exit_done;
}

} // namespace

command delete_command() {
    return with_gateway({
        .name = "delete",
        .synopsis = "STREAM",
        .summary = "delete a stream",
        .help = std::string(delete_help),
        .flags = {"yes", "even-unhandled"},
        .operands_min = 1,
        .operands_max = 1,
        .missing_operand_error = missing_stream_error,
        .run = &run_delete,
    });
}

} // namespace streamld::app
