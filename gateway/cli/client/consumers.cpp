// streamld consumers: how far the consumers of a stream are, and two ways to change that.

#include "base/percent_encoding.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/command.hpp"
#include "cli/client/output.hpp"
#include "cli/client/pattern_consumers.hpp"
#include "cli/client/table.hpp"
#include "cli/common/target_options.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

namespace streamld::app {

namespace {

constexpr std::string_view consumers_help =
    "usage: streamld consumers STREAM [CONSUMER] [options]\n"
    "\n"
    "Lists the consumers of a stream, or shows, resets or deletes one consumer. OFFSET is the\n"
    "sequence number of the last event that the consumer processed. LAG is the number of later\n"
    "events. LOST is how many of those events were already trimmed.\n"
    "\n"
    "Stop the worker before you reset its consumer. Otherwise it overwrites the new offset.\n"
    "\n"
    "examples:\n"
    "  streamld consumers orders\n"
    "  streamld consumers orders billing --reset 0\n"
    "  streamld consumers orders billing --delete\n"
    "  streamld consumers --match 'orders.*'\n"
    "\n"
    "options:\n"
    "  --match    treat STREAM as a pattern. Its consumers have a position instead of an offset,\n"
    "             so --reset takes 0 or a position\n"
    "  --reset N  set the offset, so that the consumer resumes after event N; use 0 to start\n"
    "             from the beginning\n"
    "  --delete   delete the consumer, so that it no longer prevents the deletion of events\n"
    "  --json     print one JSON object per consumer\n";

void print_consumers(const boost::json::array& consumers, bool is_json) {
    output out;
    table_rows rows{{"CONSUMER", "OFFSET", "LAG", "LOST"}};
    for (const boost::json::value& each : consumers) {
        if (is_json) out.write(boost::json::serialize(each) + "\n");
        rows.push_back({
            std::string{std::string_view{each.as_object().at("consumer").as_string()}},
            std::to_string(each.as_object().at("offset").as_int64()),
            std::to_string(each.as_object().at("lag").as_int64()),
            std::to_string(each.as_object().at("lost").as_int64()),
        });
    }
    if (!is_json) out.write(in_columns(rows));
    out.flush();
}

void list(http_client::connection& gateway, const invocation& call) {
    http_client::request all;
    all.path = stream_path(call.operands.front(), "/consumers");
    print_consumers(ask(gateway, all).at("consumers").as_array(), call.has("json"));
}

/// One consumer's resource.
class saved_place {
public:
    saved_place(
        http_client::connection& gateway, const std::string& stream, const std::string& consumer
    )
        : gateway_(gateway), consumer_(consumer),
          path_(stream_path(stream, "/consumers/" + percent_encode(consumer))) {}

    [[nodiscard]] boost::json::object read() { return ask(gateway_, request("GET")); }

    void forget() { send_write(gateway_, request("DELETE")); }

    void reset(std::int64_t offset) {
        const boost::json::object now = read();
        if (offset > now.at("head").as_int64())
            throw std::runtime_error(
                "the stream's head is " + std::to_string(now.at("head").as_int64()) +
                "; --reset cannot be greater than that"
            );
        http_client::request save = request("PUT");
        // A move forwards needs no admin permission.
        if (offset < now.at("offset").as_int64()) save.path += "?rewind=true";
        save.headers = {"Content-Type: application/json"};
        save.body = "{\"offset\":" + std::to_string(offset) + "}";
        const std::int64_t saved = send_write(gateway_, save, {"advanced"}).at("offset").as_int64();
        if (saved != offset)
            throw std::runtime_error(
                "consumer " + consumer_ + " is running and has just saved offset " +
                std::to_string(saved) + "; stop it and try again"
            );
    }

private:
    [[nodiscard]] http_client::request request(const char* method) const {
        http_client::request one;
        one.method = method;
        one.path = path_;
        return one;
    }

    http_client::connection& gateway_;
    std::string consumer_;
    std::string path_;
};

int run_consumers(const invocation& call) {
    const bool is_change = call.has("reset") || call.has("delete");
    if (call.has("reset") && call.has("delete"))
        throw usage_error("use either --reset or --delete, not both");
    if (is_change && call.operands.size() < 2)
        throw usage_error("the consumer name is missing; give it after the stream name");
    if (call.operands.size() > 1)
        warn_of_literal_star(call.operands[1], "to list all consumers, omit the name");
    if (call.has("match")) {
        run_pattern_consumers(call);
        return exit_done;
    }
    const auto offset = call.number("reset");
    http_client::connection gateway(read_target(call));
    if (call.operands.size() < 2) {
        list(gateway, call);
        return exit_done;
    }
    saved_place place(gateway, call.operands[0], call.operands[1]);
    if (call.has("delete")) {
        place.forget();
        return exit_done;
    }
    if (offset) place.reset(*offset);
    print_consumers({place.read()}, call.has("json"));
    return exit_done;
}

} // namespace

command consumers_command() {
    return with_gateway({
        .name = "consumers",
        .synopsis = "STREAM",
        .summary = "list, reset or delete consumers",
        .help = std::string(consumers_help),
        .options = {"reset"},
        .flags = {"match", "delete", "json"},
        .operands_min = 1,
        .operands_max = 2,
        .missing_operand_error = missing_stream_error,
        .only_reads = [](const invocation& call
                      ) { return !call.has("reset") && !call.has("delete"); },
        .run = &run_consumers,
    });
}

} // namespace streamld::app
