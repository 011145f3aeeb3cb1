#include "cli/store/command.hpp"
#include "store/open/open_store.hpp"

#include <iostream>
#include <string>
#include <string_view>

namespace streamld::app {

namespace {

constexpr std::string_view sql_help = R"(usage: streamld sql --engine NAME [options]

Prints the SQL that `streamld serve` runs to set up an empty database. Use this command if the
gateway is not allowed to change the schema. After the database owner has run the SQL, the
gateway needs no privilege to create database objects.

options:
  --engine NAME  the database engine: sqlite or postgres
  --roles        also add or repair the roles streamld_publisher, streamld_reader and
                 streamld_gateway; this script can be repeated, and keeps an existing store
                 (Postgres only)
  --additions    print the SQL that migrates an existing schema to the format of this version
                 (Postgres only); as with `streamld migrate`, gateways can keep running unless
                 the store has format 1

examples:
  streamld sql --engine sqlite | sqlite3 -bail streamld.db
  streamld sql --engine postgres --roles | psql -v ON_ERROR_STOP=1 streamld
)";

int run_sql(const invocation& call) {
    if (!call.operands.empty())
        throw usage_error("'" + call.operands.front() + "' is not an option");
    const auto engine = call.text("engine");
    const bool has_roles = call.has("roles");
    if (engine.empty()) throw usage_error("--engine must be sqlite or postgres");
    const bool is_addition = call.has("additions");
    if (engine == "sqlite" && has_roles)
        throw usage_error("--roles requires --engine postgres, because SQLite has no roles");
    if (engine == "sqlite" && is_addition)
        throw usage_error(
            "--additions requires --engine postgres; on SQLite, run streamld migrate STORE"
        );
    if (has_roles && is_addition)
        throw usage_error(
            "--additions cannot be combined with --roles; the migration preserves existing "
            "privileges, and the script of --roles alone adds the roles to an existing store"
        );
    store::schema_part part = store::schema_part::tables;
    if (has_roles) part = store::schema_part::tables_and_roles;
    if (is_addition) part = store::schema_part::additions;
    const std::string schema = store::schema_text(engine, part);
    if (schema.empty())
        throw usage_error("--engine must be sqlite or postgres, not '" + engine + "'");
    std::cout << schema;
    return exit_done;
}

} // namespace

command sql_command() {
    return {
        .name = "sql",
        .synopsis = "--engine NAME",
        .summary = "print the SQL that creates the database schema",
        .help = std::string(sql_help),
        .options = {"engine"},
        .flags = {"roles", "additions"},
        .run = &run_sql,
    };
}

} // namespace streamld::app
