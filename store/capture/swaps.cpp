#include "store/capture/swaps.hpp"

#include <algorithm>

namespace streamld::store {

// Comparing every pair in every row would be slow, so the changed values select the suspects first.
std::vector<column_match> find_swapped_columns(
    capture_database& db, capture_plan plan, const std::vector<std::string>& hidden
) {
    auto suspects = db.match_columns(plan, hidden, published_value::changed);
    std::erase_if(suspects, [](const column_match& pair) { return 2 * pair.matches <= pair.rows; });
    if (suspects.empty()) return {};

    std::erase_if(plan.columns, [&](const std::string& name) {
        return std::ranges::count(suspects, name, &column_match::published) == 0;
    });
    for (const column_match& unchanged : db.match_columns(plan, hidden, published_value::unchanged))
        std::erase_if(suspects, [&](const column_match& changed) {
            return changed.published == unchanged.published && changed.hidden == unchanged.hidden &&
                   changed.matches + unchanged.matches <= unchanged.rows;
        });
    return suspects;
}

} // namespace streamld::store
