#include "store/capture/plan.hpp"

#include "store/errors.hpp"

#include <algorithm>
#include <cctype>

namespace streamld::store {

capture_record capture_record::from_row(const capture_record_row& row) {
    capture_record record{
        .stream = row.stream,
        .table = row.table,
        .given_name = row.given_name,
        .selection = row.selection,
        .key = parse_column_names(row.key),
        .columns = parse_column_names(row.columns),
        .hidden_columns = parse_column_names(row.hidden_columns),
        .is_active = row.is_active == "1",
    };
    if (row.identity == "traced") record.identity = column_identity::traced;
    if (row.identity == "changed") record.identity = column_identity::changed;
    return record;
}

std::vector<std::string> capture_record::all_columns() const {
    std::vector<std::string> names = columns;
    names.insert(names.end(), hidden_columns.begin(), hidden_columns.end());
    return names;
}

std::vector<std::string> capture_plan::address_columns() const {
    std::vector<std::string> names = table.key;
    if (is_template()) names.push_back(tenant_column);
    return names;
}

std::vector<std::string> capture_plan::routing_columns() const {
    std::vector<std::string> names = table.key;
    if (is_template() && !has_name(names, tenant_column)) names.push_back(tenant_column);
    for (const auto& condition : conditions)
        if (!has_name(names, condition.first)) names.push_back(condition.first);
    return names;
}

void refuse_capture(const std::string& reason) {
    throw error(errc::precondition, reason);
}

bool has_name(const std::vector<std::string>& names, const std::string& name) {
    return std::ranges::count(names, name) > 0;
}

std::string selection_of(const std::vector<std::string>& columns) {
    std::string list;
    for (const std::string& column : columns)
        list.append(list.empty() ? "" : ",").append(column);
    return list;
}

std::string without_spaces(std::string text) {
    text.erase(0, text.find_first_not_of(' '));
    return text.erase(text.find_last_not_of(' ') + 1);
}

std::string shell_argument(const std::string& text) {
    const auto is_plain = [](unsigned char c) {
        return std::isalnum(c) != 0 ||
               std::string_view("_.,:/@=-").find(static_cast<char>(c)) != std::string_view::npos;
    };
    if (std::ranges::all_of(text, is_plain)) return text;
    std::string quoted = "'";
    for (const char c : text)
        quoted += c == '\'' ? R"('\'')" : std::string(1, c);
    return quoted + "'";
}

} // namespace streamld::store
