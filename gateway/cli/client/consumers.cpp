// streamld consumers: how far the consumers of a stream are, and two ways to change that.

#include "base/percent_encoding.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/command.hpp"
#include "cli/client/output.hpp"
#include "cli/client/table.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <boost/program_options/value_semantic.hpp>

namespace streamld::app {

namespace {

constexpr std::string_view consumers_help =
    "usage: streamld consumers STREAM [CONSUMER] [options]\n"
    "\n"
    "Lists the consumers of a stream, or shows, resets or deletes one consumer. HANDLED is the\n"
    "consumer's saved offset: the sequence number of the last event that it processed. BEHIND\n"
    "is the number of later events. LOST is how many of those events were already deleted.\n"
    "\n"
    "Stop the worker before you reset its consumer. Otherwise it overwrites the new offset.\n"
    "\n"
    "examples:\n"
    "  streamld consumers orders\n"
    "  streamld consumers orders billing --reset 0\n"
    "  streamld consumers orders billing --delete\n"
    "\n"
    "options:\n"
    "  --reset N  set the offset, so that the consumer resumes after event N; use 0 to start\n"
    "             from the beginning\n"
    "  --delete   delete the consumer, so that it no longer prevents the deletion of events\n"
    "  --json     print one JSON object per consumer\n";

void print_consumers(const boost::json::array& consumers, bool is_json) {
    output out;
    table_rows rows{{"CONSUMER", "HANDLED", "BEHIND", "LOST"}};
    for (const boost::json::value& each : consumers) {
        if (is_json) out.write(boost::json::serialize(each) + "\n");
        const auto* const lost = each.as_object().if_contains("lost"); // Older gateways omit it.
        rows.push_back({
            std::string{std::string_view{each.as_object().at("consumer").as_string()}},
            std::to_string(each.as_object().at("offset").as_int64()),
            std::to_string(each.as_object().at("lag").as_int64()),
            lost == nullptr ? "-" : std::to_string(lost->as_int64()),
        });
    }
    if (!is_json) out.write(in_columns(rows));
    out.flush();
}

void list(http_client::connection& gateway, const daily_words& words) {
    http_client::request all;
    all.path = stream_path(words.words.front(), "/consumers");
    print_consumers(ask(gateway, all).at("consumers").as_array(), words.has("json"));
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

    void forget() { require_success(gateway_.send(request("DELETE")), gateway_.where()); }

    void reset(std::int64_t offset) {
        const boost::json::object now = read();
        if (offset > now.at("head").as_int64())
            throw std::runtime_error(
                "the newest event is " + std::to_string(now.at("head").as_int64()) +
                "; --reset cannot be greater than that"
            );
        // A save never moves a place back, so that a late one does no harm.
        if (offset < now.at("offset").as_int64()) forget();
        http_client::request save = request("PUT");
        save.headers = {"Content-Type: application/json"};
        save.body = "{\"offset\":" + std::to_string(offset) + "}";
        const std::int64_t saved = ask(gateway_, save).at("offset").as_int64();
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

int run_consumers(const daily_words& words) {
    const auto offset = words.number("reset");
    const bool is_change = offset || words.has("delete");
    if (offset && words.has("delete")) throw wrong_call("use either --reset or --delete, not both");
    if (is_change && words.words.size() < 2)
        throw wrong_call("the consumer name is missing; give it after the stream name");
    http_client::connection gateway(words.gateway());
    if (words.words.size() < 2) {
        list(gateway, words);
        return exit_done;
    }
    saved_place place(gateway, words.words[0], words.words[1]);
    if (words.has("delete")) {
        place.forget();
        return exit_done;
    }
    if (offset) place.reset(*offset);
    print_consumers({place.read()}, words.has("json"));
    return exit_done;
}

} // namespace

daily_command consumers_command() {
    daily_command command;
    command.name = "consumers";
    command.arguments = "STREAM";
    command.summary = "list, reset or delete consumers";
    command.help = consumers_help;
    command.words_min = 1;
    command.words_max = 2;
    command.missing_word = "the stream name is missing; run streamld streams to list the streams";
    command.add_options = [](boost::program_options::options_description& to) {
        to.add_options()("reset", boost::program_options::value<std::string>());
        to.add_options()("delete", boost::program_options::bool_switch());
        to.add_options()("json", boost::program_options::bool_switch());
    };
    command.run = &run_consumers;
    return command;
}

} // namespace streamld::app
