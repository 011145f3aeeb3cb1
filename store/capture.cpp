#include "store/capture.hpp"

#include "store/common/validation.hpp"
#include "store/open_store.hpp"
#include "store/postgres/admin/capture.hpp"
#include "store/sqlite/admin/capture.hpp"
#include "store/sqlite/admin/outside.hpp"

#include <algorithm>
#include <cctype>
#include <sstream>
#include <strings.h>

namespace streamld::store {

namespace {

[[noreturn]] void refuse_capture(const std::string& reason) {
    throw error(errc::precondition, reason);
}

std::unique_ptr<capture_database> open_capture_database(const std::string& url) {
    const std::string fault = fault_of_store_url(url);
    if (!fault.empty()) throw error(errc::foreign, fault);
    if (is_postgres_url(url)) return postgres::open_capture_database(url);
    return sqlite::open_capture_database(sqlite_path(url));
}

/// The name depends only on the stream, so that printed SQL works in any database. It is short
/// enough for Postgres, and an FNV-1a hash distinguishes streams whose names begin alike.
std::string capture_name(const std::string& stream) {
    std::ostringstream name;
    name << "streamld_capture_";
    for (const unsigned char c : stream.substr(0, 20))
        name << (c < 128 && std::isalnum(c) != 0 ? static_cast<char>(std::tolower(c)) : '_');
    std::uint64_t hash = 14695981039346656037U;
    for (const unsigned char c : stream)
        hash = (hash ^ c) * 1099511628211U;
    name << '_' << std::hex << hash;
    return name.str();
}

/// Quotes a table's name for a command that the user may paste into a shell.
std::string table_argument(const std::string& name) {
    const auto is_plain = [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '_' || c == '.';
    };
    if (std::ranges::all_of(name, is_plain)) return name;
    std::string quoted = "'";
    for (const char c : name)
        quoted += c == '\'' ? R"('\'')" : std::string(1, c);
    return quoted + "'";
}

/// Postgres converts the unquoted parts of SCHEMA.TABLE to lowercase.
std::string table_quoting_hint(capture_database& db, const std::string& name) {
    const auto dot = name.find('.');
    if (std::ranges::count(name, '.') != 1 || name.find('"') != std::string::npos) return "";
    const auto table =
        db.find_table('"' + name.substr(0, dot) + R"(".")" + name.substr(dot + 1) + '"');
    return table ? "; quote a name that has capital letters: " + table_argument(table->name) : "";
}

source_table require_source_table(capture_database& db, const std::string& name) {
    const auto table = db.find_table(name);
    if (!table)
        refuse_capture(
            "the store's database has no table named '" + name + "'" + table_quoting_hint(db, name)
        );
    if (!table->is_ordinary)
        refuse_capture(
            table->name + " cannot be captured, because it is not an ordinary application table"
        );
    if (table->key.empty())
        refuse_capture(table->name + " has no primary key; add one to identify its rows");
    if (table->has_deferrable_key)
        refuse_capture(
            table->name + " has a deferrable primary key, which allows two rows to share a key"
        );
    return *table;
}

/// Returns the capture that writes to `stream`, or the table's only capture if `stream` is empty.
std::optional<installed_capture>
find_capture(capture_database& db, const std::string& table, const std::string& stream) {
    std::optional<installed_capture> found;
    for (const installed_capture& each : db.captures()) {
        if (!stream.empty() && each.stream != stream) continue;
        if (each.table != table) {
            if (stream.empty()) continue;
            refuse_capture(
                "the stream '" + stream + "' already captures the table " + each.table +
                "; choose another stream with --stream, or first run `streamld capture STORE " +
                table_argument(each.table) + " --remove`"
            );
        }
        if (found)
            refuse_capture(
                table + " is captured by the streams '" + found->stream + "' and '" + each.stream +
                "'; choose one with --stream"
            );
        found = each;
    }
    return found;
}

/// Also resolves the name of a captured table that has been dropped.
std::string captured_table_name(capture_database& db, const std::string& name) {
    if (const auto table = db.find_table(name)) return table->name;
    for (const installed_capture& each : db.captures())
        if (each.table.ends_with("." + name) || each.table.ends_with(".\"" + name + '"'))
            return each.table;
    return name;
}

std::string require_column(const source_table& table, const std::string& name) {
    if (std::ranges::count(table.columns, name) > 0) return name;
    std::string names;
    for (const std::string& column : table.columns) {
        if (::strcasecmp(column.c_str(), name.c_str()) == 0) return column;
        names.append(names.empty() ? "" : ", ").append(column);
    }
    refuse_capture(
        table.name + " has no column named '" + name + "'; set --columns to some of: " + names
    );
}

std::vector<std::string> select_columns(const source_table& table, const std::string& selection) {
    if (selection == "*") return table.columns;
    std::vector<std::string> columns;
    std::istringstream list(selection);
    for (std::string name; std::getline(list, name, ',');) {
        name.erase(0, name.find_first_not_of(' '));
        name.erase(name.find_last_not_of(' ') + 1);
        const auto column = require_column(table, name);
        if (std::ranges::count(columns, column) == 0) columns.push_back(column);
    }
    return columns;
}

capture_plan plan_capture(capture_database& db, const capture_request& request) {
    capture_plan plan{.table = require_source_table(db, request.table)};
    plan.stream = request.stream.empty() ? plan.table.plain_name : request.stream;
    auto existing = find_capture(db, plan.table.name, request.stream);
    if (!existing) existing = find_capture(db, plan.table.name, plan.stream);
    if (existing) plan.stream = existing->stream;
    require_stream_name(plan.stream);
    plan.name = capture_name(plan.stream);
    plan.selection = existing ? existing->selection : "*";
    if (!request.selection.empty()) plan.selection = request.selection;
    plan.columns = select_columns(plan.table, plan.selection);

    const auto target = db.inspect_stream(plan.stream);
    if (target.is_closed)
        refuse_capture(
            "the stream '" + plan.stream + "' is closed; delete it, or choose another with --stream"
        );
    // An unrelated stream can have the table's name, and the new rule would delete its history.
    if (target.has_events && !target.keeps_latest && !existing && request.stream.empty())
        refuse_capture(
            "the stream '" + plan.stream +
            "' already has events, which the capture would replace; use --stream to confirm this "
            "stream or to choose another"
        );
    return plan;
}

std::vector<capture_problem> problems_of_capture(capture_database& db, const std::string& stream) {
    const capture_list captures = db.status();
    const capture_status* capture = captures.find(stream);
    return capture == nullptr ? std::vector<capture_problem>() : capture->problems;
}

} // namespace

capture_report install_capture(const std::string& url, const capture_request& request) try {
    const auto db = open_capture_database(url);
    const auto plan = plan_capture(*db, request);
    capture_report report{
        .table = plan.table.name,
        .stream = plan.stream,
        .sql = db->install_sql(plan),
        .key = plan.table.key,
        .columns = plan.columns,
        .had_rule = db->inspect_stream(plan.stream).has_rule,
    };
    for (const std::string& column : plan.table.columns)
        if (std::ranges::count(plan.columns, column) + std::ranges::count(report.key, column) == 0)
            report.hidden_columns.push_back(column);
    if (plan.table.has_row_security)
        report.warnings.emplace_back("row-level security does not apply to the stream's readers");
    if (request.is_dry_run) return report;

    const auto before = problems_of_capture(*db, plan.stream);
    report.rows = db->install(plan);
    const auto after = problems_of_capture(*db, plan.stream);
    for (const capture_problem& problem : before)
        if (std::ranges::count(after, problem.code, &capture_problem::code) == 0)
            report.resolved.push_back(problem.description());
    for (const capture_problem& problem : after)
        report.warnings.push_back(problem.description());
    return report;

} catch (const sqlite::storage_fault& fault) {

    throw sqlite::fault_at(sqlite_path(url), fault);
}

capture_report remove_capture(const std::string& url, const capture_request& request) try {
    const auto db = open_capture_database(url);
    capture_report report{.table = captured_table_name(*db, request.table)};
    if (const auto existing = find_capture(*db, report.table, request.stream))
        report.stream = existing->stream;
    else if (!request.is_dry_run)
        refuse_capture("the table " + report.table + " has no such capture");
    else if (request.stream.empty()) // A migration's reverse step is written before it is applied.
        report.stream = require_source_table(*db, request.table).plain_name;
    else
        report.stream = request.stream;
    const capture_plan plan{.stream = report.stream, .name = capture_name(report.stream)};
    report.sql = db->remove_sql(plan);
    if (!request.is_dry_run) db->remove(plan);
    return report;

} catch (const sqlite::storage_fault& fault) {

    throw sqlite::fault_at(sqlite_path(url), fault);
}

} // namespace streamld::store
