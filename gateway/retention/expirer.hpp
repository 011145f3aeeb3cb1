#pragma once
// Renews this gateway's leases, and expires the keys and streams that are due in the store. Every
// gateway does so, and the store applies each expiry once. One per process, on the main thread.

#include "base/frequent_warning.hpp"
#include "base/nursery.hpp"
#include "base/turn.hpp"
#include "retention/leases.hpp"
#include "retention/rule_registry.hpp"

#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <optional>
#include <vector>

namespace streamld::retention {

class expirer {
public:
    expirer(
        boost::asio::io_context& loop,
        store::engine& engine,
        lease_registry& leases,
        rule_registry& rules,
        std::chrono::milliseconds abandon_timeout
    );

    void start();
    /// Call this after the drain. It expires the keys of the connections that have just ended.
    boost::asio::awaitable<void> finish();

private:
    using clock = std::chrono::steady_clock;

    void wake();
    boost::asio::awaitable<void> run();
    boost::asio::awaitable<void> update_leases();
    boost::asio::awaitable<void> save_updates();
    boost::asio::awaitable<void> expire();
    void record_failure(const char* reason);

    store::engine& engine_;
    lease_registry& leases_;
    rule_registry& rules_;
    clock::time_point renewed_at_ = clock::now();
    clock::time_point lapses_at_ = clock::time_point::max(); // The deadline of the current renewal.
    std::vector<store::lease_request> updates_; // The next round continues after a failure.
    int failures_ = 0;                          // In a row.
    bool has_work_ = false;
    std::optional<clock::time_point> finish_by_;
    log::frequent_warning warning_;
    boost::asio::steady_timer timer_;
    turn turn_;
    nursery job_;
};

} // namespace streamld::retention
