#pragma once
// Knows the rules, and finds the streams that are worth a look: those that have changed, those
// whose rule has, and those whose time has come. The store does not tell of changed rules, so they
// are read again and again. Calls throw store::error, and lose nothing by it. The keeper's.

#include "retention/agenda.hpp"
#include "retention/rule.hpp"
#include "retention/rule_page.hpp"
#include "retention/rule_registry.hpp"
#include "store/engine.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace streamld::retention {

/// Short, since a shutdown waits for a call, and so do other streams for one that is locked.
[[nodiscard]] inline store::deadline_t call_deadline() {
    return std::chrono::steady_clock::now() + std::chrono::seconds{2};
}

class lookout {
public:
    lookout(store::engine& engine, rule_registry& registry, agenda& due) noexcept
        : engine_(engine), registry_(registry), due_(due) {}

    /// Once a round: takes the rules and changes that have come since the last one.
    boost::asio::awaitable<void> catch_up(std::int64_t now);

    /// The configuration's rules and the store's for prefixes are the present ones afterwards.
    boost::asio::awaitable<void> refresh_common_rules();
    boost::asio::awaitable<void> refresh_own_rule(std::string stream);

    [[nodiscard]] const rule_table& rules() const noexcept { return rules_; }

    [[nodiscard]] bool has_rules() const { return !rules_.is_empty(); }

    [[nodiscard]] bool is_scanning() const noexcept { return !scans_.empty(); }

    // Each gives a few hundred streams at most.

    /// From the agenda, also those that do not exist.
    boost::asio::awaitable<std::vector<store::stream_info>> next_due();
    /// Under a prefix whose rule has changed.
    boost::asio::awaitable<std::vector<store::stream_info>> next_scanned();
    /// Of all, round and round: nobody tells of an empty stream that another program has made.
    boost::asio::awaitable<std::vector<store::stream_info>> next_patrolled();

private:
    struct scan {
        std::string prefix;
        std::string after;
    };

    boost::asio::awaitable<void> refresh_some_own_rules();
    boost::asio::awaitable<std::vector<store::stream_info>> advance(scan& list);
    void take(source from, const scope_range& range, std::span<const store::retention_rule> rules);
    void look_at(const store::retention_scope& scope);

    store::engine& engine_;
    rule_registry& registry_;
    agenda& due_;
    std::int64_t now_ = 0; // When the round began.
    rule_table rules_;
    std::shared_ptr<const settings> configured_; // What rules_ has of the configuration.
    std::string own_rules_from_;
    std::deque<scan> scans_;
    std::set<std::string> waiting_prefixes_; // Of the scans that have not begun.
    scan patrol_;
};

} // namespace streamld::retention
