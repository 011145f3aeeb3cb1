#include "retention/rule_page.hpp"

#include <utility>

namespace streamld::retention {

boost::asio::awaitable<rule_page> read_rule_page(
    store::rule_store& engine, bool of_prefixes, std::string from, store::deadline_t deadline
) {
    rule_page page;
    page.range = {of_prefixes, from};
    page.rules = co_await engine.rules(of_prefixes, std::move(from), page_rules_max + 1, deadline);
    if (page.rules.size() > page_rules_max) {
        page.range.before = std::move(page.rules.back().scope.name);
        page.rules.pop_back();
    }
    co_return page;
}

boost::asio::awaitable<rule_page>
read_prefix_rules(store::rule_store& engine, store::deadline_t deadline) {
    rule_page all = co_await read_rule_page(engine, true, "", deadline);
    while (all.range.before) {
        const rule_page more = co_await read_rule_page(engine, true, *all.range.before, deadline);
        all.rules.insert(all.rules.end(), more.rules.begin(), more.rules.end());
        all.range.before = more.range.before;
    }
    co_return all;
}

boost::asio::awaitable<rule_page>
read_own_rule(store::rule_store& engine, std::string stream, store::deadline_t deadline) {
    rule_page page;
    page.range = scope_range::only({stream, false});
    page.rules = co_await engine.rules(false, stream, 1, deadline);
    if (!page.rules.empty() && page.rules.front().scope.name != stream) page.rules.clear();
    co_return page;
}

boost::asio::awaitable<std::optional<sourced_rule>> read_effective_rule(
    store::rule_store& engine,
    const rule_registry& registry,
    std::string stream,
    store::deadline_t deadline
) {
    const auto own = co_await read_own_rule(engine, stream, deadline);
    const auto common = co_await read_prefix_rules(engine, deadline);
    const auto configured = registry.configured();
    rule_table rules;
    for (const auto* const page : {&own, &common}) {
        rules.replace(source::store, page->range, page->rules);
        rules.replace(source::configuration, page->range, configured->rules);
    }
    co_return rules.rule_for(stream);
}

} // namespace streamld::retention
