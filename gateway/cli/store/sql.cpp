#include "cli/arguments.hpp"
#include "cli/common/command.hpp"
#include "store/open_store.hpp"

#include <boost/program_options.hpp>

#include <iostream>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::app {

namespace {

namespace options = boost::program_options;

constexpr std::string_view sql_help = R"(usage: streamld sql --engine NAME [options]

Prints the SQL that `streamld serve` runs to set up an empty database. Use this command if the
gateway is not allowed to change the schema. After the database owner has run the SQL, the
gateway needs no privilege to create database objects.

options:
  --engine NAME  the database engine: sqlite or postgres
  --roles        also create the roles streamld_publisher, streamld_reader and streamld_gateway
                 (Postgres only)
  --additions    print the SQL that migrates an existing schema to the format of this version
                 (Postgres only); as with `streamld migrate`, earlier versions cannot use the
                 store afterwards

examples:
  streamld sql --engine sqlite | sqlite3 -bail streamld.db
  streamld sql --engine postgres --roles | psql -v ON_ERROR_STOP=1 streamld
)";

options::variables_map
read_sql_arguments(command_arguments arguments, std::vector<std::string>& faults) {
    options::options_description known;
    known.add_options()("engine", options::value<std::string>()->default_value(""));
    known.add_options()("roles", options::bool_switch());
    known.add_options()("additions", options::bool_switch());
    known.add_options()("help", options::bool_switch());
    return read_arguments(arguments, known, faults);
}

int print_schema(command_arguments arguments) {
    std::vector<std::string> faults;
    const auto values = read_sql_arguments(arguments, faults);
    if (values["help"].as<bool>()) {
        std::cout << sql_help;
        return exit_done;
    }
    if (!faults.empty()) return refuse_call("sql", faults.front());
    const auto engine = values["engine"].as<std::string>();
    const bool has_roles = values["roles"].as<bool>();
    if (engine.empty()) return refuse_call("sql", "--engine must be sqlite or postgres");
    const bool is_addition = values["additions"].as<bool>();
    if (engine == "sqlite" && has_roles)
        return refuse_call(
            "sql", "--roles requires --engine postgres, because SQLite has no roles"
        );
    if (engine == "sqlite" && is_addition)
        return refuse_call(
            "sql", "--additions requires --engine postgres; on SQLite, run streamld migrate STORE"
        );
    if (has_roles && is_addition)
        return refuse_call(
            "sql",
            "--additions cannot be combined with --roles; the migration preserves existing "
            "privileges"
        );
    store::schema_part part = store::schema_part::tables;
    if (has_roles) part = store::schema_part::tables_and_roles;
    if (is_addition) part = store::schema_part::additions;
    const std::string schema = store::schema_text(engine, part);
    if (schema.empty())
        return refuse_call("sql", "--engine must be sqlite or postgres, not '" + engine + "'");
    std::cout << schema;
    return exit_done;
}

int run_sql(command_arguments arguments) {
    try {
        return print_schema(arguments);
    } catch (const options::error& fault) {
        return refuse_call("sql", fault.what());
    }
}

} // namespace

command sql_command() {
    return {"sql", "--engine NAME", "print the SQL that creates the database schema", &run_sql};
}

} // namespace streamld::app
