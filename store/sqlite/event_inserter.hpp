#pragma once
// Puts events into their table, many with one statement: beginning and ending one costs SQLite as
// much as a row does. Part of a ledger, on its thread.

#include "store/engine.hpp"
#include "store/sqlite/file/connection.hpp"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace streamld::store::sqlite {

class event_inserter {
public:
    explicit event_inserter(connection& db);

    /// A transaction begins, in this millisecond of the second `now`. What an earlier one left
    /// behind is forgotten.
    void begin(std::int64_t now, std::int16_t millisecond);

    /// The request's events get the ids after `last_id`. It must live until finish() or begin().
    void add(const append_request& request, std::int64_t last_id);

    /// All that was added is in the table afterwards.
    void finish();

private:
    struct row {
        std::int64_t id = 0;
        const new_event* event = nullptr; // Null: no row.
        std::string_view content_type;    // Empty: the default.
        bool is_json = false;
    };

    static void bind(statement& insert, int first, const row& from);
    void insert_many(std::span<const row> rows);

    statement insert_one_;
    statement insert_many_;
    std::vector<row> rows_;
};

} // namespace streamld::store::sqlite
