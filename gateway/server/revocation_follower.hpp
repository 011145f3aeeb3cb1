#pragma once
// Copies the table of --revocations into the authenticator's list, renews the list's lease, and
// reports its problems (docs/reference/revocation.md). It polls the store, so that the delay of a
// revocation depends neither on notifications nor on --poll-interval. Main thread.

#include "api/services/services.hpp"
#include "auth/revocation_entry.hpp"
#include "base/periodic_task.hpp"
#include "server/revocation_rule.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace streamld::app {

class revocation_follower final : public background_service {
public:
    /// The authenticator must have a revocation list.
    revocation_follower(
        boost::asio::io_context& loop, api::shared_services& services, std::string stream
    );

    /// Runs the loop for up to two seconds. Normally, the entries are therefore loaded before the
    /// first request, and the rule exists before the first trim.
    void start() override;
    void stop() override;
    boost::asio::awaitable<void> join() override;
    [[nodiscard]] std::string metrics(const metrics_filter& is_visible) const override;

private:
    using clock = periodic_task::clock;

    boost::asio::awaitable<void> refresh();
    boost::asio::awaitable<bool> read_page();
    void read_entry(const store::event_view& event);
    [[nodiscard]] bool has_gap(const store::stream_bounds& now) const;
    void restart();
    [[nodiscard]] bool lacks_copy() const;
    [[nodiscard]] bool is_copy_lagging() const;
    void apply_changes();
    void renew_lease(clock::time_point read_start);
    void set_state(auth::revocation_state state);
    [[nodiscard]] std::vector<auth::revocation_problem> find_problems() const;
    void log_loaded() const;

    boost::asio::io_context& loop_;
    store::backend& engine_;
    const std::string stream_;
    auth::revocation_list& list_;
    const mirror::status* const& mirroring_; // Set before start() if the gateway is a mirror.
    revocation_rule rule_;
    clock::duration previous_read_time_{};
    store::offset_t position_ = 0;
    store::stream_bounds bounds_; // Of the previous page.
    // These are applied only at the head, so that a superseded event has no effect.
    std::map<std::string, std::optional<double>> changes_;
    // The entries from before a gap whose keys have not been read again.
    std::set<std::string> unconfirmed_;
    // The sequence number of each invalid entry, by error and key.
    std::map<auth::entry_error, std::map<std::string, store::offset_t>> invalid_;
    // The tasks are separate, so that a store that rejects writes does not delay revocations.
    periodic_task rule_task_;
    periodic_task read_task_;
};

} // namespace streamld::app
