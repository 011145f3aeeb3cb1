#pragma once
// Applies the retention rules, in one round per second. It reads a batch of due streams, reads
// their rules again, and only then writes. A rule therefore never removes an event that was
// published after the rule was changed. One per process, on the main thread's loop.
//
// A stream is due when its rule next requires a change, and at once after a publish or a change of
// its rule. The keeper processes up to 256 due streams together, through
// store/backend/retention_store.hpp:
//
// 1. One query reads their bounds, their own rules, and what the limits need, such as the time of
//    the oldest event. A `bytes` limit needs further queries for the payload sizes, and so does
//    the stream of a capture's tenant that has lost rows (emptied_tenants.hpp). Where something is
//    due, so do the consumers of patterns (pattern_guard.hpp).
// 2. The keeper decides what to remove, and discards a decision whose prefix rule has changed.
// 3. One transaction trims, closes and deletes the streams (batch_writer.hpp). It checks each epoch
//    and consumer guard again, and also the head for a close or a deletion.

#include "base/periodic_task.hpp"
#include "retention/agenda.hpp"
#include "retention/batch_writer.hpp"
#include "retention/emptied_tenants.hpp"
#include "retention/holds.hpp"
#include "retention/leader_lease.hpp"
#include "retention/leases.hpp"
#include "retention/lookout.hpp"
#include "retention/pattern_guard.hpp"
#include "retention/rule_registry.hpp"
#include "retention/survey.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace streamld::retention {

class keeper final : public periodic_task {
public:
    /// `protected_stream` is that of --revocations, or empty; see retention_store::protect().
    keeper(
        boost::asio::io_context& loop,
        store::backend& engine,
        fanout& readers,
        rule_registry& registry,
        const lease_registry& leases,
        std::string protected_stream
    );

    /// Call this before start().
    void watch_readers(slowest_reader_finder finder) { tenants_.watch_readers(std::move(finder)); }

    void start() override;
    void stop() override;
    boost::asio::awaitable<void> join() override;

    [[nodiscard]] std::string metrics(const metrics_filter& is_visible) const override;

private:
    boost::asio::awaitable<void> run_round();
    boost::asio::awaitable<void> find_due_streams();
    boost::asio::awaitable<void> process_due_streams();
    boost::asio::awaitable<void> process(std::vector<std::string> names, std::int64_t due_at);
    boost::asio::awaitable<std::vector<planned_action>> plan_batch(std::vector<std::string> names);
    std::optional<store::retention_action> plan(surveyed_stream& stream);
    boost::asio::awaitable<void> refresh_holds();
    void report();

    store::backend& engine_;
    store::retention_store& store_;
    store::incident_list& incidents_;
    const std::string protected_stream_;
    rule_registry& registry_;
    const lease_registry& leases_;
    agenda due_;
    // No notification reports the end of these two conditions, so the streams are polled in turn.
    agenda guarded_; // Consumers hold back a deletion.
    agenda retries_; // A write did not succeed.
    search_cache pattern_searches_;
    hold_list own_holds_;
    std::vector<hold> reported_holds_;
    clock::time_point next_leader_report_;
    lookout lookout_;
    survey survey_;
    emptied_tenants tenants_;
    leader_lease leadership_;
    batch_writer writer_;
    std::size_t batch_size_ = batch_streams_max;
    std::int64_t now_ = 0; // When the round began, in milliseconds since 1970.
    std::uint64_t failures_ = 0;
};

} // namespace streamld::retention
