#include "store/capture/columns.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <set>
#include <sstream>
#include <strings.h>

namespace streamld::store {

namespace {

[[noreturn]] void require_explicit_columns(const std::string& reason) {
    refuse_capture(reason + "; choose the published columns with --columns");
}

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

/// Whether a row or the SQL of a trigger has a JSON member for each of the table's columns.
bool names_all_columns(std::string text, const source_table& table) {
    const auto is_escaped = [](char c) { return c == '\'' || c == '\\'; };
    std::erase_if(text, is_escaped);
    return std::ranges::all_of(table.columns, [&](std::string column) {
        std::erase_if(column, is_escaped);
        return text.find('"' + column + "\":") != std::string::npos;
    });
}

void require_nothing_hidden(capture_database& db, const capture_plan& plan) {
    const source_table& table = plan.table;
    const auto is_present = [&table](const auto& name) { return has_name(table.columns, name); };
    bool has_capture = false;
    for (const capture_record& record : db.records()) {
        has_capture |= record.table == table.name;
        if (record.is_restricted() && plan.streams().contains(record.stream))
            require_explicit_columns(
                "the earlier capture '" + record.stream + "' published only some columns"
            );
        if (!record.is_restricted() || db.find_table(record.table)) continue;
        const bool has_same_width =
            record.columns.size() + record.hidden_columns.size() == table.columns.size();
        const auto is_exposed = [&](const std::string& name) {
            return is_present(name) && !has_name(record.key, name);
        };
        if (std::ranges::all_of(split_selection(record.selection), is_present) ||
            ((record.is_active || has_same_width) &&
             std::ranges::any_of(record.hidden_columns, is_exposed)))
            refuse_capture(
                table.name + " may be the former table " + record.table + ", whose stream '" +
                record.stream +
                "' has only some columns; continue that stream with --stream, or start another "
                "with --columns"
            );
    }
    // A schema-only dump, or a copy of a table, has the triggers but no record.
    for (const std::string& sql : table.trigger_sql)
        if (!has_capture && !names_all_columns(sql, table))
            require_explicit_columns(table.name + " has triggers that publish only some columns");
    // The removal of a legacy capture has left only the stream and its rule.
    const target_stream target = db.inspect_stream(plan.streams());
    if (target.exists && target.keeps_latest &&
        !names_all_columns(db.newest_row(plan.streams()), table))
        require_explicit_columns(
            "an earlier capture may have hidden columns from the stream '" + plan.stream + "'"
        );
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

void require_no_earlier_conditions(capture_database& db, const capture_plan& plan) {
    const std::string remedy =
        "; choose the published rows with --where, or all of them with --where '*'";
    bool has_capture = false;
    for (const capture_record& record : db.records()) {
        has_capture |= record.table == plan.table.name;
        if (!record.conditions.empty() && (plan.streams().contains(record.stream) ||
                                           resembles_lost_table(db, record, plan.table)))
            refuse_capture(
                "the earlier capture '" + record.stream + "' of " + record.table +
                " published only rows with " + condition_text(*record.conditions.begin()) + remedy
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
    if (columns.empty()) require_explicit_columns("the published columns are unknown");
    return columns;
}

void require_nothing_withheld(capture_database& db, const capture_plan& plan) {
    if (!plan.sets_columns) require_nothing_hidden(db, plan);
    if (!plan.sets_conditions) require_no_earlier_conditions(db, plan);
}

std::vector<std::string> withdrawn_columns(capture_database& db, const capture_plan& plan) {
    const stream_range streams = plan.streams();
    if (!db.inspect_stream(streams).exists) return {};
    std::set<std::string> names;
    for (const capture_record& record : db.records())
        if (streams.contains(record.stream))
            names.insert(record.columns.begin(), record.columns.end());
    if (names.empty()) // A legacy capture and an imported stream have no list.
        for (const std::string& name : published_names(db.newest_row(streams)))
            names.insert(name);
    std::erase_if(names, [&plan](const std::string& name) {
        return has_name(plan.columns, name) || has_name(plan.address_columns(), name);
    });
    return {names.begin(), names.end()};
}

} // namespace streamld::store
