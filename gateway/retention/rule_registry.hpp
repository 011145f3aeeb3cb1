#pragma once
// What the keeper shares with the rest of the process: the configuration's rules, the streams that
// have changed, and what rules have removed. One per process; any thread.

#include "retention/holds.hpp"
#include "retention/outage_watch.hpp"
#include "retention/rule.hpp"
#include "retention/settings.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace streamld::retention {

struct removals {
    std::int64_t events = 0; // Also those that an expired stream still had.
    std::int64_t streams = 0;
};

struct changed_streams {
    using name_set = std::set<std::string, std::less<>>;

    name_set committed;
    name_set local;
    bool is_incomplete = false; // Any other may have changed, too.
};

/// As the keeper's last round has left them.
struct keeper_figures {
    std::size_t stream_rules = 0;
    std::size_t prefix_rules = 0;
    std::vector<sourced_rule> first_prefix_rules; // Few enough for a label each.
    std::uint64_t failures = 0;
    std::int64_t delay_ms = 0;    // For how long the most overdue stream has waited.
    std::vector<hold> holds = {}; // Those of the leader, which can be another gateway.
};

class rule_registry {
public:
    static constexpr std::size_t changed_names_max = 131'072;

    void configure(settings changed);
    [[nodiscard]] std::shared_ptr<const settings> configured() const;

    /// Only the leader records commits, so other gateways' publishers take no lock.
    void want_commits(bool are_wanted) noexcept { are_commits_wanted_ = are_wanted; }

    /// Any writer has published to the stream, or closed or deleted it.
    void note_commit(std::string_view stream);
    /// This gateway has created the stream or holds a key in it. Other gateways are not notified.
    void note_change(std::string_view stream);
    void note_unknown_changes();
    [[nodiscard]] changed_streams take_changes();

    void count(const sourced_rule& by, removals removed);
    /// The rule is gone; what it has removed stays in the sum of all.
    void forget(const store::retention_scope& scope, source from);
    [[nodiscard]] removals removed_by(const sourced_rule& which) const;
    [[nodiscard]] removals removed_by_all() const;

    void report(keeper_figures now);
    [[nodiscard]] keeper_figures figures() const;

    outage_watch outages;

    // For the metrics.
    std::atomic<std::uint64_t> expired_keys{0};
    std::atomic<std::uint64_t> abandoned_streams{0};

private:
    using rule_key = std::tuple<std::string, bool, source>;

    void add_name(changed_streams::name_set& names, std::string_view stream);

    std::atomic<bool> are_commits_wanted_{false};
    mutable std::mutex mutex_; // Guards what follows; held for a look-up only.
    std::shared_ptr<const settings> configured_ = std::make_shared<const settings>();
    changed_streams changed_;
    std::map<rule_key, removals> removed_;
    removals removed_by_all_;
    keeper_figures figures_;
};

} // namespace streamld::retention
