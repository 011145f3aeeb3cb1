#pragma once
// Reads a row of either database into a row type, whose members take the columns in order:
//
//   bool, integers and enumerations: one integer or boolean column
//   std::string and std::string_view: one text or binary column
//   structs and tuples: the columns of their members
//   std::optional<T>: the columns of T. It is empty if the first of them is NULL.
//
// Any other member keeps its default value if its column is NULL. A view is valid as long as the
// row. Pure; any thread.

#include <boost/pfr/core.hpp>

#include <string_view>
#include <tuple>
#include <type_traits>

namespace streamld::store {

/// Several template arguments stand for a tuple of them.
template <class First, class... Rest>
using row_of = std::conditional_t<sizeof...(Rest) == 0, First, std::tuple<First, Rest...>>;

template <class Row, class Visit>
void for_each_member(Row& row, const Visit& visit) {
    if constexpr (std::is_aggregate_v<Row>)
        boost::pfr::for_each_field(row, visit);
    else
        std::apply([&](auto&... members) { (visit(members), ...); }, row);
}

/// Reads the columns from `column` on, and returns the number of the next one. `source` has
/// is_null(), integer() and bytes() of a column. The last two return 0 or an empty view for NULL.
template <class Source, class T>
int read_columns(const Source& source, T& value, int column = 0) {
    if constexpr (requires { value.has_value(); }) {
        const bool is_null = source.is_null(column);
        const int next = read_columns(source, value.emplace(), column);
        if (is_null) value.reset();
        return next;
    } else if constexpr (std::is_constructible_v<std::string_view, T>) {
        if (value.empty() || !source.is_null(column)) value = source.bytes(column);
        return column + 1;
    } else if constexpr (std::is_scalar_v<T>) {
        if (value == T{} || !source.is_null(column)) value = static_cast<T>(source.integer(column));
        return column + 1;
    } else {
        for_each_member(value, [&](auto& part) { column = read_columns(source, part, column); });
        return column;
    }
}

} // namespace streamld::store
