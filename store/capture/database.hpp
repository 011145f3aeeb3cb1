#pragma once
// The interface through which store/capture/operations.cpp inspects and changes a database. Each engine
// implements it in its capture/database.cpp. All calls block, and throw store::error with a detail for the
// operator. docs/development/storage.md describes the steps of an installation.

#include "store/capture/status.hpp"
#include "store/errors.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace streamld::store {

struct capture_options {
    // A gateway leaves the retention rule alone, and waits only briefly for a
    // lock.
    bool is_gateway = false;
    std::stop_token stop; // Makes the current call throw.

    /// On Postgres, the application's writers queue behind a waiting lock request.
    [[nodiscard]] std::chrono::milliseconds lock_timeout() const noexcept {
        return std::chrono::milliseconds(is_gateway ? 100 : 10'000);
    }
};

struct source_table {
    std::string name; // On Postgres, it is qualified and quoted.
    std::string plain_name;
    std::vector<std::string> columns;
    std::vector<std::string> virtual_columns; // Not in `columns`: triggers cannot read them.
    std::vector<std::string> key;
    std::vector<std::string> trigger_sql; // One text for each set of capture triggers.
    bool is_ordinary = true;              // False for views, virtual tables and our own tables.
    bool has_deferrable_key = false;
    std::vector<std::string> warnings;
};

/// Whether the published names still denote the columns that were selected.
enum class column_identity { same, unknown, changed };

/// What the store remembers of a capture, also after its removal. The lists are empty for a legacy
/// capture.
struct capture_record {
    std::string stream;
    std::string table; // The table that has the triggers, or else the remembered one.
    std::string remembered_table;
    std::string selection;
    std::vector<std::string> key;
    std::vector<std::string> columns;
    std::vector<std::string> hidden_columns;
    bool is_active = true;
    column_identity identity = column_identity::unknown;
    bool has_disabled_triggers = false;

    /// `row` has the members up to `identity`, as text.
    static capture_record from_row(const std::vector<std::string>& row) {
        const auto identity =
            row.at(8) == "same" ? column_identity::same : column_identity::changed;
        return {
            row[0],
            row[1],
            row[2],
            row[3],
            parse_column_names(row[4]),
            parse_column_names(row[5]),
            parse_column_names(row[6]),
            row[7] == "1",
            row[8].empty() ? column_identity::unknown : identity};
    }

    [[nodiscard]] bool is_restricted() const noexcept { return selection != "*"; }

    [[nodiscard]] std::vector<std::string> all_columns() const {
        std::vector<std::string> names = columns;
        names.insert(names.end(), hidden_columns.begin(), hidden_columns.end());
        return names;
    }
};

/// A prefix exists if any stream has it, and is never closed.
struct target_stream {
    bool exists = false;
    bool has_events = false;
    bool is_closed = false;
    bool has_rule = false;
    bool keeps_latest = false;
    bool has_lossy_inner_rule = false; // A rule for a part of the prefix lacks keepLatest.
};

struct capture_plan {
    source_table table;
    std::string stream;
    std::string tenant_column; // Set if `stream` is a template.
    std::string name; // The prefix of the names of the capture's objects. It needs no quotes.
    std::string selection;
    std::vector<std::string> columns;
    bool is_explicit = false;     // The selection was given, so it may widen the previous one.
    bool is_refresh = false;      // No load follows, so the problems with single rows remain.
    bool restores_deleted = true; // The load recreates the deleted streams of tenants.
    std::string expected_version; // If set, install() fails unless capture_status has this one.

    [[nodiscard]] bool is_template() const noexcept { return !tenant_column.empty(); }

    [[nodiscard]] stream_range streams() const { return stream_range::of(stream, is_template()); }

    /// The columns that select a row's key and stream. A capture_record has them as its `key`.
    [[nodiscard]] std::vector<std::string> address_columns() const {
        std::vector<std::string> names = table.key;
        if (is_template()) names.push_back(tenant_column);
        return names;
    }
};

/// A row as JSON, in the table and in the stream. `published` is empty if the stream lacks it.
struct row_pair {
    std::string stored;
    std::string published;
};

/// The current rows of the streams, by where a plan would publish them.
struct route_counts {
    std::int64_t same = 0;
    std::int64_t moved = 0;   // To another stream, or to none.
    std::int64_t deleted = 0; // The table has no row with the key.

    [[nodiscard]] bool have_most_moved() const noexcept { return moved > same; }
};

class capture_database {
public:
    virtual ~capture_database() = default;

    virtual std::optional<source_table> find_table(const std::string& name) = 0;
    virtual target_stream inspect_stream(const stream_range& streams) = 0;
    virtual std::vector<capture_record> records() = 0;
    virtual capture_list status() = 0;
    virtual bool is_empty(const source_table& table) = 0;
    /// Returns the payload of the newest row, or an empty string.
    virtual std::string newest_row(const stream_range& streams) = 0;
    virtual std::int64_t count_rows(const stream_range& streams) = 0;
    /// Returns up to 1,000 random rows of the table that belong to a stream.
    virtual std::vector<row_pair> sample_rows(const capture_plan& plan) = 0;
    virtual route_counts count_routes(const capture_plan& plan) = 0;

    /// The scripts contain no transaction control, so that a migration tool can run them.
    virtual std::string install_sql(const capture_plan& plan) = 0;
    virtual std::string remove_sql(const capture_plan& plan) = 0;

    // Only the following functions write.

    /// Creates the store and the objects that all captures share. The next three need them.
    virtual void prepare() = 0;
    /// Keeps a problem listed until the next load. Fails if the capture has changed meanwhile.
    virtual void record_problem(const capture_status& capture, const std::string& code) = 0;
    /// Installs the triggers, in one short transaction.
    virtual void install(const capture_plan& plan) = 0;
    /// Publishes the differences between table and stream in batches, and ends the stale state.
    virtual void load(const capture_plan& plan) = 0;
    virtual void remove(const capture_plan& plan) = 0;

protected:
    /// The caller must hold a lock that keeps the capture from changing. An empty version passes.
    void require_version(const std::string& stream, const std::string& version) {
        if (version.empty()) return;
        const capture_list captures = status();
        const capture_status* capture = captures.find(stream);
        if (capture == nullptr || capture->version != version)
            throw error(errc::busy, "the table or its capture has changed again");
    }
};

} // namespace streamld::store
