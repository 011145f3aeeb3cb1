#pragma once
// Reads the rows of a result, or of a cursor that was declared on the server, one at a time. It
// also implements the interface through which an export reads either engine. Blocking; one thread.

#include "store/postgres/libpq/blocking_connection.hpp"
#include "store/transfer/carrier.hpp"

namespace streamld::store::postgres {

class cursor final : public row_cursor {
public:
    explicit cursor(result rows = {}) : rows_(std::move(rows)) {}

    /// Runs `fetch` whenever it needs more rows.
    cursor(blocking_connection& db, std::string fetch) : db_(&db), fetch_(std::move(fetch)) {}

    bool next() override {
        if (++row_ == rows_.rows() && db_ != nullptr) {
            rows_ = db_->ask(fetch_);
            row_ = 0;
        }
        return row_ < rows_.rows();
    }

    /// As next(), but returns the row. Its views are valid until the next call.
    template <class Row>
    [[nodiscard]] std::optional<Row> next_row(call_site site = call_site::current()) {
        std::optional<Row> row;
        if (!next()) return row;
        if (row_ == 0) rows_.check<Row>(site);
        rows_.read(row.emplace(), row_, 0);
        return row;
    }

    [[nodiscard]] bool is_null(int column) const override { return rows_.is_null(row_, column); }

    [[nodiscard]] std::int64_t integer(int column) const override {
        return rows_.integer(row_, column);
    }

    [[nodiscard]] std::string_view bytes(int column) const override {
        return rows_.bytes(row_, column);
    }

private:
    blocking_connection* db_ = nullptr;
    std::string fetch_;
    result rows_;
    int row_ = -1;
};

} // namespace streamld::store::postgres
