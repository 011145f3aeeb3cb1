#include "hub/pattern/grant_index.hpp"

#include "hub/pattern/pattern_subscription.hpp"

namespace streamld {

void grant_index::add(const name_set& granted, pattern_subscription& reader) {
    for (const std::string& pattern : granted.patterns()) {
        audience& group = audiences_[pattern];
        if (group.readers.empty() && name_set::has_wildcard(pattern))
            wildcards_.add(name_pattern::of(pattern), &group);
        group.readers.push_back(&reader);
    }
}

void grant_index::remove(const name_set& granted, pattern_subscription& reader) {
    for (const std::string& pattern : granted.patterns()) {
        const auto group = audiences_.find(pattern);
        std::erase(group->second.readers, &reader);
        if (!group->second.readers.empty()) continue;
        if (name_set::has_wildcard(pattern))
            wildcards_.remove(name_pattern::of(pattern), &group->second);
        audiences_.erase(group);
    }
}

void grant_index::record(
    std::string_view stream, const journal_place& before, const journal_place& place
) {
    const auto extend = [&](audience* group) {
        if (!group->match_index) {
            group->match_index = matches_.size();
            matches_.push_back({group, before});
        }
        matches_[*group->match_index].last = place;
    };
    if (stream.empty())
        for (auto& each : audiences_)
            extend(&each.second);
    if (const auto exact = audiences_.find(stream); exact != audiences_.end())
        extend(&exact->second);
    wildcards_.visit(stream, extend);
}

std::vector<pattern_subscription*> grant_index::announce() {
    std::vector<pattern_subscription*> readers;
    for (const match& each : std::exchange(matches_, {})) {
        each.readable_by->match_index.reset();
        for (pattern_subscription* const reader : each.readable_by->readers) {
            reader->expect_items(each.before_first, each.last);
            readers.push_back(reader);
        }
    }
    return readers;
}

} // namespace streamld
