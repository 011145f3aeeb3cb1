#pragma once
// The values that describe a table, what the store remembers of its capture, and the capture that
// is about to be installed. Any thread.

#include "store/capture/conditions.hpp"
#include "store/capture/status.hpp"

#include <map>
#include <string>
#include <vector>

namespace streamld::store {

struct source_table {
    std::string name; // On Postgres, it is qualified and quoted.
    std::string plain_name;
    std::vector<std::string> columns;
    std::vector<std::string> virtual_columns; // Not in `columns`: triggers cannot read them.
    std::vector<std::string> key;
    std::vector<std::string> trigger_sql; // One text for each set of capture triggers.
    bool is_ordinary = true;              // False for views, virtual tables and our own tables.
    bool has_deferrable_key = false;
    bool has_row_security = false;
    bool hides_rows = false; // Row-level security applies to our role.
    std::vector<std::string> warnings;
};

/// What the catalog or the triggers show about the columns that a capture uses.
enum class column_identity {
    traced,  // capture_record::present_names has what became of each.
    unknown, // Only the names remain, as after a rebuild.
    changed, // Some name denotes another column, but it is not known which.
};

/// The first members of capture_record, as text. The lists are JSON arrays.
struct capture_record_row {
    std::string stream;
    std::string table;
    std::string given_name;
    std::string selection;
    std::string key;
    std::string columns;
    std::string hidden_columns;
    std::string is_active;
    std::string identity;
};

/// What the store remembers of a capture, also after its removal. The lists are empty for a legacy
/// capture.
struct capture_record {
    std::string stream;
    std::string table;      // The table that has the triggers, or else the one that had them last.
    std::string given_name; // The table's name when the command last ran.
    std::string selection;
    std::vector<std::string> key; // See capture_plan::address_columns().
    std::vector<std::string> columns;
    std::vector<std::string> hidden_columns;
    bool is_active = true;
    column_identity identity = column_identity::unknown;
    // By remembered name; empty for a dropped column. A column without an entry has kept its name.
    std::map<std::string, std::string> present_names;
    std::vector<std::string> added_columns; // Those that the catalog shows to be newer.
    capture_conditions conditions;
    bool has_disabled_triggers = false;

    static capture_record from_row(const capture_record_row& row);

    [[nodiscard]] bool is_restricted() const noexcept { return selection != "*"; }

    [[nodiscard]] std::vector<std::string> all_columns() const;
};

/// A prefix exists if any stream has it, and is never closed.
struct target_stream {
    bool exists = false;
    bool has_events = false;
    bool is_closed = false;
    bool has_rule = false;
    bool keeps_latest = false;
    bool was_filtered = false; // An import has brought the rows of a capture with conditions.
};

/// What depends on the earlier events of a capture's streams.
struct history_use {
    bool has_default_rule = false; // It is the rule that a capture saves, and the only one.
    std::string consumer;          // A consumer of the streams or of a matching pattern, or empty.
    bool is_being_dropped = false; // A command has hidden something, and was interrupted.
};

/// What an installation records for history_use::is_being_dropped.
enum class history_step { none, begin_drop, finish };

struct capture_plan {
    source_table table;
    std::string stream;
    std::string tenant_column; // Set if `stream` is a template.
    std::string name; // The prefix of the names of the capture's objects. It needs no quotes.
    std::string given_name;
    std::string selection;
    std::vector<std::string> columns;
    capture_conditions conditions;
    capture_conditions former_conditions; // The remembered ones, which a printed script may remove.
    bool sets_columns = false;            // --columns was given, so it may widen the selection.
    bool sets_conditions = false;         // --where was given, so it may widen the conditions.
    // When the command ran, in milliseconds since 1970. A printed script does not publish a column
    // that was hidden by a later command or script.
    std::int64_t chosen_at = 0;
    bool is_new = false;        // The store remembers no such capture.
    bool drops_history = false; // Only for a printed script.
    history_step history = history_step::none;
    bool moves = false;           // The triggers are on a table that has lost the given name.
    bool is_refresh = false;      // No load follows, so the problems with single rows remain.
    std::string expected_version; // If set, install() fails unless capture_status has this one.

    [[nodiscard]] bool is_template() const noexcept { return !tenant_column.empty(); }

    [[nodiscard]] stream_range streams() const { return stream_range::of(stream, is_template()); }

    /// The primary key, followed by the tenant's column.
    [[nodiscard]] std::vector<std::string> address_columns() const;
    /// The address columns and those of the conditions, each once.
    [[nodiscard]] std::vector<std::string> routing_columns() const;
};

/// The result of comparing all rows of a plan's table with the current rows of its streams.
struct row_comparison {
    std::int64_t published = 0; // The rows of the streams.
    std::int64_t selected = 0;  // The rows of the table that the plan would publish.
    std::int64_t stayed = 0;    // Published rows that have the same tenant in the table.
    std::int64_t moved = 0;     // Published rows that have another tenant there, or none.
    std::int64_t unchanged = 0; // Selected rows that their stream has with the same values.

    [[nodiscard]] bool have_most_moved() const noexcept { return moved > stayed; }
};

/// Comparing only the tenants is faster, and leaves row_comparison::unchanged at zero.
enum class comparison_depth { tenants, values };

/// Selects rows by whether a published column still has the value that the stream has for it.
enum class published_value { changed, unchanged };

/// Of the selected `rows`, the hidden column has that value of the stream in `matches`.
struct column_match {
    std::string published;
    std::string hidden;
    std::int64_t rows = 0;
    std::int64_t matches = 0;
};

/// Throws errc::precondition with a reason for the operator.
[[noreturn]] void refuse_capture(const std::string& reason);

[[nodiscard]] bool has_name(const std::vector<std::string>& names, const std::string& name);

/// Returns the value of --columns that names these columns.
[[nodiscard]] std::string selection_of(const std::vector<std::string>& columns);

/// Removes the spaces around a name or a value of an option.
[[nodiscard]] std::string without_spaces(std::string text);

/// Quotes an argument of a command that the user may paste into a shell.
[[nodiscard]] std::string shell_argument(const std::string& text);

} // namespace streamld::store
