#pragma once
// The rules of the store and of the configuration, and which of them holds for a stream: its own,
// else that of the longest prefix; of two with one scope the store's. Pure; one thread.

#include "retention/rule.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::retention {

/// The scopes of one kind with names from `from` on, and before `before`.
struct scope_range {
    bool of_prefixes = false;
    std::string from = {};
    std::optional<std::string> before = {};

    [[nodiscard]] bool contains(const store::retention_scope& scope) const noexcept {
        return scope.is_prefix == of_prefixes && scope.name >= from &&
               (!before || scope.name < *before);
    }
};

struct rule_change {
    store::retention_scope scope;
    bool is_removed = false;
};

class rule_table {
public:
    /// Within the range, the source has these rules now and no others. Returns what differs.
    std::vector<rule_change>
    replace(source from, const scope_range& range, std::span<const store::retention_rule> rules);

    [[nodiscard]] std::optional<sourced_rule> rule_for(std::string_view stream) const;

    /// The first ones in byte order of names; for each scope the one that holds.
    [[nodiscard]] std::vector<sourced_rule> list(bool of_prefixes, std::size_t limit) const;

    /// How many scopes have a rule.
    [[nodiscard]] std::size_t size(bool of_prefixes) const;

private:
    using by_name = std::map<std::string, store::retention_rule, std::less<>>;

    struct sources {
        by_name stored;
        by_name configured;
    };

    sources streams_;
    sources prefixes_;
};

} // namespace streamld::retention
