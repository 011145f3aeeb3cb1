#pragma once
// Writes the keeper's decisions, with one transaction for each batch. A batch skips locked streams.
// A busy stream is nearly always locked, so a background task also waits for the skipped streams,
// one at a time. The keeper owns it. Single thread.

#include "base/periodic_task.hpp"
#include "retention/agenda.hpp"
#include "retention/rule_registry.hpp"
#include "store/backend/backend.hpp"
#include "store/backend/incident_list.hpp"
#include "store/backend/retention_store.hpp"

#include <random>
#include <span>
#include <vector>

namespace streamld {
class fanout;
}

namespace streamld::retention {

struct planned_action {
    sourced_rule by;
    store::retention_action action;
    std::chrono::steady_clock::time_point decided_at = std::chrono::steady_clock::now();
};

class batch_writer final : public periodic_task {
public:
    /// Adds a stream to `retries` if its action was skipped or refused, or has failed.
    batch_writer(
        boost::asio::io_context& loop,
        store::backend& engine,
        fanout& readers,
        rule_registry& registry,
        agenda& retries
    );

    /// Counts store errors instead of throwing them, and returns false if there was one.
    boost::asio::awaitable<bool> write(std::vector<planned_action> batch);

    [[nodiscard]] std::uint64_t failures() const noexcept { return failures_; }

private:
    boost::asio::awaitable<void> commit(std::span<planned_action> batch, store::lock_policy locks);
    boost::asio::awaitable<void> wait_for_skipped();
    void record(const planned_action& planned, const store::retention_result& result);
    void skip(const planned_action& planned);

    store::retention_store& store_;
    store::incident_list& incidents_;
    fanout& readers_;
    rule_registry& registry_;
    agenda& retries_;
    std::vector<planned_action> skipped_; // Since the background task's last round.
    clock::time_point paused_until_;
    std::uint64_t failures_ = 0;
    std::minstd_rand random_{std::random_device()()};
};

} // namespace streamld::retention
