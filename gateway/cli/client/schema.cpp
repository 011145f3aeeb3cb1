// streamld schema: shows, sets and removes the JSON Schemas that published events must fit.

#include "base/text_file.hpp"
#include "cli/client/rule_command.hpp"
#include "cli/client/table.hpp"
#include "cli/common/target_options.hpp"
#include "config/rule_text.hpp"
#include "store/schema_rule.hpp"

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
    "VIOLATIONS is the number of events that failed validation at this gateway. Keywords and\n"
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
        throw usage_error(path + ": " + fault.what());
    }
    std::string text(store::schema_bytes_max + 1, '\0'); // Enough for the gateway to refuse it.
    text.resize(std::fread(text.data(), 1, text.size(), stdin));
    return text;
}

std::optional<new_rule> read_new_schema(const invocation& call) {
    const std::string mode = call.text("mode");
    if (!mode.empty() && mode != "enforce" && mode != "count")
        throw usage_error("--mode must be enforce or count, not '" + mode + "'");
    if (call.operands.size() < 2) {
        if (!mode.empty()) throw usage_error("--mode requires STREAMS and a FILE");
        return std::nullopt;
    }
    if (call.has("remove")) throw usage_error("use either a FILE or --remove, not both");
    return new_rule{read_schema_text(call.operands[1]), mode.empty() ? "" : "mode=" + mode};
}

std::string schemas_in_columns(const boost::json::array& rules) {
    if (rules.empty()) return "no schema\n";
    table_rows rows{{"STREAMS", "MODE", "SOURCE", "VIOLATIONS"}};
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

int run_schema(const invocation& call) {
    const std::optional<new_rule> wanted = read_new_schema(call);
    http_client::connection gateway(read_target(call));
    run_rule_command(gateway, {"/schemas", "/schema", &schemas_in_columns}, call, wanted);
    return exit_done;
}

} // namespace

command schema_command() {
    return with_gateway({
        .name = "schema",
        .synopsis = "[STREAMS]",
        .summary = "list, set or remove JSON Schemas for events",
        .help = std::string(schema_help),
        .options = {"mode"},
        .flags = {"remove", "json"},
        .operands_max = 2,
        .only_reads = [](const invocation& call
                      ) { return !call.has("remove") && call.operands.size() < 2; },
        .run = &run_schema,
    });
}

} // namespace streamld::app
