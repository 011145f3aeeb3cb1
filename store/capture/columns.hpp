#pragma once
// Resolves the options --columns and --where against a table (docs/reference/capture.md). The
// functions only read the database, and throw errc::precondition with a reason for the operator.

#include "store/capture/database.hpp"

namespace streamld::store {

/// Returns the table's spelling of the name. A refusal lists the columns after `remedy`.
[[nodiscard]] std::string
require_column(const source_table& table, const std::string& name, const std::string& remedy);

/// `selection` is a value of --columns.
[[nodiscard]] std::vector<std::string>
select_columns(const source_table& table, const std::string& selection);

/// `options` has the values of --where.
[[nodiscard]] capture_conditions select_conditions(
    capture_database& db, const source_table& table, const std::vector<std::string>& options
);

/// Whether a value of the column's present type can meet a remembered condition.
[[nodiscard]] bool is_valid_condition(
    capture_database& db, const source_table& table, const capture_conditions::value_type& condition
);

/// A legacy capture has recorded only its --columns. With '*', its rows show what that meant.
[[nodiscard]] std::vector<std::string>
legacy_columns(capture_database& db, const capture_record& record, const source_table& table);

/// Refuses a new capture without --columns. It also needs --where if row-level security or another
/// capture withholds some of the table's rows.
void require_explicit_selection(capture_database& db, const capture_plan& plan);

/// The columns that the streams have published so far, and that a plan omits.
struct withdrawn_columns {
    std::vector<std::string> hidden;   // --columns omits them, and the table may still have them.
    std::vector<std::string> vanished; // A migration has dropped or renamed them.
};

[[nodiscard]] withdrawn_columns
find_withdrawn_columns(capture_database& db, const capture_plan& plan);

} // namespace streamld::store
