#pragma once
// Applies the rules, in a round each second. It reads a stream, decides, reads the rule again, and
// only then removes: so a rule never takes an event that was published after it was changed. What
// it does can be done twice, so the gateways of one store need not know of each other. One per
// process, on the main thread's loop.

#include "base/frequent_warning.hpp"
#include "base/nursery.hpp"
#include "base/periodic_task.hpp"
#include "base/turn.hpp"
#include "retention/agenda.hpp"
#include "retention/leases.hpp"
#include "retention/lookout.hpp"
#include "retention/rule_registry.hpp"
#include "retention/survey.hpp"
#include "store/engine.hpp"
#include "store/errors.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace streamld {
class fanout;
}

namespace streamld::retention {

class keeper final : public periodic_task {
public:
    /// `calls_max`: how many calls of the store it may have under way.
    keeper(
        boost::asio::io_context& loop,
        store::engine& engine,
        fanout& readers,
        rule_registry& registry,
        const lease_registry& leases,
        std::size_t calls_max
    );

    [[nodiscard]] std::string metrics(const metrics_filter& is_visible) const override;

private:
    /// Kept between two visits, but only where there is something to keep.
    struct stream_notes {
        survey known;
        std::int64_t occupied_at = 0; // As this gateway last recorded it, while it holds a key.
        std::int64_t retry_at = 0;
        int failures = 0; // In a row. While there are any, it is left alone until retry_at.
    };

    struct visit {
        store::stream_info stream;
        sourced_rule by;
        stream_notes notes = {};
        decision wanted = {};
        bool has_failed = false;
    };

    using step = boost::asio::awaitable<void> (keeper::*)(visit&);

    // keeper.cpp: the rounds.
    boost::asio::awaitable<void> run_round();
    boost::asio::awaitable<void> make_round();
    [[nodiscard]] bool has_work() const noexcept;
    void count_failure(const store::error& fault, int in_a_row);
    void report();

    // keeper_visits.cpp: what happens to a batch of streams.
    boost::asio::awaitable<void> visit_all(std::vector<store::stream_info> streams);
    [[nodiscard]] std::vector<visit> begin_visits(std::vector<store::stream_info> streams);
    void end_visit(visit& one);
    boost::asio::awaitable<void> for_each(std::span<visit> visits, step work);
    boost::asio::awaitable<void> work_off(std::span<visit>& left, step work);
    boost::asio::awaitable<void> judge(visit& one);
    boost::asio::awaitable<std::int64_t> record_occupancy(visit& one);
    boost::asio::awaitable<void> carry_out(visit& one);
    boost::asio::awaitable<void> trim(visit& one);
    boost::asio::awaitable<void> expire(visit& one);

    static constexpr std::chrono::seconds round_time{1};

    store::engine& engine_;
    fanout& readers_;
    rule_registry& registry_;
    const lease_registry& leases_;
    const std::size_t calls_max_;
    agenda due_;
    lookout lookout_;
    std::map<std::string, stream_notes> notes_;
    std::int64_t now_ = 0; // When the round began, in milliseconds since 1970.
    std::uint64_t failures_ = 0;
    log::frequent_warning warning_;
    int failed_rounds_ = 0; // In a row.
    turn turn_;
    nursery workers_;
};

} // namespace streamld::retention
