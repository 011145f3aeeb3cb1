#pragma once
// Inserts many rows with few statements, because starting a statement costs SQLite as much as
// inserting a row. OR FAIL spares SQLite the journal that it needs to undo a single statement, so
// the caller must roll back after an error. An instance is immutable, and must be static.

#include "store/sqlite/file/connection.hpp"

#include <algorithm>
#include <array>
#include <span>

namespace streamld::store::sqlite {

class bulk_insert {
public:
    bulk_insert(const std::string& table, const std::string& columns)
        : columns_(1 + static_cast<int>(std::count(columns.begin(), columns.end(), ','))) {
        std::string row = "(?";
        for (int column = 1; column < columns_; ++column)
            row += ", ?";
        const std::string start = "INSERT OR FAIL INTO " + table + " (" + columns + ") VALUES ";
        for (auto& [rows, sql] : statements_)
            for (std::size_t at = 0; at < rows; ++at)
                sql.append(at == 0 ? start : ", ").append(row).append(")");
    }

    /// bind(statement, first, row) must bind the row's values, starting at the parameter `first`.
    template <class Row, class Bind>
    void run(connection& db, std::span<const Row> rows, Bind bind) const {
        for (const auto& [count, sql] : statements_) {
            for (; rows.size() >= count; rows = rows.subspan(count)) {
                statement& insert = db.prepared(sql.c_str());
                for (std::size_t at = 0; at < count; ++at)
                    bind(insert, 1 + static_cast<int>(at) * columns_, rows[at]);
                insert.run();
            }
        }
    }

private:
    int columns_;
    std::array<std::pair<std::size_t, std::string>, 3> statements_{{{16, ""}, {4, ""}, {1, ""}}};
};

} // namespace streamld::store::sqlite
