#include "cli/client/table.hpp"

#include "base/printable.hpp"
#include "base/utf8.hpp"

#include <algorithm>
#include <string_view>

namespace streamld::app {

namespace {

constexpr std::string_view column_gap = "  ";

bool is_numbers(const table_rows& rows, std::size_t column) {
    return std::all_of(rows.begin() + 1, rows.end(), [column](const auto& row) {
        return row[column].find_first_not_of("0123456789") == std::string::npos;
    });
}

} // namespace

std::string in_columns(const table_rows& rows) {
    std::vector<std::string> lines(rows.size());
    for (std::size_t column = 0; column < rows.front().size(); ++column) {
        std::size_t width = 0;
        for (const auto& row : rows)
            width = std::max(width, count_code_points(printable(row[column])));
        const bool is_flush_right = is_numbers(rows, column);
        for (std::size_t i = 0; i < rows.size(); ++i) {
            const std::string cell = printable(rows[i][column]);
            const std::string space(width - count_code_points(cell), ' ');
            if (column > 0) lines[i] += column_gap;
            lines[i] += is_flush_right ? space + cell : cell + space;
        }
    }
    std::string text;
    for (const std::string& line : lines)
        text += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
    return text;
}

} // namespace streamld::app
