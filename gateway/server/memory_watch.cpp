#include "server/memory_watch.hpp"

#include "base/log.hpp"
#include "metrics/metric_writer.hpp"

#include <algorithm>

namespace streamld::app {

namespace {

using namespace std::chrono_literals;

/// A crowd can take about a tenth of the limit in this time.
std::chrono::milliseconds measuring_interval(const memory_budget* budget) {
    if (budget == nullptr) return 1s;
    return std::chrono::milliseconds(std::clamp<std::size_t>(budget->capacity >> 20U, 40, 1000));
}

} // namespace

std::unique_ptr<memory_budget> make_memory_budget(const control_groups& groups) {
    const auto limit = memory_limit(groups);
    if (!limit) return nullptr;
    return std::make_unique<memory_budget>(budget_capacity(static_cast<std::int64_t>(*limit)), 5s);
}

memory_watch::memory_watch(
    boost::asio::io_context& loop,
    net::connection_gate& gate,
    memory_budget* budget,
    control_groups groups
)
    : periodic_task(
          loop,
          {"app", "cannot check the memory", measuring_interval(budget)},
          [this] { return run_round(); }
      ),
      gate_(gate), budget_(budget), groups_(std::move(groups)) {
    limit_retained_memory();
}

void memory_watch::poll(clock::time_point now) {
    if (now - trimmed_at_ >= 15s) trim(now);
    if (budget_ == nullptr) return;
    const auto usage = measure_memory(groups_);
    if (!usage) return; // A process without a free descriptor cannot measure.
    // A file that could not be opened looks like a removed limit, so that must be seen twice.
    const bool has_limit = usage->limit != no_memory_limit;
    if (has_limit_.exchange(has_limit) && !has_limit) return;
    budget_->capacity = budget_capacity(usage->limit);
    set_interval(measuring_interval(budget_));
    memory_sample sample{
        .usage = *usage,
        .has_long_wait = budget_->has_long_wait(),
        .capacity = budget_->capacity,
        .response_bytes =
            budget_->used(memory_use::response) + budget_->used(memory_use::small_page),
        .small_holder_bytes = budget_->used_by_small_holders(),
    };
    if (needs_trim(sample, trimmed_bytes_, now - trimmed_at_)) {
        trim(now);
        sample.usage = measure_memory(groups_).value_or(*usage);
        trimmed_bytes_ = sample.usage.process;
    }
    trimmed_bytes_ = std::min(trimmed_bytes_, sample.usage.process);
    const memory_actions actions = choose_actions(sample);
    budget_->set_free_bytes(actions.free_bytes);
    budget_->paces_sends = actions.paces_sends;
    evict_stalled(actions.evicts, now);
    refuse_readers(actions.refuses_readers);
}

/// glibc keeps what is freed in the middle of a thread's heap, so their peaks would add up.
void memory_watch::trim(clock::time_point now) {
    release_free_memory();
    trimmed_at_ = now;
}

void memory_watch::evict_stalled(eviction evicts, clock::time_point now) {
    const bool is_needed = evicts != eviction::none;
    if (!is_needed) relaxed_at_ = now;
    budget_->evicts_small_holders = evicts != eviction::large_holders;
    budget_->evicts_stalled_since =
        is_needed ? now - stall_timeout(evicts, now - relaxed_at_) : clock::time_point::min();
    const clock::time_point last = budget_->evicted_at;
    if (std::exchange(logged_eviction_, last) != last)
        eviction_warning_.happened(
            "app",
            "disconnecting clients that have stopped reading, because memory is short; raise the "
            "container's memory limit"
        );
}

void memory_watch::refuse_readers(bool is_short) {
    if (is_short && !gate_.is_short_of_memory())
        log::write(
            log::level::warning,
            "app",
            "memory is nearly exhausted, so new readers are refused; raise the container's "
            "memory limit"
        );
    if (!is_short && gate_.is_short_of_memory())
        log::write(log::level::info, "app", "memory is available again; accepting new readers");
    gate_.set_short_of_memory(is_short);
}

std::string memory_watch::metrics(const metrics_filter& /*is_visible*/) const {
    using enum memory_use;
    const auto used = [this](memory_use use) {
        return budget_ != nullptr ? budget_->used(use) : 0;
    };
    const std::array pools{
        std::pair("small_requests", used(small_request) + used(small_body)),
        std::pair("large_requests", used(large_request) + used(paused)),
        std::pair("responses", used(response) + used(small_page))};
    metric_writer out;
    out.family(
        "memory_budget_bytes",
        "gauge",
        "Size of the memory budget, which the pools share, or 0 if the gateway has no memory limit."
    );
    for (const auto& [name, bytes] : pools)
        out.sample(label("pool", name), has_limit_ ? budget_->capacity.load() : 0);
    out.family(
        "memory_reserved_bytes",
        "gauge",
        "Bytes that requests and subscribers hold in each pool of the memory budget."
    );
    for (const auto& [name, bytes] : pools)
        out.sample(label("pool", name), bytes);
    return out.take();
}

} // namespace streamld::app
