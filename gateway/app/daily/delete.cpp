// streamld delete: deletes a stream, after it has said what goes with it.

#include "app/daily/answer.hpp"
#include "app/daily/command.hpp"
#include "app/maintenance/command.hpp"

#include <boost/json/array.hpp>
#include <boost/program_options/value_semantic.hpp>

#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view delete_help =
    "usage: streamld delete STREAM [options]\n"
    "\n"
    "Says what would be deleted. With --yes it deletes the stream with its events, its consumers\n"
    "and its own rule, unless a consumer has not handled all events yet. If the stream is made\n"
    "again, its numbers go on behind the old ones.\n"
    "\n"
    "examples:\n"
    "  streamld delete job.17\n"
    "  streamld delete job.17 --yes\n"
    "\n"
    "  --yes              delete it\n"
    "  --even-unhandled   also if consumers have not handled all events\n";

void tell_what_would_go(remote::connection& gateway, const std::string& stream) {
    remote::request about;
    about.path = stream_path(stream);
    const std::int64_t events = ask(gateway, about).at("count").as_int64();
    about.path = stream_path(stream, "/consumers");
    const boost::json::object list = ask(gateway, about);

    std::cout << stream << " would be deleted, with " << counted(events, "event") << "\n";
    for (const boost::json::value& each : list.at("consumers").as_array())
        if (each.at("lag").as_int64() > 0)
            std::cout << "consumer " << std::string_view{each.at("consumer").as_string()}
                      << " has handled only up to " << each.at("offset").as_int64() << "\n";
    std::cout << "nothing was deleted yet: add --yes\n";
}

int run_delete(const daily_words& words) {
    remote::connection gateway(words.gateway());
    const std::string& stream = words.words.front();
    if (!words.has("yes")) {
        tell_what_would_go(gateway, stream);
        return exit_done;
    }
    remote::request deletion;
    deletion.method = "DELETE";
    deletion.path = stream_path(stream, words.has("even-unhandled") ? "" : "?guard=consumers");
    const remote::response answer = gateway.send(deletion);
    if (answer.status == 409)
        throw refusal(
            409,
            "a consumer has not handled all events yet, and nothing was deleted; "
            "without --yes the command says which, --even-unhandled deletes the stream"
        );
    require_success(answer, gateway.where());
    std::cout << stream << " is deleted\n";
    return exit_done;
}

} // namespace

daily_command delete_command() {
    daily_command command;
    command.name = "delete";
    command.arguments = "STREAM";
    command.summary = "delete a stream, after saying what goes with it";
    command.help = delete_help;
    command.words_min = 1;
    command.words_max = 1;
    command.missing_word = "say which stream; streamld streams lists them";
    command.add_options = [](boost::program_options::options_description& to) {
        for (const char* const flag : {"yes", "even-unhandled"})
            to.add_options()(flag, boost::program_options::bool_switch());
    };
    command.run = &run_delete;
    return command;
}

} // namespace streamld::app
