// streamld trim: deletes old events, after it has said which.

#include "api/http/parameters.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/command.hpp"
#include "cli/client/retention_preview.hpp"
#include "cli/common/target_options.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view trim_help =
    "usage: streamld trim STREAM BEFORE [options]\n"
    "       streamld trim STREAM --keep N [options]\n"
    "\n"
    "Deletes the events whose sequence numbers are lower than BEFORE. The remaining events\n"
    "keep their sequence numbers. Without --yes, the command only shows what it would delete.\n"
    "It refuses to delete events that a consumer has not processed.\n"
    "\n"
    "examples:\n"
    "  streamld trim orders 1000\n"
    "  streamld trim orders 1000 --yes\n"
    "  streamld trim orders --keep 100000 --yes\n"
    "\n"
    "options:\n"
    "  --keep N          delete all events except the newest N\n"
    "  --keep-latest     keep the newest event of each key for from=latest readers\n"
    "  --yes             delete the events\n"
    "  --even-unhandled  delete them even if a consumer has not processed them\n"
    "  --json            print the gateway's response as JSON\n";

struct trim_bounds {
    std::optional<std::int64_t> before;
    std::optional<std::int64_t> keep;

    /// Never one that the gateway did not have when it was asked: nothing goes that is published
    /// meanwhile.
    [[nodiscard]] std::int64_t last_to_delete(std::int64_t head) const {
        if (keep) return std::max<std::int64_t>(0, head - *keep);
        if (*before > head + 1)
            throw std::runtime_error(
                "the stream's head is " + std::to_string(head) +
                "; to delete all events, set BEFORE to " + std::to_string(head + 1)
            );
        return *before - 1;
    }
};

trim_bounds read_trim_bounds(const invocation& call) {
    trim_bounds bounds;
    bounds.keep = call.number("keep");
    const bool has_before = call.operands.size() > 1;
    if (has_before == bounds.keep.has_value())
        throw usage_error(
            "give either BEFORE (the sequence number of the first event to keep) or --keep N"
        );
    if (!has_before) return bounds;
    bounds.before = api::parse_offset(call.operands[1]);
    if (!bounds.before || *bounds.before == 0)
        throw usage_error(
            "'" + call.operands[1] + "' is not a sequence number; BEFORE must be at least 1"
        );
    return bounds;
}

void print_trim(const boost::json::object& answer, bool is_done, bool keeps_latest) {
    const std::int64_t removed = answer.at("removed").as_int64();
    const auto* const oldest = answer.if_contains("oldestAvailable");
    std::cout << counted(removed, "event") << (is_done ? " deleted; " : " would be deleted; ");
    if (oldest == nullptr)
        std::cout << (is_done ? "no events remain\n" : "no events would remain\n");
    else
        std::cout << "events " << oldest->as_int64() << " to " << answer.at("head").as_int64()
                  << (is_done ? " remain\n" : " would remain\n");
    if (keeps_latest)
        std::cout << "the newest event of each key " << (is_done ? "is" : "would be") << " kept\n";
    if (is_done) return;
    const bool removes_kept = answer.contains("removesKept");
    if (removes_kept)
        std::cout << "events that compaction has kept would also be deleted; add --keep-latest to "
                     "keep them\n";
    for (const boost::json::value& each : answer.at("consumers").as_array())
        std::cout << lag_line(each.as_object());
    if (removed > 0 || removes_kept)
        std::cout << "nothing was deleted; add --yes to delete the events\n";
}

int run_trim(const invocation& call) {
    const trim_bounds bounds = read_trim_bounds(call);
    http_client::connection gateway(read_target(call));
    const std::string& stream = call.operands.front();
    http_client::request about;
    about.path = stream_path(stream);
    const std::int64_t head = ask(gateway, about).at("head").as_int64();
    const bool is_done = call.has("yes");
    const bool is_guarded = is_done && !call.has("even-unhandled");

    http_client::request trim;
    trim.method = "DELETE";
    trim.path = stream_path(stream, "/events") +
                query_of({
                    {"through", std::to_string(bounds.last_to_delete(head))},
                    {"dry-run", is_done ? "" : "true"},
                    {"guard", is_guarded ? "consumers" : ""},
                    {"keep-latest", call.has("keep-latest") ? "true" : ""},
                });
    boost::json::object trimmed;
    try {
        trimmed = send_write(gateway, trim, {"removed"});
    } catch (const refusal& error) {
        if (error.status() != 409) throw;
        throw refusal(
            409,
            "nothing was deleted, because a consumer has not processed all of these events; omit "
            "--yes to see which consumer, or add --even-unhandled to delete them anyway"
        );
    }
    if (call.has("json"))
        std::cout << boost::json::serialize(trimmed) << "\n";
    else
        print_trim(trimmed, is_done, call.has("keep-latest"));
    return exit_done;
}

} // namespace

command trim_command() {
    return with_gateway({
        .name = "trim",
        .synopsis = "STREAM BEFORE",
        .summary = "delete the oldest events of a stream",
        .help = std::string(trim_help),
        .options = {"keep"},
        .flags = {"keep-latest", "yes", "even-unhandled", "json"},
        .operands_min = 1,
        .operands_max = 2,
        .missing_operand_error = missing_stream_error,
        .run = &run_trim,
    });
}

} // namespace streamld::app
