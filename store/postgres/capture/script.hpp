#pragma once
// Generates the SQL that calls the functions of this directory's SQL files for one capture. Pure
// functions; any thread.

#include "store/capture/plan.hpp"

#include <string>

namespace streamld::store::postgres {

/// Creates or replaces the objects that all captures share.
[[nodiscard]] std::string shared_capture_sql();

/// Adds the indexes that the tables of an earlier script lack. It blocks all captured writes.
[[nodiscard]] std::string add_capture_indexes_sql();

/// The arguments `p_table` and `p_spec`.
[[nodiscard]] std::string capture_arguments_sql(const capture_plan& plan);

/// The script of --print, which also loads the rows.
[[nodiscard]] std::string install_capture_sql(const capture_plan& plan);

/// Replaces the triggers and the capture's record.
[[nodiscard]] std::string attach_capture_sql(const capture_plan& plan, bool sets_rule);

/// Needs no shared_capture_sql(), and does nothing in a database that has never had a capture.
[[nodiscard]] std::string remove_capture_sql(const capture_plan& plan);

} // namespace streamld::store::postgres
