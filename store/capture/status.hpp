#pragma once
// The health of a capture (docs/guides/capture.md). Each engine reads it at its poll interval, and
// passes it to store_observer::captures_inspected(). These are values, for any thread. This header
// is not installed.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::store {

/// Which release has created the objects that all captures of a database share.
enum class capture_generation {
    none,
    legacy,   // Without capture_record.
    previous, // Without conditions.
    current,
};

/// The streams that a capture owns: one stream, or all that begin with the prefix of a template.
struct stream_range {
    std::string low;
    bool is_prefix = false;

    /// `stream` is the value of --stream.
    [[nodiscard]] static stream_range of(const std::string& stream, bool is_template);
    /// The exclusive upper bound, in byte order.
    [[nodiscard]] std::string high() const;
    [[nodiscard]] bool contains(std::string_view stream) const noexcept;

    friend bool operator==(const stream_range&, const stream_range&) = default;
};

/// A row of the view capture_problems.
struct capture_problem {
    std::string code;
    std::int64_t changes = 0; // The number of changes that were not published, if it is known.
    std::string last_key;
    bool is_closed_tenant = false; // The other tenants' streams stay live.

    /// False for a problem with single rows, and for a change that leaves the stream correct.
    [[nodiscard]] bool makes_stale() const noexcept;
    /// Whether a comparison of table and stream resolves it. That is so for all that make it stale.
    [[nodiscard]] bool needs_load() const noexcept;
    [[nodiscard]] std::string description() const;
    /// What an operator must do, unless a gateway repairs the capture.
    [[nodiscard]] std::string_view remedy() const noexcept;

    friend bool operator==(const capture_problem&, const capture_problem&) = default;
};

struct capture_status {
    std::string stream; // The stream or the template, which identifies the capture.
    stream_range streams;
    std::string table;
    // The published columns. Empty for a capture of an earlier release that is not upgraded yet.
    std::vector<std::string> columns;
    std::vector<capture_problem> problems;
    bool is_outdated = false; // The triggers were generated for another definition of the table.
    std::string version;      // Changes with the table's definition, and with each installation.

    /// Whether the stream as a whole may differ from the table.
    [[nodiscard]] bool is_stale() const noexcept;
    [[nodiscard]] bool needs_load() const noexcept;
    [[nodiscard]] bool has_problem(std::string_view code) const noexcept;
    /// The name that a grant must cover to see the problems, which can name any tenant's keys.
    [[nodiscard]] std::string guarded_name() const;

    friend bool operator==(const capture_status&, const capture_status&) = default;
};

/// A row of the view capture_status, as text. A flag is set if it is "1".
struct capture_status_row {
    std::string stream;
    std::string table;
    std::string columns;
    std::string is_outdated;
    std::string version;
    std::string problem;
    std::string changes;
    std::string last_key;
    std::string is_template;
};

/// In byte order of stream names.
struct capture_list : std::vector<capture_status> {
    /// Returns the capture that publishes to the stream, or null.
    [[nodiscard]] const capture_status* find(std::string_view stream) const noexcept;

    /// The rows must be ordered by stream.
    void add_row(const capture_status_row& row, capture_generation generation);
};

/// Lists of column names are stored as JSON arrays.
[[nodiscard]] std::vector<std::string> parse_column_names(std::string_view json);
[[nodiscard]] std::string column_names_json(const std::vector<std::string>& names);

} // namespace streamld::store
