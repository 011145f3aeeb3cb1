#pragma once
// Implements capture_database::match_columns() with one scan of the table. Its memory does not
// depend on the number of rows. The call blocks, and throws store::error.

#include "store/sqlite/capture/script.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] std::vector<column_match> count_column_matches(
    connection& db,
    const capture_plan& plan,
    const std::vector<std::string>& hidden,
    published_value rows
);

} // namespace streamld::store::sqlite
