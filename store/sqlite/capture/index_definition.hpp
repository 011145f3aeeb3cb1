#pragma once
// Extracts the expressions and the condition from a CREATE INDEX statement, because no pragma
// returns them. The statement must be one that SQLite has accepted. Pure functions; any thread.

#include <string>
#include <string_view>
#include <vector>

namespace streamld::store::sqlite {

/// The SQL fragments contain no comments, sort orders or table qualifiers.
struct index_definition {
    std::vector<std::string> terms;
    std::string condition;          // Empty unless the index is partial.
    std::vector<std::string> words; // The unquoted tokens of the terms and the condition.

    /// Can also return true for a function or a string that has the column's name.
    [[nodiscard]] bool mentions(const std::string& column) const;
};

[[nodiscard]] index_definition parse_index_definition(std::string_view sql);

} // namespace streamld::store::sqlite
