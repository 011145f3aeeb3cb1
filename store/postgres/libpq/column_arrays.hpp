#pragma once
// Collects rows as one array parameter per column, so that one statement can process all of them
// with unnest(). A value; any thread.

#include "store/postgres/libpq/query.hpp"

namespace streamld::store::postgres {

class column_arrays {
public:
    column_arrays(std::initializer_list<type_oid> types) : columns_(types.begin(), types.end()) {}

    template <class... Value>
    void add_row(const Value&... values) {
        auto column = columns_.begin();
        (add(*column++, values), ...);
    }

    [[nodiscard]] query to_query(std::string sql) const {
        query statement(std::move(sql));
        bind_to(statement);
        return statement;
    }

    /// Adds the arrays as further parameters, and returns their placeholders, such as "$3, $4".
    std::string bind_to(query& statement) const {
        std::string placeholders;
        for (array_builder column : columns_) {
            statement.array(std::move(column));
            placeholders += placeholders.empty() ? "$" : ", $";
            placeholders += std::to_string(statement.parameters().size());
        }
        return placeholders;
    }

    /// Adds the statement unless there are no rows.
    void append_query(std::vector<query>& to, const std::string& sql) const {
        if (columns_.front().size() > 0) to.push_back(to_query(sql));
    }

private:
    static void add(array_builder& column, const auto& value) { column.add(value); }

    static void add(array_builder& column, const std::optional<std::int64_t>& value) {
        if (value) return column.add(*value);
        column.add_null();
    }

    std::vector<array_builder> columns_;
};

} // namespace streamld::store::postgres
