#pragma once
// Decides which columns a capture publishes, so that a hidden column stays hidden
// (docs/guides/capture.md). The functions only read the database, and throw errc::precondition with
// a reason for the operator.

#include "store/capture/database.hpp"

namespace streamld::store {

[[noreturn]] void refuse_capture(const std::string& reason);

/// Returns the table's spelling of the name. A refusal lists the columns after `remedy`.
[[nodiscard]] std::string
require_column(const source_table& table, const std::string& name, const std::string& remedy);

/// `selection` is a value of --columns.
[[nodiscard]] std::vector<std::string>
select_columns(const source_table& table, const std::string& selection);

/// Returns the columns that the capture has published, unless their names may now denote others.
[[nodiscard]] std::vector<std::string>
remembered_columns(capture_database& db, const capture_record& record, const capture_plan& plan);

/// Returns why the table's values suggest that a hidden column has taken a published name, or that
/// another column has taken the name in the template. Otherwise returns an empty string.
[[nodiscard]] std::string
find_swapped_column(capture_database& db, const capture_record& record, const capture_plan& plan);

/// Refuses a new capture of all columns if an earlier capture seems to have hidden some of them.
void require_nothing_hidden(capture_database& db, const capture_plan& plan);

/// Returns a column that matches the streams if the template's column does not, or an empty string.
[[nodiscard]] std::string find_former_tenant_column(capture_database& db, capture_plan plan);

/// Returns the columns that the streams have published so far, and that the plan omits.
[[nodiscard]] std::vector<std::string>
withdrawn_columns(capture_database& db, const capture_plan& plan);

[[nodiscard]] bool has_name(const std::vector<std::string>& names, const std::string& name);

} // namespace streamld::store
