#pragma once
// The store's rules, a page at a time. Any thread.

#include "retention/rule.hpp"
#include "retention/rule_registry.hpp"
#include "store/backend/rule_store.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace streamld::retention {

inline constexpr std::size_t page_rules_max = 1000;

struct rule_page {
    scope_range range; // It has all rules of this range. The next page begins at `before`.
    std::vector<store::retention_rule> rules;
};

boost::asio::awaitable<rule_page> read_rule_page(
    store::rule_store& engine, bool of_prefixes, std::string from, store::deadline_t deadline
);

/// The page of all rules for prefixes.
boost::asio::awaitable<rule_page>
read_prefix_rules(store::rule_store& engine, store::deadline_t deadline);

/// The page of this stream's own rule, if it has one.
boost::asio::awaitable<rule_page>
read_own_rule(store::rule_store& engine, std::string stream, store::deadline_t deadline);

/// Returns the stored or configured rule that currently applies to the stream.
boost::asio::awaitable<std::optional<sourced_rule>> read_effective_rule(
    store::rule_store& engine,
    const rule_registry& registry,
    std::string stream,
    store::deadline_t deadline
);

} // namespace streamld::retention
