#pragma once
// Captures that become stale and are repaired, and the checks of what a reader is told about them.

#include "base/name_pattern.hpp"
#include "hub/subscription.hpp"
#include "simulation/world/ledger.hpp"

namespace streamld::simulation {

/// What the store reports now. The streams under "b." belong to a template.
[[nodiscard]] store::capture_list capture_statuses(const ledger& truth);

/// Checks the staleness signals of one subscription.
class staleness_checker {
public:
    /// The reader may read all streams of its pattern except `forbidden`.
    staleness_checker(
        const ledger& truth, const hub& shard_hub, const subscription& source, std::string forbidden
    );

    /// The response's header has reported the staleness.
    void start_stale() noexcept { is_stale_ = true; }

    void check_signal(bool is_stale);
    void check_at_rest() const;

private:
    [[nodiscard]] bool concerns_reader(const store::capture_status& capture) const;
    void check_has_repair(const stale_period& period) const;

    const ledger& ledger_;
    const hub& hub_;
    const subscription& source_;
    name_pattern names_;
    std::string forbidden_;
    bool is_stale_ = false;
    std::vector<std::size_t> reported_periods_;
};

} // namespace streamld::simulation
