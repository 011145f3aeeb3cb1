#include "base/printable.hpp"
#include "cli/common/progress_line.hpp"
#include "cli/common/standard_streams.hpp"
#include "cli/store/command.hpp"
#include "store/capture/operations.hpp"
#include "store/errors.hpp"
#include "store/open/open_store.hpp"

#include <algorithm>
#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view capture_help = R"(usage: streamld capture STORE TABLE [options]

Turns a table in the store's database into a live table. The command installs triggers that
publish each insert, update and delete, and loads the existing rows. An event's key is the
primary key, and its payload is the row as a JSON object. A delete publishes a tombstone. The
stream keeps the newest event of each key, and one day of changes.

A gateway repairs the capture after most migrations. After the others, run the command again.
It keeps the earlier stream, columns and conditions, and publishes only the rows that differ.
If the table has several captures, select one with --stream. See docs/guides/capture.md.

Hiding a column or adding a condition also deletes the earlier events. With --print, with a
consumer, or with your own retention rule, you must choose --drop-history or --keep-history.

arguments:
  STORE  sqlite:PATH or postgres://USER@HOST/DB; can also be given as --store STORE
  TABLE  a table that has a primary key; on Postgres, also SCHEMA.TABLE

options:
  --stream NAME   the stream to publish to (default: the table's name); a template such as
                  'orders.{tenant_id}' gives each value of that column its own stream
  --columns LIST  the columns to publish, separated by commas, or '*' for all that the table
                  has now; required for a new capture
  --where COLUMN=VALUE
                  publish only the rows that have this value, which can be null, true or
                  false; if repeated, all conditions must hold; '*' selects all rows, which is
                  the default unless row-level security or another capture withholds some
  --drop-history  delete the earlier events of the capture's streams, even if a consumer has
                  not processed them, and keep only the current rows
  --keep-history  leave the earlier events readable, even if they contain what is now hidden
  --print         print the SQL for a migration tool instead of running it
  --remove        remove the triggers; the stream and its retention rule remain

examples:
  streamld capture sqlite:shop.db orders --columns id,status
  streamld capture postgres://shop@127.0.0.1/shop users --columns id,name --stream people
  streamld capture sqlite:shop.db orders --columns id,status --stream 'orders.{tenant_id}'
  streamld capture sqlite:shop.db issues --columns id,title --where deleted_at=null
  streamld capture sqlite:shop.db orders --columns id,status --print > capture-orders.sql
)";

void print_column_names(
    std::ostream& out, const char* label, const std::vector<std::string>& names
) {
    if (names.empty()) return;
    out << label;
    for (const std::string& name : names)
        out << printable(name) << (&name == &names.back() ? "\n" : ", ");
}

void print_captured_columns(std::ostream& out, const store::capture_report& report) {
    print_column_names(out, "Key:             ", report.key);
    auto visible = report.columns;
    for (const std::string& column : report.key)
        if (std::ranges::count(report.columns, column) == 0)
            visible.push_back(column + " (in the event's key)");
    if (const std::string& column = report.tenant_column;
        !column.empty() &&
        std::ranges::count(report.columns, column) + std::ranges::count(report.key, column) == 0)
        visible.push_back(column + " (in the stream's name)");
    print_column_names(out, "Subscribers see: ", visible);
    print_column_names(out, "Not published:   ", report.hidden_columns);
    print_column_names(out, "Only rows with:  ", report.conditions);
}

void print_installed_capture(const store::capture_report& report) {
    std::cout << "Capturing the table " << printable(report.table)
              << (report.tenant_column.empty() ? " in the stream " : " in the streams ")
              << printable(report.stream) << " (" << counted(report.rows, "row") << ")\n";
    print_captured_columns(std::cout, report);
    std::cout << "Retention:       the newest event of each key, and "
              << (report.had_rule ? "the limits of the existing rule\n" : "one day of changes\n");
    for (const std::string& problem : report.resolved)
        std::cout << "Resolved:        " << printable(problem) << "\n";
}

void print_capture_warning(const std::string& text) {
    std::cerr << "streamld: warning: " << printable(text) << "\n";
}

void check_capture_options(const invocation& call) {
    for (const std::string option : {"stream", "columns"})
        if (call.has(option) && call.text(option).empty())
            throw usage_error("--" + option + " must not be empty");
    const bool removes = call.has("remove");
    if (removes && (call.has("columns") || call.has("where")))
        throw usage_error("--columns and --where cannot be combined with --remove");
    if (int{removes} + int{call.has("drop-history")} + int{call.has("keep-history")} > 1)
        throw usage_error("give only one of --drop-history, --keep-history and --remove");
    warn_of_literal_star(call.operands.front(), "run the command once for each table");
    warn_of_literal_star(
        call.text("stream"), "for a stream per tenant, use a template such as 'orders.{tenant_id}'"
    );
}

store::history_choice history_choice_of(const invocation& call) {
    if (call.has("drop-history")) return store::history_choice::drop;
    return call.has("keep-history") ? store::history_choice::keep
                                    : store::history_choice::automatic;
}

store::capture_report
install_with_progress(const std::string& store_url, store::capture_request request) {
    progress_line line("loading", progress_unit::rows);
    request.watch = line.watch();
    try {
        return store::install_capture(store_url, request);
    } catch (const store::error& fault) {
        if (fault.which() != store::errc::closed) throw;
        throw std::runtime_error(
            "stopped; if the triggers are installed, a gateway or another run completes the load, "
            "but only another run deletes earlier events"
        );
    }
}

int run_capture(const invocation& call) {
    check_capture_options(call);
    const bool removes = call.has("remove");
    const store::capture_request request{
        .table = call.operands.front(),
        .stream = call.text("stream"),
        .selection = call.text("columns"),
        .conditions = call.has("where") ? call.values.at("where") : std::vector<std::string>(),
        .is_dry_run = call.has("print"),
        .history = history_choice_of(call),
    };
    const auto report = removes ? store::remove_capture(call.text("store"), request)
                                : install_with_progress(call.text("store"), request);
    if (request.is_dry_run) {
        set_machine_readable_output();
        std::cout << "-- Generated by `streamld capture`. Run this script in a database that has "
                     "streamld's schema.\n\n"
                  << report.sql;
        print_captured_columns(std::cerr, report);
    } else if (removes) {
        std::cout << "Stopped capturing the table " << printable(report.table) << "; the stream "
                  << printable(report.stream) << " keeps its events\n";
    } else {
        print_installed_capture(report);
        if (report.drops_history)
            std::cout << "History:         deleted, and mirrors follow at their next survey; "
                         "from=latest has the current rows\n";
    }
    if (!removes && !store::is_postgres_url(call.text("store")))
        (request.is_dry_run ? std::cerr : std::cout)
            << "Application:     needs a busy timeout and BEGIN IMMEDIATE, because gateways also "
               "write to this file\n"
               "                 needs SQLite 3.51.3 or later, or else "
               "PRAGMA wal_autocheckpoint = 0 on each connection\n";
    for (const std::string& warning : report.warnings)
        print_capture_warning(warning);
    return exit_done;
}

} // namespace

command capture_command() {
    return with_store({
        .name = "capture",
        .synopsis = "STORE TABLE",
        .summary = "publish a table's rows and changes to a stream",
        .help = std::string(capture_help),
        .options = {"stream", "columns"},
        .lists = {"where"},
        .flags = {"drop-history", "keep-history", "print", "remove"},
        .operands_min = 1,
        .operands_max = 1,
        .missing_operand_error = "the table is missing; give its name after the store",
        .run = &run_capture,
    });
}

} // namespace streamld::app
