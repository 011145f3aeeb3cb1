#pragma once
// What a sample of rows shows about a table whose columns no catalog can trace, as after a rebuild.
// The application may have written to the table meanwhile, so a difference alone proves nothing.
// Pure; any thread.

#include "store/capture/plan.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace streamld::store {

/// A row of the table, and the current row of the streams that has its key.
struct sampled_row {
    std::string key;
    bool belongs = true; // It has a tenant, and meets the conditions.
    std::string stored;  // A JSON object with all columns. A long value may be cut short.
    std::string stream;  // Empty if no stream has the key.
    std::string published;
};

/// Returns the names of the members of a captured row.
[[nodiscard]] std::vector<std::string> published_names(const std::string& payload);

/// Each function that returns a column returns an empty string if there is none.
class row_evidence {
public:
    /// The plan must outlive this object.
    row_evidence(const std::vector<sampled_row>& sample, const capture_plan& plan);

    /// Whether some rows belong to a stream, but none of the sample is published.
    [[nodiscard]] bool has_only_unpublished_rows() const;
    /// Whether most of the rows that belong to a stream are published with their present values.
    [[nodiscard]] bool continues_streams() const;

    /// The number of published rows, and of those in which the column disagrees with the stream.
    [[nodiscard]] std::ptrdiff_t count_compared() const;
    [[nodiscard]] std::ptrdiff_t count_changed(const std::string& column) const;
    /// The number of rows that belong to a stream, but are not published.
    [[nodiscard]] std::ptrdiff_t count_unpublished() const;
    /// Whether a row that is not new has begun or ceased to meet the conditions.
    [[nodiscard]] bool has_changed_membership() const;
    /// An unpublished column that has the stream's values of `column`. Unless it is in `hidden`, a
    /// column that has only one value does not count, because that may be the default of a new one.
    [[nodiscard]] std::string
    find_holder_of(const std::string& column, const std::vector<std::string>& hidden) const;
    /// A column that names the streams of most rows, while the template's column does not.
    [[nodiscard]] std::string find_former_tenant_column() const;
    /// A column that separates published from unpublished rows better than that of the condition.
    [[nodiscard]] std::string find_former_condition_column(const std::string& column) const;
    /// Whether the condition admits unpublished rows, and excludes few or none that seem older.
    [[nodiscard]] bool has_lost_values(const std::string& column) const;

private:
    using values = std::map<std::string, std::string>; // Comparable texts by column.

    struct row {
        bool belongs = true;
        bool is_published = false;
        std::optional<long double> number; // A numeric key shows which of two rows is older.
        std::string tenant;                // From the name of its stream.
        values stored;
        values published;
    };

    [[nodiscard]] std::ptrdiff_t count(const std::function<bool(const row&)>& is_counted) const;
    [[nodiscard]] std::ptrdiff_t count_published(const std::function<bool(const row&)>& is_counted
    ) const;
    /// Whether the row would meet the condition on `column` if that were on `substitute`.
    [[nodiscard]] bool
    meets(const row& one, const std::string& column, const std::string& substitute) const;

    const capture_plan& plan_;
    std::vector<row> rows_;
};

} // namespace streamld::store
