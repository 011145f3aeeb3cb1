#pragma once
// Knows the rules, and finds the streams that are worth a look: those that have changed, those
// whose rule has, and those whose time has come. The store does not tell of changed rules, so they
// are read again and again. Calls throw store::error, and lose nothing by it. The keeper's.

#include "retention/agenda.hpp"
#include "retention/leases.hpp"
#include "retention/rule.hpp"
#include "retention/rule_page.hpp"
#include "retention/rule_registry.hpp"
#include "store/backend/backend.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace streamld::retention {

/// Publishers wait while a batch has locked their streams, so a batch must be short.
inline constexpr std::size_t batch_streams_max = 256;

/// The deadline is short, because a shutdown waits for the call.
[[nodiscard]] inline store::deadline_t call_deadline() {
    return std::chrono::steady_clock::now() + std::chrono::seconds{2};
}

class lookout {
public:
    lookout(
        store::backend& engine, rule_registry& registry, const lease_registry& leases, agenda& due
    ) noexcept
        : engine_(engine), registry_(registry), leases_(leases), due_(due) {}

    /// Each round begins with these two calls. A gateway that is not the leader schedules only the
    /// streams that it has created or in which it holds a key.
    boost::asio::awaitable<void> refresh_rules(std::int64_t now);
    void schedule_changes(bool is_leader);

    /// The configuration's rules and the store's for prefixes are the present ones afterwards.
    boost::asio::awaitable<void> refresh_common_rules();
    void
    update_own_rule(const std::string& stream, const std::optional<store::retention_rule>& rule);

    [[nodiscard]] bool is_leader() const noexcept { return is_leader_; }

    [[nodiscard]] const rule_table& rules() const noexcept { return rules_; }

    [[nodiscard]] bool has_rules() const { return !rules_.is_empty(); }

    [[nodiscard]] bool is_scanning() const noexcept { return !scans_.empty(); }

    /// Returns the next streams under a prefix whose rule has changed.
    boost::asio::awaitable<std::vector<std::string>> next_scanned(std::size_t limit);
    /// Searches one more page of all streams, because no notification reports an empty stream.
    boost::asio::awaitable<void> find_empty_streams();

    /// Makes a stream due, or schedules a scan of a prefix.
    void look_at(const store::retention_scope& scope);

private:
    struct scan {
        std::string prefix;
        std::string after;
    };

    boost::asio::awaitable<void> refresh_some_own_rules();
    boost::asio::awaitable<std::vector<store::stream_info>> advance(scan& list, std::size_t limit);
    void take(source from, const scope_range& range, std::span<const store::retention_rule> rules);
    void schedule_if_ending(const std::string& stream);
    void cancel_scans() noexcept;

    store::backend& engine_;
    rule_registry& registry_;
    const lease_registry& leases_;
    agenda& due_;
    bool is_leader_ = false;
    bool has_changed_prefix_ = false; // Since the last call of schedule_changes().
    bool has_ending_rule_ = false;    // A rule that closes or deletes streams has been seen.
    std::int64_t now_ = 0;            // When the round began.
    rule_table rules_;
    std::shared_ptr<const settings> configured_; // What rules_ has of the configuration.
    std::string own_rules_from_;
    std::deque<scan> scans_;
    std::set<std::string> waiting_prefixes_; // Of the scans that have not begun.
    scan patrol_;
};

} // namespace streamld::retention
