#pragma once
// Renews this gateway's leases, and expires the keys and streams that are due in the store. Every
// gateway does so, and the store applies each expiry once. One per process, on the main thread.

#include "base/periodic_task.hpp"
#include "retention/leases.hpp"
#include "retention/rule_registry.hpp"

#include <chrono>
#include <vector>

namespace streamld::retention {

class expirer final : public periodic_task {
public:
    expirer(
        boost::asio::io_context& loop,
        store::retention_store& engine,
        lease_registry& leases,
        rule_registry& rules,
        std::chrono::milliseconds abandon_timeout
    );

    /// Also expires the keys of the connections that the drain has ended.
    boost::asio::awaitable<void> join() override;

private:
    void request_round();
    boost::asio::awaitable<void> run_round();
    boost::asio::awaitable<void> update_leases();
    boost::asio::awaitable<void> save_updates();
    boost::asio::awaitable<bool> expire();

    store::retention_store& engine_;
    lease_registry& leases_;
    rule_registry& rules_;
    clock::time_point renewed_at_ = clock::now();
    clock::time_point lapses_at_ = clock::time_point::max(); // The deadline of the current renewal.
    std::vector<store::lease_request> updates_; // The next round continues after a failure.
    bool has_work_ = false;
    bool has_failed_ = false;
};

} // namespace streamld::retention
