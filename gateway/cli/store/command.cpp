#include "cli/store/command.hpp"

#include "cli/arguments.hpp"
#include "store/errors.hpp"

#include <boost/program_options.hpp>

#include <iostream>

namespace streamld::app {

namespace {

namespace options = boost::program_options;

command_words read_words(const store_command& command, command_arguments arguments) {
    options::options_description known;
    known.add_options()("store", options::value<std::string>());
    known.add_options()("help", options::bool_switch());
    if (command.add_options != nullptr) command.add_options(known);
    command_words read;
    read.options = read_arguments_and_words(arguments, known, read.words);
    if (read.options.count("store") > 0) {
        read.store = read.options["store"].as<std::string>();
    } else if (!read.words.empty()) {
        read.store = read.words.front();
        read.words.erase(read.words.begin());
    }
    return read;
}

/// No option but -h has one letter, and nobody means a file named "-f".
std::string fault_of_dash(const std::string& word) {
    return "'" + word + "' is not an option; for a file with that name, write ./" + word;
}

std::string fault_of_words(const store_command& command, const command_words& words) {
    for (const std::string& word : words.words)
        if (word.starts_with('-')) return fault_of_dash(word);
    if (words.store.starts_with('-')) return fault_of_dash(words.store);
    if (words.store.empty())
        return "the store is missing; give sqlite:PATH or postgres://USER@HOST/DB";
    if (words.words.size() < command.words_min)
        return "the file name is missing; give it after the store";
    if (words.words.size() > command.words_max)
        return "'" + words.words.back() + "' is an unexpected argument";
    return {};
}

int run_store_command(const store_command& command, command_arguments arguments) {
    try {
        const command_words words = read_words(command, arguments);
        if (words.has("help")) {
            std::cout << command.help;
            return exit_done;
        }
        const std::string fault = fault_of_words(command, words);
        if (!fault.empty()) return refuse_call(command.name, fault);
        return command.run(words);
    } catch (const options::error& fault) {
        return refuse_call(command.name, fault.what());
    } catch (const store::error& fault) {
        std::cerr << "streamld: " << fault.detail() << "\n";
    } catch (const std::exception& fault) {
        std::cerr << "streamld: " << fault.what() << "\n";
    }
    return exit_failed;
}

} // namespace

std::vector<command> store_commands() {
    std::vector<command> rows;
    for (const store_command& each :
         {backup_command(),
          verify_command(),
          restore_command(),
          export_command(),
          import_command(),
          migrate_command()})
        rows.push_back(
            {std::string{each.name},
             std::string{each.arguments},
             std::string{each.summary},
             [each](command_arguments arguments) { return run_store_command(each, arguments); }}
        );
    return rows;
}

} // namespace streamld::app
