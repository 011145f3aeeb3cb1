#include "store/capture/operations.hpp"

#include "store/capture/columns.hpp"
#include "store/capture/history.hpp"
#include "store/capture/streams.hpp"
#include "store/common/validation.hpp"
#include "store/open_store.hpp"
#include "store/postgres/capture/database.hpp"
#include "store/sqlite/capture/database.hpp"
#include "store/sqlite/admin/outside.hpp"

#include <algorithm>
#include <cctype>
#include <sstream>

namespace streamld::store {

namespace {

std::unique_ptr<capture_database>
open_capture_database(const std::string& url, const capture_options& options = {}) {
    const std::string fault = fault_of_store_url(url);
    if (!fault.empty()) throw error(errc::foreign, fault);
    if (is_postgres_url(url)) return postgres::open_capture_database(url, options);
    return sqlite::open_capture_database(sqlite_path(url), options);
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

/// Postgres converts the unquoted parts of SCHEMA.TABLE to lowercase.
std::string table_quoting_hint(capture_database& db, const std::string& name) {
    const auto dot = name.find('.');
    if (std::ranges::count(name, '.') != 1 || name.find('"') != std::string::npos) return "";
    const auto table =
        db.find_table('"' + name.substr(0, dot) + R"(".")" + name.substr(dot + 1) + '"');
    return table ? "; quote a name that has capital letters: " + shell_argument(table->name) : "";
}

/// Also resolves the name of a captured table that has been dropped.
std::string captured_table_name(capture_database& db, const std::string& name) {
    if (const auto table = db.find_table(name)) return table->name;
    for (const capture_record& each : db.records())
        if (each.table.ends_with("." + name) || each.table.ends_with(".\"" + name + '"'))
            return each.table;
    return name;
}

std::string lost_table_hint(capture_database& db, const std::string& name) {
    const std::string table = captured_table_name(db, name);
    for (const capture_record& each : db.records())
        if (each.is_active && each.table == table)
            return "; capture its successor with --stream " + shell_argument(each.stream) +
                   ", or end its capture with --remove";
    return table_quoting_hint(db, name);
}

source_table require_source_table(capture_database& db, const std::string& name) {
    const auto table = db.find_table(name);
    if (!table)
        refuse_capture(
            "the store's database has no table named '" + name + "'" + lost_table_hint(db, name)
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

/// Returns the capture that writes to `stream`, or the table's only capture if `stream` is empty. A
/// removed capture counts only if the table has no other.
std::optional<capture_record>
find_capture(capture_database& db, const std::string& table, const std::string& stream) {
    std::vector<capture_record> found = db.records();
    std::erase_if(found, [&](const capture_record& each) {
        return stream.empty() ? each.table != table : each.stream != stream;
    });
    if (std::ranges::any_of(found, &capture_record::is_active))
        std::erase_if(found, [](const capture_record& each) { return !each.is_active; });
    if (found.empty()) return std::nullopt;
    capture_record& record = found.front();
    if (found.size() > 1)
        refuse_capture(
            table + " has the streams '" + record.stream + "' and '" + found[1].stream +
            "'; choose one with --stream"
        );
    if (record.table == table) return record;
    if (record.is_active && db.find_table(record.table))
        refuse_capture(
            "the stream '" + stream + "' already captures the table " + record.table +
            "; choose another stream with --stream, or first run `streamld capture STORE " +
            shell_argument(record.table) + " --remove`"
        );
    record.identity = column_identity::unknown;
    return record;
}

/// Once a column is known to have changed, only certainty clears the suspicion.
capture_record with_recorded_problems(capture_record record, const capture_status* status) {
    const bool has_changed = status != nullptr && status->has_problem("columns-changed");
    if (has_changed && record.identity == column_identity::unknown)
        record.identity = column_identity::changed;
    return record;
}

void choose_default_columns(
    capture_database& db, const std::optional<capture_record>& existing, capture_plan& plan
) {
    plan.selection = existing ? existing->selection : "*";
    plan.columns = plan.table.columns;
    if (!existing) require_nothing_hidden(db, plan);
    if (!existing || !existing->is_restricted()) return;
    const auto record = with_recorded_problems(*existing, db.status().find(plan.stream));
    plan.columns = remembered_columns(db, record, plan);
    if (const auto reason = find_swapped_column(db, record, plan); !reason.empty())
        refuse_capture(reason);
}

capture_plan plan_capture(capture_database& db, const capture_request& request) {
    capture_plan plan{.table = require_source_table(db, request.table)};
    plan.stream = request.stream.empty() ? plan.table.plain_name : request.stream;
    auto existing = find_capture(db, plan.table.name, request.stream);
    if (!existing) existing = find_capture(db, plan.table.name, plan.stream);
    if (existing) plan.stream = existing->stream;
    require_stream_name(plan.stream);
    const capture_list captures = db.status();
    plan.tenant_column = find_tenant_column(plan, captures, existing.has_value());
    plan.name = capture_name(plan.stream);
    plan.selection = request.selection;
    plan.is_explicit = !plan.selection.empty();
    plan.columns = select_columns(plan.table, plan.selection);

    const auto target = db.inspect_stream(plan.streams());
    require_free_streams(plan, captures, target);
    if (target.is_closed)
        refuse_capture(
            "the stream '" + plan.stream + "' is closed; delete it, or choose another with --stream"
        );
    // An unrelated stream can have the table's name, and the load would delete its rows.
    if (target.has_events && !existing && request.stream.empty())
        refuse_capture(
            "the stream '" + plan.stream +
            "' already has events, which the capture would replace; use --stream to confirm this "
            "stream or to choose another"
        );
    if (!plan.is_explicit) choose_default_columns(db, existing, plan);
    return plan;
}

/// A gateway does not undo what somebody has done on purpose.
void require_repairable(
    capture_database& db, const capture_status& status, const capture_record& record
) {
    if (record.has_disabled_triggers) refuse_capture("the triggers are disabled");
    for (const capture_problem& problem : status.problems)
        if ((problem.code == "stream-closed" && problem.makes_stale()) ||
            problem.code == "stream-deleted" || problem.code == "queue-inaccessible")
            refuse_capture(problem.description());
    const target_stream target = db.inspect_stream(status.streams);
    if (status.has_problem("rows-trimmed") && (!target.keeps_latest || target.has_lossy_inner_rule))
        refuse_capture("the stream has no retention rule with keepLatest");
    // If a migration drops the renamed table later, the capture moves to its replacement.
    if (status.is_stale() || record.table == record.remembered_table) return;
    if (const auto other = db.find_table(record.remembered_table); other && other->is_ordinary)
        refuse_capture("another table has taken the name " + record.remembered_table);
}

capture_plan plan_repair(capture_database& db, const capture_status& status, bool reloads) {
    const auto found = find_capture(db, status.table, status.stream);
    if (!found) throw error(errc::busy, "the capture has changed");
    const auto record = with_recorded_problems(*found, &status);
    if (status.is_outdated) require_repairable(db, status, record);
    capture_plan plan{
        .table = require_source_table(db, record.table),
        .stream = record.stream,
        .name = capture_name(record.stream),
        .selection = record.selection,
        .is_refresh = !reloads,
        .restores_deleted = status.has_problem("loading"),
        .expected_version = status.version,
    };
    plan.tenant_column = find_tenant_column(plan, {{status}}, true);
    plan.columns = remembered_columns(db, record, plan);
    if (reloads && db.is_empty(plan.table) && !db.newest_row(plan.streams()).empty())
        refuse_capture(plan.table.name + " is empty, so a migration may not have filled it yet");
    if (const auto reason = find_swapped_column(db, record, plan); !reason.empty()) {
        db.record_problem(status, "columns-changed");
        refuse_capture(reason);
    }
    return plan;
}

std::vector<capture_problem> problems_of_capture(capture_database& db, const std::string& stream) {
    const capture_list captures = db.status();
    const capture_status* capture = captures.find(stream);
    return capture == nullptr ? std::vector<capture_problem>() : capture->problems;
}

/// A new stream starts with all columns, whatever the table's other captures hide.
void warn_of_other_selections(
    capture_database& db, const capture_plan& plan, capture_report& report
) {
    if (plan.is_explicit || !report.selects_all) return;
    for (const capture_record& other : db.records())
        if (other.table == plan.table.name && other.is_restricted())
            report.warnings.push_back(
                "this capture publishes all columns, but the capture '" + other.stream +
                "' of the same table has --columns " + shell_argument(other.selection)
            );
}

void drop_history(
    capture_database& db, const std::string& url, capture_plan plan, capture_report& report
) {
    for (const std::string& stream : compact_streams(open_engine(url, {}, nullptr), plan.streams()))
        report.warnings.push_back(
            "the stream '" + stream +
            "' is closed, so its rows keep their earlier columns; delete it"
        );
    // A new version of the capture makes the gateways drop their cached events.
    plan.is_refresh = true;
    db.install(plan);
}

} // namespace

std::string shell_argument(const std::string& text) {
    const auto is_plain = [](unsigned char c) {
        return std::isalnum(c) != 0 ||
               std::string_view("_.,:/@-").find(static_cast<char>(c)) != std::string_view::npos;
    };
    if (std::ranges::all_of(text, is_plain)) return text;
    std::string quoted = "'";
    for (const char c : text)
        quoted += c == '\'' ? R"('\'')" : std::string(1, c);
    return quoted + "'";
}

capture_report install_capture(const std::string& url, const capture_request& request) try {
    const auto db = open_capture_database(url);
    const auto plan = plan_capture(*db, request);
    const std::string foreign_history = find_foreign_history(*db, plan);
    if (!foreign_history.empty() && !request.drops_history)
        refuse_capture(
            "the streams of the prefix '" + plan.streams().low +
            "' could show one tenant's earlier events to another, because " + foreign_history +
            "; choose another prefix, or withdraw all grants for this one and then delete its "
            "streams by running this command with --drop-history" +
            (request.is_dry_run ? " instead of --print" : "")
        );
    capture_report report{
        .table = plan.table.name,
        .stream = plan.stream,
        .tenant_column = plan.tenant_column,
        .sql = db->install_sql(plan),
        .key = plan.table.key,
        .columns = plan.columns,
        .hidden_columns = plan.table.virtual_columns,
        .warnings = plan.table.warnings,
        .had_rule = db->inspect_stream(plan.streams()).has_rule,
        .selects_all = plan.selection == "*",
    };
    if (!request.drops_history) report.withdrawn_columns = withdrawn_columns(*db, plan);
    for (const std::string& column : plan.table.columns)
        if (std::ranges::count(plan.columns, column) +
                std::ranges::count(plan.address_columns(), column) ==
            0)
            report.hidden_columns.push_back(column);
    warn_of_other_selections(*db, plan, report);
    if (request.is_dry_run) return report;

    const auto before = problems_of_capture(*db, plan.stream);
    db->prepare();
    if (!foreign_history.empty()) {
        // Tombstones would reveal other tenants' keys. A deletion also makes live tables reload.
        db->remove(plan);
        delete_streams(open_engine(url, {}, nullptr), plan.streams());
    }
    db->install(plan);
    db->load(plan);
    if (request.drops_history) drop_history(*db, url, plan, report);
    report.rows = db->count_rows(plan.streams());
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
    const auto existing = find_capture(*db, report.table, request.stream);
    if (existing && (existing->is_active || request.is_dry_run))
        report.stream = existing->stream;
    else if (!request.is_dry_run)
        refuse_capture("the table " + report.table + " has no such capture");
    else if (request.stream.empty()) // A migration's reverse step is written before it is applied.
        report.stream = require_source_table(*db, request.table).plain_name;
    else
        report.stream = request.stream;
    if (!existing && request.stream.empty())
        report.warnings.push_back(
            "the table has no capture yet, so this script is for the stream '" + report.stream +
            "'; if the capture will have another name, repeat its --stream"
        );
    const capture_plan plan{.stream = report.stream, .name = capture_name(report.stream)};
    report.sql = db->remove_sql(plan);
    if (!request.is_dry_run) db->remove(plan);
    return report;

} catch (const sqlite::storage_fault& fault) {

    throw sqlite::fault_at(sqlite_path(url), fault);
}

bool repair_capture(
    const std::string& url, const capture_status& seen, bool may_repair, const std::stop_token& stop
) {
    const auto db = open_capture_database(url, {.is_gateway = true, .stop = stop});
    const bool has_only_legacy_objects = seen.version.empty();
    if (has_only_legacy_objects && !may_repair) return false;
    if (has_only_legacy_objects) db->prepare();
    const capture_list captures = db->status();
    const capture_status* status = captures.find(seen.stream);
    if (status == nullptr || !(status->is_outdated || status->is_stale())) return false;
    if (status->version != seen.version && !has_only_legacy_objects)
        throw error(errc::busy, "the schema is still changing");
    for (const capture_problem& problem : status->problems)
        if (problem.makes_stale() && status->is_outdated) db->record_problem(*status, problem.code);
    if (!may_repair) return false;
    // On SQLite, a rebuild that restores the triggers can look like a harmless ALTER TABLE.
    const bool reloads =
        status->is_stale() || (!is_postgres_url(url) && status->has_problem("table-altered"));
    const capture_plan plan = plan_repair(*db, *status, reloads);
    if (status->columns.empty()) db->prepare(); // A legacy script has replaced some shared objects.
    if (status->is_outdated) db->install(plan);
    if (reloads) db->load(plan);
    return status->is_stale();
}

} // namespace streamld::store
