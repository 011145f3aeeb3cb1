#pragma once
// The queries of a carrier (store/transfer/carrier.hpp) that also work on format 1. Blocking; one
// thread. Throws store::error.

#include "store/postgres/libpq/cursor.hpp"

namespace streamld::store::postgres {

class transfer_reader {
public:
    explicit transfer_reader(blocking_connection& db);

    /// All later calls read one snapshot, through cursors on the server.
    void begin_snapshot(const std::string& url);

    [[nodiscard]] std::unique_ptr<row_cursor> scan(export_table table, const std::string& prefix);
    [[nodiscard]] std::unique_ptr<event_cursor> scan_events(const std::string& prefix);
    [[nodiscard]] std::unique_ptr<event_cursor> events(const std::vector<event_range>& ranges);
    [[nodiscard]] journal_page journal();

private:
    bool assign_queued_positions(const std::string& url, const std::string& function);
    cursor open_cursor(const std::string& select, const std::string& prefix, int fetched_rows);

    blocking_connection& db_;
    std::string tables_;       // A WITH clause that hides the differences between the formats.
    bool counts_queue_ = true; // The head of the journal includes the queued entries.
    std::size_t cursors_ = 0;
};

} // namespace streamld::store::postgres
