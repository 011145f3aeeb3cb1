#pragma once
// Elects one leader among the gateways that have the same rules in their settings, and would
// therefore make the same decisions. The election only saves work: applying a rule twice is
// harmless. The keeper owns it. Single thread.
//
// The lease is in streamld.meta. A new leader begins with a scan of all streams that have a rule.
// The other gateways handle only the empty streams that they create, and record the keys that they
// hold. SQLite has no lease, because renewals would compete with the application for the write
// lock.

#include "retention/settings.hpp"
#include "store/backend/retention_store.hpp"

#include <chrono>

namespace streamld::retention {

class leader_lease {
public:
    explicit leader_lease(store::retention_store& store);

    /// Returns true if this gateway must apply the rules. Call it in every round.
    boost::asio::awaitable<bool> claim(const settings& configured, std::string report);

    /// Reports that rules could not be applied. While that persists, any other gateway can take the
    /// lease, and this one keeps trying until one does.
    void note_failure() noexcept;

    /// Lets another gateway take over without waiting for the lease to expire.
    boost::asio::awaitable<void> release();

private:
    store::retention_store& store_;
    store::leader_claim claim_;
    bool is_held_ = false;
    std::chrono::steady_clock::time_point renew_at_;
    std::chrono::steady_clock::time_point first_failure_; // Of the latest series.
    std::chrono::steady_clock::time_point last_failure_;
    // This doubles with each handover, because the cause can affect all gateways, and each new
    // leader checks all streams. A success does not reset it, because other batches succeed while
    // one stream keeps failing. It is reset after a long time without a handover.
    std::chrono::seconds tolerated_failure_{0};
    std::chrono::steady_clock::time_point reset_tolerance_at_;
};

} // namespace streamld::retention
