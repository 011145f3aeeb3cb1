#pragma once
// Inserts many rows with few statements, because starting a statement costs SQLite as much as
// inserting a row. OR FAIL spares SQLite the journal that it needs to undo a single statement, so
// the caller must roll back after an error. An instance is immutable, and must be static.

#include "store/sqlite/file/connection.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <span>
#include <vector>

namespace streamld::store::sqlite {

class bulk_insert {
public:
    /// `target` is a table with a list of columns, and `row` has their values in parentheses. Each
    /// row binds its own `?` parameters. They can follow ?1, ?2 and so on, which all rows share.
    bulk_insert(const std::string& target, std::string_view row)
        : parameters_(static_cast<int>(std::count(row.begin(), row.end(), '?'))) {
        std::string values(row);
        for (std::string& sql : statements_) {
            sql.append("INSERT OR FAIL INTO ").append(target).append(" VALUES ").append(values);
            values += ", " + values;
        }
    }

    /// bind(statement, first, row) must bind the row's values, starting at the parameter `first`.
    template <class Row, class Bind, class... Shared>
    void run(connection& db, const std::vector<Row>& rows, Bind bind, Shared... shared) const {
        constexpr int shared_count = sizeof...(shared);
        for (std::span rest(rows); !rest.empty();) {
            const auto power =
                std::min<std::size_t>(std::bit_width(rest.size()), statements_.size()) - 1;
            const std::size_t count = std::size_t{1} << power;
            statement& insert = db.prepared(statements_[power].c_str()).bind_from(1, shared...);
            int first = 1 + shared_count;
            for (const Row& row : rest.first(count)) {
                bind(insert, first, row);
                first += parameters_ - shared_count;
            }
            insert.run();
            rest = rest.subspan(count);
        }
    }

private:
    int parameters_;
    std::array<std::string, 7> statements_; // For 1, 2, 4 and so on up to 64 rows.
};

} // namespace streamld::store::sqlite
