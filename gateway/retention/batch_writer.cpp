#include "retention/batch_writer.hpp"

#include "base/log.hpp"
#include "base/moment.hpp"
#include "hub/live/fanout.hpp"
#include "retention/lookout.hpp"
#include "store/backend/store_health.hpp"

#include <algorithm>
#include <utility>

namespace streamld::retention {

namespace {

// An older decision is discarded, because its rule may have changed.
constexpr std::chrono::milliseconds decision_lifetime{1500};
constexpr std::chrono::milliseconds skipped_interval{500};
// A wait occupies a connection that other writes need, so a pause follows each one that fails.
constexpr std::chrono::seconds failed_wait_pause{2};
constexpr int batch_failures_max = 10; // Enough to isolate one stream of a full batch.

bool is_stale(const planned_action& planned) {
    return std::chrono::steady_clock::now() > planned.decided_at + decision_lifetime;
}

} // namespace

batch_writer::batch_writer(
    boost::asio::io_context& loop,
    store::backend& engine,
    fanout& readers,
    rule_registry& registry,
    agenda& retries
)
    : periodic_task(
          loop,
          {"retention", "cannot apply a retention rule, will retry", skipped_interval},
          [this] { return wait_for_skipped(); }
      ),
      store_(engine), incidents_(engine.incidents()), readers_(readers), registry_(registry),
      retries_(retries) {}

/// One stream can fail a transaction, for example through a user's trigger. A failed batch is
/// therefore split at random, so that no other stream fails with it every time.
boost::asio::awaitable<bool> batch_writer::write(std::vector<planned_action> batch) {
    std::vector<std::span<planned_action>> parts;
    if (!batch.empty()) parts.emplace_back(batch);
    int failed = 0;
    while (!parts.empty() && !is_stopped()) {
        const auto part = parts.back();
        parts.pop_back();
        if (failed >= batch_failures_max || is_stale(part.front())) {
            for (const planned_action& planned : part)
                skip(planned);
            continue;
        }
        try {
            co_await commit(part, store::lock_policy::skip);
        } catch (const store::error&) {
            ++failed;
            ++failures_;
            if (part.size() == 1) {
                skip(part.front());
                continue;
            }
            std::ranges::shuffle(part, random_);
            parts.push_back(part.first(part.size() / 2));
            parts.push_back(part.subspan(part.size() / 2));
        }
    }
    co_return failed == 0;
}

boost::asio::awaitable<void> batch_writer::wait_for_skipped() {
    auto waiting = std::exchange(skipped_, {});
    // A stream that one long transaction has locked has no recent event, so it comes last.
    std::ranges::shuffle(waiting, random_);
    std::ranges::stable_sort(waiting, std::greater(), [](const planned_action& planned) {
        return planned.action.expected.last_event_at;
    });
    for (planned_action& planned : waiting) {
        if (is_stopped() || clock::now() < paused_until_) break;
        if (is_stale(planned)) continue;
        try {
            const std::span<planned_action> single(&planned, 1);
            co_await commit(single, store::lock_policy::wait);
        } catch (const store::error& fault) {
            ++failures_;
            paused_until_ = clock::now() + failed_wait_pause;
            incidents_.note_failure({store::work_kind::retention}, fault);
            incidents_.request_check({store::work_kind::stream_lock, planned.action.expected.stream}
            );
        }
    }
}

boost::asio::awaitable<void>
batch_writer::commit(std::span<planned_action> batch, store::lock_policy locks) {
    std::vector<store::retention_action> actions;
    for (const planned_action& planned : batch)
        actions.push_back(planned.action);
    const auto results = co_await store_.apply(std::move(actions), locks, call_deadline());
    for (std::size_t i = 0; i < batch.size(); ++i) {
        if (!results[i].is_skipped)
            record(batch[i], results[i]);
        else if (locks == store::lock_policy::skip)
            skip(batch[i]);
    }
}

void batch_writer::record(const planned_action& planned, const store::retention_result& result) {
    const store::retention_action& action = planned.action;
    const std::string& stream = action.expected.stream;
    if (result.horizon) readers_.trimmed(stream, *result.horizon);
    if (result.is_closed) ++registry_.abandoned_streams;
    if (result.is_deleted)
        log::write(log::level::debug, "retention", "stream expired", {{"stream", stream}});
    if (result.horizon || result.is_deleted)
        registry_.count(planned.by, {result.removed_events, result.is_deleted ? 1 : 0});
    else if (action.trim || action.deletes)
        retries_.add(stream, present_moment()); // A publisher or a consumer came first.
}

void batch_writer::skip(const planned_action& planned) {
    retries_.add(planned.action.expected.stream, present_moment());
    skipped_.push_back(planned);
}

} // namespace streamld::retention
