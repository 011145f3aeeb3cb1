// streamld schema: shows, sets and removes the JSON Schemas that published events must fit.

#include "app/daily/rule_command.hpp"
#include "app/daily/table.hpp"
#include "app/rule_text.hpp"
#include "base/text_file.hpp"
#include "store/schema_rule.hpp"

#include <boost/program_options/value_semantic.hpp>

#include <cstdio>

namespace streamld::app {

namespace {

constexpr std::string_view schema_help =
    "usage: streamld schema [STREAMS [FILE]] [options]\n"
    "\n"
    "Lists the JSON Schemas that published events must fit. STREAMS is a name, or a prefix with\n"
    "a * behind it: alone it shows their schema, and with a FILE (- for standard input) it\n"
    "replaces that schema. A stream has its own, else that of the longest prefix.\n"
    "Warnings on standard error name the keywords and formats that are not checked.\n"
    "\n"
    "examples:\n"
    "  streamld schema 'orders.*' order.json --mode count\n"
    "  streamld schema\n"
    "  streamld schema 'orders.*' order.json\n"
    "  streamld schema 'orders.*' --remove\n"
    "\n"
    "  --mode MODE        enforce (the default), or count: store what does not fit\n"
    "  --remove           remove the schema\n"
    "  --json             a JSON object for each, with the schema itself, one a line\n";

std::string read_schema_text(const std::string& path) {
    try {
        if (path != "-") return read_text_file(path);
    } catch (const std::invalid_argument& fault) {
        throw wrong_call(path + ": " + fault.what());
    }
    std::string text(store::schema_bytes_max + 1, '\0'); // Enough for the gateway to refuse it.
    text.resize(std::fread(text.data(), 1, text.size(), stdin));
    return text;
}

std::optional<new_rule> read_new_schema(const daily_words& words) {
    const std::string mode = words.text("mode");
    if (!mode.empty() && mode != "enforce" && mode != "count")
        throw wrong_call("--mode is enforce or count");
    if (words.words.size() < 2) {
        if (!mode.empty()) throw wrong_call("--mode goes with STREAMS and a FILE");
        return std::nullopt;
    }
    if (words.has("remove")) throw wrong_call("give a FILE, or --remove");
    return new_rule{read_schema_text(words.words[1]), mode.empty() ? "" : "mode=" + mode};
}

std::string schemas_in_columns(const boost::json::array& rules) {
    if (rules.empty()) return "no schema\n";
    table_rows rows{{"STREAMS", "MODE", "SOURCE", "MISFITS"}};
    std::string faults;
    for (const boost::json::value& each : rules) {
        const auto text = [&](const char* name) { return std::string(each.at(name).as_string()); };
        const auto streams = scope_text(scope_in(each.as_object()));
        rows.push_back(
            {streams, text("mode"), text("source"), std::to_string(each.at("misfits").as_int64())}
        );
        if (each.as_object().contains("fault"))
            faults += "the schema of " + streams + " cannot be used: " + text("fault") + '\n';
    }
    return in_columns(rows) + faults;
}

int run_schema(const daily_words& words) {
    return run_rule_command(
        {"/schemas", "/schema", &schemas_in_columns}, words, read_new_schema(words)
    );
}

} // namespace

daily_command schema_command() {
    daily_command command;
    command.name = "schema";
    command.arguments = "[STREAMS]";
    command.summary = "show or set the JSON Schema that events must fit";
    command.help = schema_help;
    command.words_max = 2;
    command.add_options = [](boost::program_options::options_description& to) {
        to.add_options()("mode", boost::program_options::value<std::string>());
        for (const char* const flag : {"remove", "json"})
            to.add_options()(flag, boost::program_options::bool_switch());
    };
    command.run = &run_schema;
    return command;
}

} // namespace streamld::app
