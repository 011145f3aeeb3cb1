#include "store/transfer/journal_origins.hpp"

#include <algorithm>
#include <sstream>

namespace streamld::store {

std::string format_origins(const journal_origins& origins) {
    std::string text;
    for (const journal_origin& origin : origins)
        text += (text.empty() ? "" : " ") + origin.epoch + ' ' + std::to_string(origin.through);
    return text;
}

journal_origins parse_origins(std::string_view text) {
    std::istringstream words{std::string(text)};
    journal_origins origins;
    for (journal_origin origin; words >> origin.epoch >> origin.through;)
        origins.push_back(origin);
    return origins;
}

std::string origins_record(const std::string& epoch, const journal_origins& origins) {
    return epoch + ' ' + format_origins(origins);
}

journal_origins origins_of(const journal_page& journal) {
    if (!journal.origins.starts_with(journal.epoch)) return {};
    return parse_origins(std::string_view(journal.origins).substr(journal.epoch.size()));
}

bool has_position(const journal_origins& origins, std::string_view epoch, std::int64_t position) {
    return std::any_of(origins.begin(), origins.end(), [&](const journal_origin& origin) {
        return origin.epoch == epoch && position <= origin.through;
    });
}

} // namespace streamld::store
