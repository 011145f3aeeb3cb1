#include "store/capture/columns.hpp"

#include "store/errors.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <cstdlib>
#include <map>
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
    for (std::string name; std::getline(list, name, ',');) {
        name.erase(0, name.find_first_not_of(' '));
        names.push_back(name.erase(name.find_last_not_of(' ') + 1));
    }
    return names;
}

boost::json::object parse_captured_row(std::string json) {
    // SQLite's rows have unescaped control characters.
    std::ranges::replace_if(
        json, [](unsigned char c) { return c < ' '; }, ' '
    );
    boost::system::error_code ignored;
    const boost::json::parse_options options{.max_depth = 64, .allow_invalid_utf8 = true};
    boost::json::value row = boost::json::parse(json, ignored, {}, options);
    return row.is_object() ? std::move(row.get_object()) : boost::json::object();
}

/// A change of a column's type can turn 5 into "5" or 5.0, which all give the same text here.
std::string comparable_text(const boost::json::value& value) {
    std::string text(value.is_string() ? std::string(value.get_string()) : serialize(value));
    std::erase_if(text, [](unsigned char c) { return c <= ' '; });
    char* end = nullptr;
    const long double number = std::strtold(text.c_str(), &end);
    return text.empty() || *end != '\0' ? text : std::to_string(number);
}

/// A legacy capture has recorded only its --columns. With '*', its rows show what that meant.
std::vector<std::string>
legacy_columns(capture_database& db, const capture_record& record, const source_table& table) {
    if (record.is_restricted() || record.identity == column_identity::same)
        return select_columns(table, record.selection);
    std::vector<std::string> columns;
    for (const auto& member : parse_captured_row(db.newest_row({record.stream})))
        columns.emplace_back(member.key());
    if (columns.empty()) require_explicit_columns("the published columns are unknown");
    return columns;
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

/// Whether most of the table's rows are already in the streams that the plan gives them.
bool has_published_routes(capture_database& db, const capture_plan& plan) {
    const std::vector<row_pair> rows = db.sample_rows(plan);
    const auto is_published = [](const row_pair& row) { return row.published.starts_with('{'); };
    return 2 * std::ranges::count_if(rows, is_published) > std::ssize(rows);
}

} // namespace

bool has_name(const std::vector<std::string>& names, const std::string& name) {
    return std::ranges::count(names, name) > 0;
}

/// A migration may add or move any number of rows, so only a better fit of another column is
/// suspect.
std::string find_former_tenant_column(capture_database& db, capture_plan plan) {
    if (!plan.is_template() || has_published_routes(db, plan)) return {};
    const std::string named = plan.tenant_column;
    for (const std::string& column : plan.table.columns) {
        plan.tenant_column = column;
        if (column != named && has_published_routes(db, plan)) return column;
    }
    return {};
}

std::vector<std::string> withdrawn_columns(capture_database& db, const capture_plan& plan) {
    const stream_range streams = plan.streams();
    if (!db.inspect_stream(streams).exists) return {};
    std::set<std::string> names;
    for (const capture_record& record : db.records())
        if (streams.contains(record.stream))
            names.insert(record.columns.begin(), record.columns.end());
    if (names.empty()) // A legacy capture and an imported stream have no list.
        for (const auto& member : parse_captured_row(db.newest_row(streams)))
            names.emplace(member.key());
    std::erase_if(names, [&plan](const std::string& name) {
        return has_name(plan.columns, name) || has_name(plan.address_columns(), name);
    });
    return {names.begin(), names.end()};
}

void refuse_capture(const std::string& reason) {
    throw error(errc::precondition, reason);
}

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

std::vector<std::string>
remembered_columns(capture_database& db, const capture_record& record, const capture_plan& plan) {
    const source_table& table = plan.table;
    auto columns = record.columns.empty() ? legacy_columns(db, record, table) : record.columns;
    auto required = columns;
    // A hidden column that is gone may have been renamed to a published one.
    if (record.is_restricted() && record.identity == column_identity::unknown)
        required.insert(required.end(), record.hidden_columns.begin(), record.hidden_columns.end());
    const std::string previous = " (the selection was '" + record.selection + "')";
    const auto missing = std::ranges::find_if(required, [&table](const std::string& column) {
        return !has_name(table.columns, column);
    });
    if (missing != required.end())
        require_explicit_columns(
            table.name + " no longer has the column '" + *missing + "'" + previous
        );
    if (record.identity == column_identity::changed)
        require_explicit_columns(
            "a published column of " + table.name +
            " was renamed or replaced, or differs from the stream in most rows" + previous
        );
    if (!record.key.empty() && record.key != plan.address_columns())
        require_explicit_columns("the primary key of " + table.name + " has changed" + previous);
    return columns;
}

std::string
find_swapped_column(capture_database& db, const capture_record& record, const capture_plan& plan) {
    if (record.identity == column_identity::same) return {};
    if (const std::string former = find_former_tenant_column(db, plan); !former.empty())
        return "the streams match the column '" + former + "' instead of '" + plan.tenant_column +
               "', so rows may go to the wrong tenants; withdraw their grants, and confirm the "
               "change with --columns and "
               "--drop-history";
    if (!record.is_restricted()) return {};
    const std::vector<row_pair> rows = db.sample_rows(plan);
    std::map<std::string, int> differences;
    std::map<std::string, int> equal_values; // Other than null and the empty text.
    int compared = 0;
    for (const row_pair& row : rows) {
        const auto stored = parse_captured_row(row.stored);
        const auto published = parse_captured_row(row.published);
        if (stored.empty() || published.empty()) continue;
        ++compared;
        for (const auto& member : stored) {
            const auto* before = published.if_contains(member.key());
            const std::string text = comparable_text(member.value());
            if (before == nullptr || comparable_text(*before) != text)
                ++differences[member.key()];
            else if (!text.empty() && !before->is_null())
                ++equal_values[member.key()];
        }
    }
    const std::string consequence = " of " + plan.table.name +
                                    " differs from the stream in most rows, so it may have hidden "
                                    "values; choose the published columns with --columns";
    if (compared == 0 && !rows.empty() && !db.newest_row(plan.streams()).empty())
        return "the primary key" + consequence;
    const auto swapped = std::ranges::find_if(differences, [&](const auto& column) {
        // Two columns that are mostly empty agree in most rows, even if they were swapped.
        return 2 * column.second > compared || column.second > equal_values[column.first] + 1;
    });
    return swapped == differences.end() ? "" : "the column '" + swapped->first + "'" + consequence;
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

} // namespace streamld::store
