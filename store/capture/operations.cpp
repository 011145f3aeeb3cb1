#include "store/capture/operations.hpp"

#include "store/capture/columns.hpp"
#include "store/capture/history.hpp"
#include "store/capture/load_lease.hpp"
#include "store/capture/planner.hpp"
#include "store/open/open_store.hpp"
#include "store/postgres/capture/database.hpp"
#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/capture/database.hpp"

#include <algorithm>

namespace streamld::store {

namespace {

std::unique_ptr<capture_database>
open_capture_database(const std::string& url, const capture_options& options = {}) {
    const std::string fault = fault_of_store_url(url);
    if (!fault.empty()) throw error(errc::foreign, fault);
    if (is_postgres_url(url)) return postgres::open_capture_database(url, options);
    return sqlite::open_capture_database(sqlite_path(url), options);
}

load_lease::connector connector_of(const std::string& url) {
    return [url](const capture_options& options) { return open_capture_database(url, options); };
}

std::vector<capture_problem> problems_of_capture(capture_database& db, const std::string& stream) {
    const capture_list captures = db.status();
    const capture_status* capture = captures.find(stream);
    return capture == nullptr ? std::vector<capture_problem>() : capture->problems;
}

void warn_of_removed_conditions(
    capture_database& db, const capture_plan& plan, capture_report& report
) {
    for (const capture_record& record : db.records()) {
        if (record.stream != plan.stream) continue;
        for (const auto& condition : record.conditions)
            if (std::ranges::count(plan.conditions, condition) == 0)
                report.warnings.push_back(
                    "--where replaces the earlier conditions, so rows no longer need " +
                    condition_text(condition)
                );
    }
}

capture_report describe_plan(capture_database& db, const capture_plan& plan) {
    capture_report report{
        .table = plan.table.name,
        .stream = plan.stream,
        .tenant_column = plan.tenant_column,
        .key = plan.table.key,
        .columns = plan.columns,
        .hidden_columns = plan.table.virtual_columns,
        .warnings = plan.table.warnings,
        .had_rule = db.inspect_stream(plan.streams()).has_rule,
    };
    for (const std::string& column : plan.table.columns)
        if (!has_name(plan.columns, column) && !has_name(plan.address_columns(), column))
            report.hidden_columns.push_back(column);
    for (const auto& condition : plan.conditions)
        report.conditions.push_back(condition_text(condition));
    warn_of_removed_conditions(db, plan, report);
    return report;
}

void drop_history(
    capture_database& db,
    const std::string& url,
    capture_plan plan,
    const job_watch& watch,
    capture_report& report
) {
    for (const std::string& stream :
         erase_history(db, open_engine(url, {}, nullptr), plan.streams(), watch))
        report.warnings.push_back(
            "the stream '" + stream +
            "' is closed, so its rows keep their earlier columns; delete it"
        );
    // A new version of the capture makes the gateways drop their cached events.
    plan.is_refresh = true;
    plan.history = history_step::finish;
    plan.expected_version.clear();
    db.install(plan);
}

void report_result(
    capture_database& db,
    const capture_plan& plan,
    const std::vector<capture_problem>& before,
    capture_report& report
) {
    report.rows = db.count_rows(plan);
    if (report.rows == 0 && !plan.conditions.empty() && !db.is_empty(plan.table))
        report.warnings.emplace_back("no row of the table meets the conditions");
    const auto after = problems_of_capture(db, plan.stream);
    for (const capture_problem& problem : before)
        if (std::ranges::count(after, problem.code, &capture_problem::code) == 0)
            report.resolved.push_back(problem.description());
    for (const capture_problem& problem : after)
        report.warnings.push_back(problem.description());
}

capture_report
plan_and_install(capture_database& db, const std::string& url, const capture_request& request) {
    capture_plan plan = plan_capture(db, request);
    const std::string foreign_history = find_foreign_history(db, plan);
    if (!foreign_history.empty() && (request.history != history_choice::drop || request.is_dry_run))
        refuse_capture(
            "the streams of the prefix '" + plan.streams().low +
            "' could show one tenant's earlier events to another, because " + foreign_history +
            "; choose another prefix, or withdraw all grants for this one and then delete its "
            "streams by running this command with --drop-history" +
            (request.is_dry_run ? " and without --print" : "")
        );
    capture_report report = describe_plan(db, plan);
    report.drops_history = must_drop_history(db, plan, request);
    if (!report.drops_history && request.history == history_choice::automatic)
        for (const std::string& column : find_withdrawn_columns(db, plan).vanished)
            report.warnings.push_back(
                "the published column '" + column +
                "' was dropped or renamed, and earlier events still contain it; --columns "
                "publishes a new name, and --drop-history deletes those events"
            );
    if (request.is_dry_run) {
        plan.drops_history = report.drops_history;
        plan.moves = false; // In another database, the other table may be the right one.
        report.sql = db.install_sql(plan);
        return report;
    }

    const auto before = problems_of_capture(db, plan.stream);
    db.prepare();
    const load_lease lease(db, connector_of(url), plan.stream, true);
    if (!foreign_history.empty()) {
        // Tombstones would reveal other tenants' keys. A deletion also makes live tables reload.
        db.remove(plan);
        plan.expected_version.clear();
        delete_streams(open_engine(url, {}, nullptr), plan.streams());
    }
    plan.history = report.drops_history ? history_step::begin_drop : history_step::finish;
    db.install(plan);
    db.load(plan);
    if (report.drops_history) drop_history(db, url, plan, request.watch, report);
    report_result(db, plan, before, report);
    return report;
}

} // namespace

capture_report install_capture(const std::string& url, const capture_request& request) try {
    constexpr int attempts_max = 5;
    for (int attempt = 1;; ++attempt) {
        try {
            return plan_and_install(
                *open_capture_database(url, {.watch = request.watch}), url, request
            );
        } catch (const capture_changed&) {
            if (attempt == attempts_max) throw;
        }
    }

} catch (const sqlite::storage_fault& fault) {

    throw sqlite::fault_at(sqlite_path(url), fault);
}

capture_report remove_capture(const std::string& url, const capture_request& request) try {
    const auto db = open_capture_database(url);
    capture_report report;
    const capture_plan plan = plan_removal(*db, request, report.warnings);
    report.table = plan.table.name;
    report.stream = plan.stream;
    report.sql = db->remove_sql(plan);
    if (!request.is_dry_run) db->remove(plan);
    return report;

} catch (const sqlite::storage_fault& fault) {

    throw sqlite::fault_at(sqlite_path(url), fault);
}

repair_report repair_capture(
    const std::string& url, const capture_status& seen, bool may_repair, const std::stop_token& stop
) {
    const auto db = open_capture_database(url, {.is_gateway = true, .stop = stop});
    // The script of a legacy capture has replaced some shared objects, too.
    const bool upgrades = db->generation() != capture_generation::current || seen.columns.empty();
    if (upgrades && may_repair) db->prepare();
    if (may_repair) db->update_shared_objects();
    if (db->generation() < capture_generation::previous) return {};
    const capture_list captures = db->status();
    const capture_status* status = captures.find(seen.stream);
    if (status == nullptr || !(status->is_outdated || status->needs_load())) return {};
    if (status->version != seen.version && !upgrades) throw capture_changed();
    for (const capture_problem& problem : status->problems)
        if (problem.needs_load() && status->is_outdated) db->record_problem(*status, problem.code);
    if (!may_repair) return {};

    capture_decision decision = plan_repair(*db, *status);
    if (decision.suspects_columns) db->record_problem(*status, "columns-changed");
    if (decision.verdict == capture_verdict::needs_operator) refuse_capture(decision.reason);
    capture_plan& plan = decision.plan;
    plan.is_refresh = decision.verdict == capture_verdict::live;
    const load_lease lease(*db, connector_of(url), plan.stream, false);
    if (status->is_outdated) db->install(plan);
    if (!plan.is_refresh) db->load(plan);
    repair_report report{!plan.is_refresh, status->columns};
    std::erase_if(report.lost_columns, [&plan](const std::string& name) {
        return has_name(plan.columns, name);
    });
    return report;
}

} // namespace streamld::store
