#pragma once
// The table of rules by scope, for retention rules and for JSON Schemas. A scope is one stream or a
// prefix of stream names. A stream's own rule applies first, then the rule of the longest prefix. A
// stored rule overrides a configured rule with the same scope. Not thread-safe.

#include "store/retention.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::rules {

enum class source : std::uint8_t { store, configuration };

[[nodiscard]] constexpr std::string_view name_of(source from) noexcept {
    return from == source::store ? "store" : "configuration";
}

template <class Rule>
struct sourced {
    Rule rule;
    source from = source::store;

    friend bool operator==(const sourced&, const sourced&) = default;
};

/// The scopes of one kind whose names are at least `from` and less than `before`.
struct scope_range {
    bool of_prefixes = false;
    std::string from = {};
    std::optional<std::string> before = {};

    [[nodiscard]] static scope_range only(const store::retention_scope& scope) {
        return {scope.is_prefix, scope.name, scope.name + '\0'};
    }

    [[nodiscard]] bool contains(const store::retention_scope& scope) const noexcept {
        return scope.is_prefix == of_prefixes && scope.name >= from &&
               (!before || scope.name < *before);
    }
};

struct change {
    store::retention_scope scope;
    bool is_removed = false;
};

/// `Rule` is comparable for equality, and has a data member or a member function named `scope`.
template <class Rule>
class table {
public:
    /// Replaces the source's rules within `range`, and returns the scopes that changed. Rules
    /// outside the range are ignored.
    std::vector<change>
    replace(source from, const scope_range& range, std::span<const Rule> rules) {
        by_name& known = maps_[index_of(from, range.of_prefixes)];
        std::map<std::string_view, const Rule*> fresh;
        for (const Rule& rule : rules)
            if (range.contains(scope_of(rule)))
                fresh.emplace_hint(fresh.end(), scope_of(rule).name, &rule);

        std::vector<change> changes;
        auto old = known.lower_bound(range.from);
        const auto remove_old = [&] {
            changes.push_back({scope_of(old->second), true});
            old = known.erase(old);
        };
        for (const auto& [name, rule] : fresh) {
            while (old != known.end() && old->first < name)
                remove_old();
            if (old == known.end() || old->second != *rule) {
                changes.push_back({scope_of(*rule), false});
                old = known.insert_or_assign(old, std::string(name), *rule);
            }
            ++old;
        }
        while (old != known.end() && range.contains(scope_of(old->second)))
            remove_old();
        return changes;
    }

    /// Exchanges all rules of one source with `other`, in constant time.
    void swap(source from, table& other) noexcept {
        for (const auto index : {index_of(from, true), index_of(from, false)})
            maps_[index].swap(other.maps_[index]);
    }

    /// Returns the source's rule for exactly this scope, or null.
    [[nodiscard]] const Rule* find(source from, bool is_prefix, std::string_view name) const {
        const by_name& rules = maps_[index_of(from, is_prefix)];
        const auto found = rules.find(name);
        return found == rules.end() ? nullptr : &found->second;
    }

    /// Returns the rule that applies to the stream.
    [[nodiscard]] std::optional<sourced<Rule>> rule_for(std::string_view stream) const {
        for (const source from : {source::store, source::configuration})
            if (const Rule* const own = find(from, false, stream)) return sourced<Rule>{*own, from};
        const Rule* const stored = longest_prefix(source::store, stream);
        const Rule* const configured = longest_prefix(source::configuration, stream);
        if (configured &&
            (!stored || scope_of(*configured).name.size() > scope_of(*stored).name.size()))
            return sourced<Rule>{*configured, source::configuration};
        if (stored) return sourced<Rule>{*stored, source::store};
        return std::nullopt;
    }

    /// Returns the effective rule of each scope: prefixes first, then streams, each in byte order.
    [[nodiscard]] std::vector<sourced<Rule>> list(std::size_t limit = SIZE_MAX) const {
        std::vector<sourced<Rule>> all;
        for (const bool of_prefixes : {true, false}) {
            const by_name& configured = maps_[index_of(source::configuration, of_prefixes)];
            auto next = configured.begin();
            for (const auto& [name, rule] : maps_[index_of(source::store, of_prefixes)]) {
                if (all.size() >= limit) break;
                for (; next != configured.end() && next->first <= name; ++next)
                    if (next->first != name) all.push_back({next->second, source::configuration});
                all.push_back({rule, source::store});
            }
            for (; next != configured.end(); ++next)
                all.push_back({next->second, source::configuration});
        }
        if (all.size() > limit) all.resize(limit);
        return all;
    }

    /// Returns the number of scopes of one kind that have a rule.
    [[nodiscard]] std::size_t size(bool of_prefixes) const {
        std::size_t scopes = maps_[index_of(source::store, of_prefixes)].size();
        for (const auto& [name, rule] : maps_[index_of(source::configuration, of_prefixes)])
            if (!find(source::store, of_prefixes, name)) ++scopes;
        return scopes;
    }

    [[nodiscard]] bool is_empty() const { return size(true) + size(false) == 0; }

private:
    using by_name = std::map<std::string, Rule, std::less<>>;

    static const store::retention_scope& scope_of(const Rule& rule) {
        return std::invoke(&Rule::scope, rule);
    }

    static std::size_t index_of(source from, bool of_prefixes) noexcept {
        return (from == source::store ? 0U : 2U) + (of_prefixes ? 1U : 0U);
    }

    [[nodiscard]] const Rule* longest_prefix(source from, std::string_view name) const {
        const by_name& rules = maps_[index_of(from, true)];
        // If the preceding key does not match, only a prefix of the common part can match.
        for (auto above = rules.upper_bound(name); above != rules.begin();
             above = rules.upper_bound(name)) {
            const auto& [preceding, rule] = *std::prev(above);
            if (name.starts_with(preceding)) return &rule;
            name = {name.begin(), std::ranges::mismatch(name, preceding).in1};
        }
        return nullptr;
    }

    std::array<by_name, 4> maps_; // One for each source and kind of scope.
};

} // namespace streamld::rules
