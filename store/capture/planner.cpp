#include "store/capture/planner.hpp"

#include "store/capture/columns.hpp"
#include "store/capture/streams.hpp"
#include "store/capture/swaps.hpp"
#include "store/common/validation.hpp"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <sstream>

namespace streamld::store {

namespace {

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
    if (table->hides_rows)
        refuse_capture(
            "row-level security hides rows of " + table->name +
            " from this role; use a role with BYPASSRLS, or run ALTER TABLE with NO FORCE ROW "
            "LEVEL SECURITY"
        );
    return *table;
}

/// Returns the capture that writes to `stream`, or the table's only capture if `stream` is empty. A
/// removed capture counts only if the table has no other. A table that has taken the name of a
/// captured one can continue its capture.
std::optional<capture_record>
find_capture(capture_database& db, const std::string& table, const std::string& stream) {
    std::vector<capture_record> found = db.records();
    const bool has_own = std::ranges::count(found, table, &capture_record::table) > 0;
    std::erase_if(found, [&](const capture_record& each) {
        if (!stream.empty()) return each.stream != stream;
        return (has_own ? each.table : each.given_name) != table;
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
    if (record.table != table && record.given_name != table && record.is_active &&
        db.find_table(record.table))
        refuse_capture(
            "the stream '" + stream + "' already captures the table " + record.table +
            "; choose another stream with --stream, or first run `streamld capture STORE " +
            shell_argument(record.table) + " --remove`"
        );
    return record;
}

/// Adds the facts that the record does not have, and decides.
capture_decision examine(capture_database& db, capture_facts facts) {
    capture_plan& plan = facts.plan;
    const capture_record& record = facts.record;
    plan.moves =
        record.is_active && record.table != plan.table.name && record.given_name == plan.table.name;
    if (record.columns.empty() && !plan.sets_columns)
        facts.record.columns = legacy_columns(db, record, plan.table);
    facts.target = db.inspect_stream(plan.streams());
    if (record.identity != column_identity::traced || record.table != plan.table.name) {
        facts.is_table_empty = db.is_empty(plan.table);
        facts.has_published_rows = facts.target.exists && !db.newest_row(plan.streams()).empty();
    }
    for (const auto& condition : record.conditions)
        if (!is_valid_condition(db, plan.table, condition))
            facts.invalid_condition = condition_text(condition);
    for (;;) {
        capture_decision decision = decide_capture(facts);
        if (decision.needed_comparison)
            facts.rows = db.compare_rows(decision.plan, *decision.needed_comparison);
        else if (!decision.unchecked_hidden_columns.empty())
            facts.swaps =
                find_swapped_columns(db, decision.plan, decision.unchecked_hidden_columns);
        else
            return decision;
    }
}

void require_usable_stream(
    const capture_plan& plan, const target_stream& target, bool is_confirmed
) {
    if (target.is_closed)
        refuse_capture(
            "the stream '" + plan.stream + "' is closed; delete it, or choose another with --stream"
        );
    // An unrelated stream can have the table's name, and the load would delete its rows.
    if (target.has_events && !is_confirmed)
        refuse_capture(
            "the stream '" + plan.stream +
            "' already has events, which the capture would replace; use --stream to confirm this "
            "stream or to choose another"
        );
}

} // namespace

capture_plan plan_capture(capture_database& db, const capture_request& request) {
    // All later facts are at least as new as these versions.
    const capture_list captures = db.status();
    capture_plan plan{.table = require_source_table(db, request.table)};
    plan.stream = request.stream.empty() ? plan.table.plain_name : request.stream;
    auto existing = find_capture(db, plan.table.name, request.stream);
    if (!existing) existing = find_capture(db, plan.table.name, plan.stream);
    if (existing) plan.stream = existing->stream;
    require_stream_name(plan.stream);
    plan.tenant_column = find_tenant_column(plan, captures, existing.has_value());
    plan.name = capture_name(plan.stream);
    plan.given_name = plan.table.name;
    plan.sets_columns = !request.selection.empty();
    plan.selection = request.selection;
    if (plan.sets_columns) plan.columns = select_columns(plan.table, plan.selection);
    plan.chosen_at = std::chrono::duration_cast<std::chrono::milliseconds>(
                         std::chrono::system_clock::now().time_since_epoch()
    )
                         .count();
    plan.sets_conditions = !request.conditions.empty();
    plan.conditions = select_conditions(db, plan.table, request.conditions);
    for (const capture_record& record : db.records())
        if (plan.streams().contains(record.stream))
            plan.former_conditions.insert(record.conditions.begin(), record.conditions.end());

    const auto target = db.inspect_stream(plan.streams());
    require_free_streams(plan, captures, target);
    require_usable_stream(plan, target, existing || !request.stream.empty());
    if (!existing) {
        require_explicit_selection(db, plan);
        plan.is_new = true;
        return plan;
    }
    const capture_status* status = captures.find(plan.stream);
    if (status != nullptr) plan.expected_version = status->version;
    const capture_decision decision =
        examine(db, {*existing, status != nullptr ? *status : capture_status(), plan, true});
    if (decision.verdict == capture_verdict::needs_operator) refuse_capture(decision.reason);
    return decision.plan;
}

capture_plan plan_removal(
    capture_database& db, const capture_request& request, std::vector<std::string>& warnings
) {
    capture_plan plan{
        .table = {.name = captured_table_name(db, request.table)}, .stream = request.stream};
    const auto existing = find_capture(db, plan.table.name, request.stream);
    if (existing && (existing->is_active || request.is_dry_run)) {
        plan.stream = existing->stream;
    } else if (!request.is_dry_run) {
        refuse_capture("the table " + plan.table.name + " has no such capture");
    } else if (request.stream.empty()) {
        // A migration's reverse step is written before it is applied.
        plan.stream = require_source_table(db, request.table).plain_name;
        warnings.push_back(
            "the table has no capture yet, so this script is for the stream '" + plan.stream +
            "'; if the capture will have another name, repeat its --stream"
        );
    }
    plan.name = capture_name(plan.stream);
    return plan;
}

capture_decision plan_repair(capture_database& db, const capture_status& status) {
    const auto record = find_capture(db, status.table, status.stream);
    if (!record) throw capture_changed();
    const auto successor = db.find_table(record->given_name);
    capture_plan plan{
        .table = require_source_table(
            db, successor && successor->is_ordinary ? successor->name : record->table
        ),
        .stream = record->stream,
        .tenant_column = status.streams.is_prefix ? record->key.back() : "",
        .name = capture_name(record->stream),
        .given_name = record->given_name,
        .expected_version = status.version,
    };
    return examine(db, {*record, status, std::move(plan)});
}

} // namespace streamld::store
