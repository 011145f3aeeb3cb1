#pragma once
// Publishes the changes of an application's table to a stream, by means of triggers. These
// functions open the store themselves and block. They throw store::error with a detail for the
// operator. This header is not installed.

#include "store/capture/status.hpp"
#include "store/job.hpp"

#include <cstdint>
#include <stop_token>
#include <string>
#include <vector>

namespace streamld::store {

/// What becomes of the earlier events. By default, they are dropped if the capture now hides
/// something that they contain, and the command is refused if something else may need them.
enum class history_choice { automatic, drop, keep };

/// An empty `stream`, `selection` or `conditions` keeps the value of the table's existing capture.
/// A new capture needs `selection`, and its other defaults are the table's name and all rows.
struct capture_request {
    std::string table;
    std::string stream;
    std::string selection;               // Column names separated by commas, or "*".
    std::vector<std::string> conditions; // Each is COLUMN=VALUE, or the only one is "*".
    bool is_dry_run = false;             // Only generate the SQL.
    history_choice history = history_choice::automatic;
    job_watch watch; // Receives the progress of the load, in rows.
};

struct capture_report {
    std::string table;
    std::string stream;
    std::string tenant_column; // Set if a capture is installed, and `stream` is a template.
    std::string sql;
    std::vector<std::string> key;
    std::vector<std::string> columns;
    std::vector<std::string> hidden_columns;
    std::vector<std::string> conditions;
    std::vector<std::string> resolved; // The problems that the capture no longer has.
    std::vector<std::string> warnings;
    std::int64_t rows = 0; // The number of rows in the stream after the load.
    bool had_rule = false;
    bool drops_history = false;
};

struct repair_report {
    bool has_loaded = false;
    std::vector<std::string> lost_columns; // Published names that the table no longer has.
};

/// Installs or updates the triggers, and publishes the differences between table and stream.
capture_report install_capture(const std::string& url, const capture_request& request);

/// Drops the triggers. The stream and its retention rule remain.
capture_report remove_capture(const std::string& url, const capture_request& request);

/// A gateway's work on a capture that is stale or outdated: it updates the triggers, and reloads a
/// stale stream. Throws errc::precondition if an operator must act, and errc::busy if it should be
/// called again. Without `may_repair`, it only keeps the problems listed.
repair_report repair_capture(
    const std::string& url, const capture_status& seen, bool may_repair, const std::stop_token& stop
);

} // namespace streamld::store
