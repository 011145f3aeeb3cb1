// streamld schema: shows, sets and removes the JSON Schemas that published events must fit.

#include "base/text_file.hpp"
#include "cli/client/rule_command.hpp"
#include "cli/client/table.hpp"
#include "config/rule_text.hpp"
#include "store/schema_rule.hpp"

#include <boost/program_options/value_semantic.hpp>

#include <cstdio>

namespace streamld::app {

namespace {

constexpr std::string_view schema_help =
    "usage: streamld schema [STREAMS [FILE]] [options]\n"
    "\n"
    "Lists, sets or removes the JSON Schemas that validate published events. STREAMS is a\n"
    "stream name, or a prefix followed by *. Without FILE, the command shows the schemas for\n"
    "STREAMS. With FILE (- for standard input), it replaces the schema for STREAMS. A stream\n"
    "uses its own schema or, if it has none, the schema with the longest matching prefix.\n"
    "\n"
    "MISFITS is the number of events that failed validation at this gateway. Keywords and\n"
    "formats that the gateway does not validate are reported on standard error.\n"
    "\n"
    "examples:\n"
    "  streamld schema 'orders.*' order.json --mode count\n"
    "  streamld schema\n"
    "  streamld schema 'orders.*' order.json\n"
    "  streamld schema 'orders.*' --remove\n"
    "\n"
    "options:\n"
    "  --mode MODE  `enforce` rejects invalid events; `count` stores them and counts the\n"
    "               violations (default: enforce)\n"
    "  --remove     remove the schema\n"
    "  --json       print one JSON object per schema, including the schema itself\n";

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
        throw wrong_call("--mode must be enforce or count, not '" + mode + "'");
    if (words.words.size() < 2) {
        if (!mode.empty()) throw wrong_call("--mode requires STREAMS and a FILE");
        return std::nullopt;
    }
    if (words.has("remove")) throw wrong_call("use either a FILE or --remove, not both");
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
    command.summary = "list, set or remove JSON Schemas for events";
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
