#pragma once
// An import gives journal entries the positions that they had in the source, as long as the target
// has no entries of its own. The target keeps its journal epoch, and records the source as an
// origin. Positions of an origin are valid up to the last imported entry. Pure; any thread.

#include "store/backend/journal.hpp"

#include <string_view>

namespace streamld::store {

/// The key in the store's meta table that holds journal_page::origins.
inline constexpr const char* journal_origins_key = "journal_origins";

struct journal_origin {
    std::string epoch;
    std::int64_t through = 0;
};

/// In the order of the moves.
using journal_origins = std::vector<journal_origin>;

[[nodiscard]] std::string format_origins(const journal_origins& origins);
[[nodiscard]] journal_origins parse_origins(std::string_view text);

/// The value for journal_origins_key. It names the journal's epoch, so a restore invalidates it.
[[nodiscard]] std::string origins_record(const std::string& epoch, const journal_origins& origins);
[[nodiscard]] journal_origins origins_of(const journal_page& journal);

/// True if the origins include all entries of that journal up to `position`.
[[nodiscard]] bool
has_position(const journal_origins& origins, std::string_view epoch, std::int64_t position);

} // namespace streamld::store
