#include "store/capture/columns.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <map>
#include <sstream>
#include <strings.h>

namespace streamld::store {

namespace {

std::vector<std::string> split_selection(const std::string& selection) {
    std::vector<std::string> names;
    std::istringstream list(selection);
    for (std::string name; std::getline(list, name, ',');)
        names.push_back(without_spaces(name));
    return names;
}

/// Returns the names of the members of a captured row.
std::vector<std::string> published_names(const std::string& payload) {
    boost::system::error_code ignored;
    const boost::json::parse_options options{.max_depth = 64, .allow_invalid_utf8 = true};
    const boost::json::value row = boost::json::parse(payload, ignored, {}, options);
    std::vector<std::string> names;
    if (row.is_object())
        for (const auto& member : row.get_object())
            names.emplace_back(member.key());
    return names;
}

/// Whether the table may be that of a capture whose own table has disappeared.
bool resembles_lost_table(
    capture_database& db, const capture_record& record, const source_table& table
) {
    const auto is_present = [&table](const std::string& name) {
        return has_name(table.columns, name);
    };
    const std::vector<std::string> names = record.all_columns();
    return 2 * std::ranges::count_if(names, is_present) > std::ssize(names) &&
           !db.find_table(record.table);
}

void require_no_protected_rows(capture_database& db, const capture_plan& plan) {
    const std::string remedy =
        "; choose the published rows with --where, or all of them with --where '*'";
    if (plan.table.has_row_security && !plan.is_template())
        refuse_capture(
            plan.table.name +
            " has row-level security, which does not apply to a stream's readers" + remedy +
            "; if the policies only separate owners, use a template such as --stream " +
            shell_argument(plan.table.plain_name + ".{owner}")
        );
    bool has_capture = false;
    for (const capture_record& record : db.records()) {
        has_capture |= record.table == plan.table.name;
        if (!record.conditions.empty() &&
            (record.table == plan.table.name || plan.streams().contains(record.stream) ||
             resembles_lost_table(db, record, plan.table)))
            refuse_capture(
                "the capture '" + record.stream + "' of " + record.table +
                " has published only rows with " + condition_text(*record.conditions.begin()) +
                remedy
            );
    }
    for (const std::string& sql : plan.table.trigger_sql)
        if (!has_capture && sql.find(conditions_comment) != std::string::npos)
            refuse_capture(plan.table.name + " has triggers that publish only some rows" + remedy);
    if (db.inspect_stream(plan.streams()).was_filtered)
        refuse_capture(
            "the stream '" + plan.stream +
            "' was imported from a capture that published only some rows" + remedy
        );
}

} // namespace

std::string
require_column(const source_table& table, const std::string& name, const std::string& remedy) {
    if (has_name(table.columns, name)) return name;
    if (has_name(table.virtual_columns, name))
        refuse_capture("triggers cannot read the virtual column '" + name + "'; make it STORED");
    std::string names;
    for (const std::string& column : table.columns) {
        if (::strcasecmp(column.c_str(), name.c_str()) == 0) return column;
        names.append(names.empty() ? "" : ", ").append(column);
    }
    refuse_capture(table.name + " has no column named '" + name + "'; " + remedy + ": " + names);
}

std::vector<std::string> select_columns(const source_table& table, const std::string& selection) {
    if (selection == "*") return table.columns;
    std::vector<std::string> columns;
    for (const std::string& name : split_selection(selection))
        if (auto column = require_column(table, name, "set --columns to some of");
            !has_name(columns, column))
            columns.push_back(std::move(column));
    return columns;
}

capture_conditions select_conditions(
    capture_database& db, const source_table& table, const std::vector<std::string>& options
) {
    capture_conditions conditions;
    if (options == std::vector<std::string>{"*"}) return conditions;
    for (const std::string& option : options) {
        auto [name, value] = parse_condition(option);
        const std::string column = require_column(table, name, "--where must name one of");
        if (value && *value != "true" && *value != "false")
            value = db.normalize(table, column, *value);
        if (conditions.emplace(column, value).first->second != value)
            refuse_capture(
                "--where gives the column '" + column + "' two values, but all conditions must hold"
            );
    }
    return conditions;
}

bool is_valid_condition(
    capture_database& db, const source_table& table, const capture_conditions::value_type& condition
) {
    const auto is_possible = [&](const std::string& text) {
        try {
            return db.normalize(table, condition.first, text) == text;
        } catch (const error& fault) {
            if (fault.which() != errc::precondition) throw;
            return false;
        }
    };
    if (!has_name(table.columns, condition.first)) return false;
    const auto& value = condition.second;
    return !value || is_possible(*value) || (value == "true" && is_possible("1")) ||
           (value == "false" && is_possible("0"));
}

std::vector<std::string>
legacy_columns(capture_database& db, const capture_record& record, const source_table& table) {
    if (record.is_restricted() || record.identity == column_identity::traced)
        return select_columns(table, record.selection);
    auto columns = published_names(db.newest_row({record.stream}));
    if (columns.empty())
        refuse_capture("the published columns are unknown; choose them with --columns");
    return columns;
}

void require_explicit_selection(capture_database& db, const capture_plan& plan) {
    if (!plan.sets_columns)
        refuse_capture(
            "a new capture needs --columns, because subscribers see every column that it "
            "publishes; choose some of " +
            shell_argument(selection_of(plan.table.columns)) + ", or all of them with --columns '*'"
        );
    if (!plan.sets_conditions) require_no_protected_rows(db, plan);
}

withdrawn_columns find_withdrawn_columns(capture_database& db, const capture_plan& plan) {
    const stream_range streams = plan.streams();
    const auto is_published = [&plan](const std::string& name) {
        return has_name(plan.columns, name) || has_name(plan.address_columns(), name);
    };
    std::map<std::string, std::string> names; // The present name of each published column.
    bool may_be_renamed = false;
    for (const capture_record& record : db.records()) {
        if (!streams.contains(record.stream)) continue;
        for (const std::string& name : record.columns) {
            const auto renamed = record.present_names.find(name);
            names[name] = renamed == record.present_names.end() ? name : renamed->second;
        }
        for (const std::string& name : plan.table.columns)
            may_be_renamed |= !is_published(name) && !has_name(record.all_columns(), name);
    }
    // A legacy capture and an imported stream have no list.
    if (names.empty() && db.inspect_stream(streams).exists)
        for (const std::string& name : published_names(db.newest_row(streams)))
            names[name] = name;
    withdrawn_columns found;
    for (const auto& [former, present] : names) {
        if (is_published(present) || is_published(former)) continue;
        // An empty name shows that the column was dropped.
        const bool exists =
            has_name(plan.table.columns, present) || (may_be_renamed && !present.empty());
        (exists && plan.sets_columns ? found.hidden : found.vanished).push_back(former);
    }
    return found;
}

} // namespace streamld::store
