#include "rules/table.hpp"

#include <algorithm>
#include <iterator>

namespace streamld::retention {

namespace {

using rules_by_name = std::map<std::string, store::retention_rule, std::less<>>;

const store::retention_rule* longest_prefix(const rules_by_name& rules, std::string_view name) {
    // Each prefix of the name is also one of what it shares with its nearest neighbour below.
    for (auto above = rules.upper_bound(name); above != rules.begin();
         above = rules.upper_bound(name)) {
        const auto& [neighbour, rule] = *std::prev(above);
        if (name.starts_with(neighbour)) return &rule;
        name = {name.begin(), std::ranges::mismatch(name, neighbour).in1};
    }
    return nullptr;
}

} // namespace

std::vector<rule_change> rule_table::replace(
    source from, const scope_range& range, std::span<const store::retention_rule> rules
) {
    sources& both = range.of_prefixes ? prefixes_ : streams_;
    by_name& known = from == source::store ? both.stored : both.configured;
    std::map<std::string_view, const store::retention_rule*> fresh;
    for (const auto& rule : rules)
        if (range.contains(rule.scope)) fresh.emplace_hint(fresh.end(), rule.scope.name, &rule);

    std::vector<rule_change> changes;
    auto old = known.lower_bound(range.from);
    const auto remove_old = [&] {
        changes.push_back({old->second.scope, true});
        old = known.erase(old);
    };
    for (const auto& [name, rule] : fresh) {
        while (old != known.end() && old->first < name)
            remove_old();
        if (old == known.end() || old->second != *rule) {
            changes.push_back({rule->scope, false});
            old = known.insert_or_assign(old, rule->scope.name, *rule);
        }
        ++old;
    }
    while (old != known.end() && range.contains(old->second.scope))
        remove_old();
    return changes;
}

std::optional<sourced_rule> rule_table::rule_for(std::string_view stream) const {
    if (const auto own = streams_.stored.find(stream); own != streams_.stored.end())
        return sourced_rule{own->second, source::store};
    if (const auto own = streams_.configured.find(stream); own != streams_.configured.end())
        return sourced_rule{own->second, source::configuration};
    const auto* const stored = longest_prefix(prefixes_.stored, stream);
    const auto* const configured = longest_prefix(prefixes_.configured, stream);
    if (configured && (!stored || configured->scope.name.size() > stored->scope.name.size()))
        return sourced_rule{*configured, source::configuration};
    if (stored) return sourced_rule{*stored, source::store};
    return std::nullopt;
}

std::vector<sourced_rule> rule_table::list(bool of_prefixes, std::size_t limit) const {
    const sources& both = of_prefixes ? prefixes_ : streams_;
    std::vector<sourced_rule> all;
    for (auto each = both.stored.begin(); each != both.stored.end() && all.size() < limit; ++each)
        all.push_back({each->second, source::store});
    for (const auto& [name, rule] : both.configured)
        if (!both.stored.contains(name)) all.push_back({rule, source::configuration});
    std::ranges::sort(all, {}, [](const sourced_rule& each) -> std::string_view {
        return each.rule.scope.name;
    });
    if (all.size() > limit) all.resize(limit);
    return all;
}

std::size_t rule_table::size(bool of_prefixes) const {
    const sources& both = of_prefixes ? prefixes_ : streams_;
    std::size_t scopes = both.stored.size();
    for (const auto& [name, rule] : both.configured)
        if (!both.stored.contains(name)) ++scopes;
    return scopes;
}

} // namespace streamld::retention
