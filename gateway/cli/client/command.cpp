#include "cli/client/command.hpp"

#include "api/http/parameters.hpp"
#include "base/printable.hpp"
#include "cli/arguments.hpp"
#include "cli/client/advice.hpp"
#include "cli/client/output.hpp"
#include "cli/client/private_gateway.hpp"
#include "cli/client/token.hpp"
#include "cli/common/standard_streams.hpp"

#include <boost/program_options.hpp>

#include <iostream>
#include <memory>

namespace streamld::app {

namespace {

namespace options = boost::program_options;

constexpr std::string_view store_help =
    "  --store STORE      open a store directly instead of connecting to a gateway:\n"
    "                     sqlite:PATH or postgres://USER@HOST/DB\n";

daily_words read_daily_words(const daily_command& command, command_arguments arguments) {
    options::options_description known;
    known.add_options()("help", options::bool_switch());
    if (command.needs_gateway) {
        http_client::add_target_options(known);
        known.add_options()("store", options::value<std::string>());
    }
    if (command.add_options != nullptr) command.add_options(known);
    daily_words read;
    read.options = read_arguments_and_words(arguments, known, read.words);
    return read;
}

void check_words(const daily_command& command, const daily_words& read) {
    // A script's variable that is not set must not pass for an option that was left out.
    for (const auto& [name, given] : read.options) {
        const auto* const text = boost::any_cast<std::string>(&given.value());
        if (text != nullptr && text->empty() && !given.defaulted())
            throw wrong_call("--" + name + " is empty");
    }
    // No option but -h has one letter. Behind the first word it may be a number.
    if (!read.words.empty() && read.words.front().starts_with('-'))
        throw wrong_call("'" + read.words.front() + "' is not an option");
    if (read.words.size() < command.words_min) throw wrong_call(std::string{command.missing_word});
    if (read.words.size() > command.words_max)
        throw wrong_call("'" + read.words[command.words_max] + "' is an unexpected argument");
}

/// For --store: a gateway of the command's own, which it finds as if the call had named it. Null
/// without.
std::unique_ptr<private_gateway> serve_store(daily_words& read) {
    const std::string store = read.text("store");
    if (store.empty()) return nullptr;
    if (!read.text("url").empty()) throw wrong_call("use either --store or --url, not both");
    auto own = std::make_unique<private_gateway>(store);
    const auto set = [&read](const char* option, const std::string& value) {
        read.options.erase(option);
        read.options.emplace(option, options::variable_value(boost::any(value), false));
    };
    set("url", own->url());
    set("token-file", own->token_file());
    return own;
}

bool is_for_programs(const daily_words& read) {
    if (const std::string format = read.text("format"); !format.empty()) return format != "text";
    return read.options.count("json") > 0 && read.has("json");
}

void print_help(const daily_command& command) {
    std::cout << command.help;
    if (command.needs_gateway)
        std::cout << "\nconnection options:\n" << http_client::target_help << store_help;
}

} // namespace

std::string whole_number_advice(std::string_view option, std::string_view value) {
    return "--" + std::string{option} + " must be a whole number, not '" + std::string{value} + "'";
}

std::string daily_words::text(const char* option) const {
    return options.count(option) > 0 ? options[option].as<std::string>() : std::string{};
}

std::optional<std::int64_t> daily_words::number(const char* option) const {
    if (options.count(option) == 0) return std::nullopt;
    const auto read = api::parse_offset(options[option].as<std::string>());
    if (!read) throw wrong_call(whole_number_advice(option, text(option)));
    return read;
}

http_client::target daily_words::gateway() const {
    try {
        return http_client::read_target(options);
    } catch (const std::invalid_argument& fault) {
        throw wrong_call(fault.what());
    }
}

std::vector<command> daily_commands() {
    std::vector<command> rows;
    for (const daily_command& each :
         {publish_command(),
          close_command(),
          read_command(),
          tail_command(),
          streams_command(),
          consumers_command(),
          trim_command(),
          delete_command(),
          retention_command(),
          schema_command()})
        rows.push_back(
            {std::string{each.name},
             std::string{each.arguments},
             std::string{each.summary},
             [each](command_arguments arguments) { return run_daily_command(each, arguments); }}
        );
    rows.push_back(
        {"token", "make|sign|explain", "create tokens, or check why one is rejected", &run_token}
    );
    return rows;
}

int run_daily_command(const daily_command& which, command_arguments arguments) {
    const std::string name{which.name};
    daily_words read;
    try {
        read = read_daily_words(which, arguments);
        if (read.has("help")) {
            print_help(which);
            return exit_done;
        }
        check_words(which, read);
        if (is_for_programs(read)) set_machine_readable_output();
        const auto own = serve_store(read);
        return which.run(read);
    } catch (const options::error& fault) {
        return refuse_call(name, fault.what());
    } catch (const wrong_call& fault) {
        return refuse_call(name, fault.what());
    } catch (const refusal& error) {
        std::cerr << "streamld: " << printable(explain_with_arguments(error, read)) << "\n";
    } catch (const output_closed&) {
        return exit_done; // Whoever reads has enough.
    } catch (const std::exception& fault) {
        std::cerr << "streamld: " << fault.what() << "\n";
    }
    return exit_failed;
}

} // namespace streamld::app
