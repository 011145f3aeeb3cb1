#include "simulation/world/gateway.hpp"

#include "base/job_log.hpp"

#include <boost/asio/post.hpp>

namespace streamld::simulation {

namespace {

constexpr std::chrono::seconds store_timeout{5};
constexpr std::size_t waiting_publishes_max = 6;

/// So small that readers fall off tails, pages end inside commits, and reads wait for each other.
hub_limits choose_limits(choices& how) {
    constexpr std::size_t tail_bytes[] = {1 << 20, 16'384, 4096, 1024};
    constexpr std::size_t page_events[] = {16, 7, 4, 2};
    constexpr std::size_t reads[] = {64, 64, 3, 1};
    hub_limits limits;
    limits.tail_bytes_max = tail_bytes[how.below(4)];
    limits.row_bytes_max = limits.tail_bytes_max / 2;
    limits.page_events_max = page_events[how.below(4)];
    limits.reads_max = reads[how.below(4)];
    if (how.is_one_in(4)) limits.page_bytes_max = 16;
    constexpr std::size_t backlog_pages[] = {16, 16, 2, 1};
    limits.backlog_pages_max = backlog_pages[how.below(4)];
    limits.read_timeout = store_timeout;
    limits.outage_patience = std::chrono::seconds(1);
    return limits;
}

void choose_memory_rules(choices& how, hub_limits& limits, shard_links& links) {
    how.below(33); // Most plans in findings/ have limits below 100,000, which choose none of these.
    links.has_streamed_sinks = how.below(3) > 0;
    if (how.is_one_in(2)) limits.memory = &links.budget;
    // The first batches then have one or two events, and all of them count in the budget.
    if (how.is_one_in(2)) limits.page_bytes_max = 2048;
    if (how.is_one_in(4)) limits.history_bytes_max = 65'536;
}

} // namespace

shard::shard(shard_links& links, const hub_limits& limits, std::string called)
    : name(std::move(called)), engine(links.engine), has_streamed_sinks(links.has_streamed_sinks),
      work(loop.get_executor()), shard_hub(engine, links.all_shards, shard_turn, counters, limits),
      feeds(shard_hub, links.journal), publishes(engine, counters, links.waiting, store_timeout),
      sessions(shard_turn, log::failed_jobs_of("simulation")) {}

gateway::gateway(trace& seen, fake_engine& log, choices limits) : trace_(seen), links_{log} {
    links_.waiting.most = waiting_publishes_max;
    const unsigned count = 1 + limits.below(3);
    hub_limits chosen = choose_limits(limits);
    choose_memory_rules(limits, chosen, links_);
    for (unsigned i = 0; i < count; ++i)
        shards_.push_back(std::make_unique<shard>(links_, chosen, "shard " + std::to_string(i)));
}

bool gateway::has_sessions() const {
    for (const auto& one : shards_)
        if (one->sessions.size() > 0) return true;
    return false;
}

bool gateway::run_one(std::size_t which) {
    if (which % 2 == 0 && links_.journal.loop().poll_one() > 0) return true;
    shard& one = shard_at(which);
    return has_run(one, one.loop.poll_one());
}

bool gateway::run_all(std::size_t which) {
    shard& one = shard_at(which);
    const bool has_followed = links_.journal.loop().poll() > 0;
    return has_run(one, one.loop.poll()) || has_followed;
}

bool gateway::run_shards() {
    bool has_any_run = false;
    for (std::size_t i = 0; i < shards_.size(); ++i)
        has_any_run |= run_all(i);
    return has_any_run;
}

bool gateway::has_run(shard& one, std::size_t handlers) {
    if (handlers == 0) return false;
    trace_.note(sight::handlers_run, one.name, static_cast<std::int64_t>(handlers));
    const bool fits = one.counters.tail_bytes <= one.shard_hub.limits().tail_bytes_max;
    require(fits, "bounded: the tails hold more than they may", one.name);
    return true;
}

/// The budget never refuses its only user, so an upload takes part.
bool gateway::set_memory_short(bool is_short) {
    if (is_short == (upload_.bytes() > 0)) return false;
    upload_.set(memory_use::small_request, is_short ? 1 : 0);
    const auto all = static_cast<std::int64_t>(links_.budget.capacity);
    links_.budget.set_free_bytes(is_short ? -all : all);
    return true;
}

void gateway::expire_caches(std::size_t which) {
    shard_at(which).shard_hub.expire_caches(std::chrono::steady_clock::now());
}

void gateway::begin_drain() {
    links_.is_draining = true;
    for (const auto& one : shards_)
        boost::asio::post(one->loop, [&leaving = one->shard_hub] { leaving.begin_drain(); });
}

void gateway::cut_off_sessions() {
    for (const auto& one : shards_)
        boost::asio::post(one->loop, [&sessions = one->sessions] { sessions.cancel(); });
}

void gateway::close_hubs() {
    for (const auto& one : shards_)
        one->sessions.spawn("close", one->shard_hub.close());
}

void gateway::check_nothing_is_left() const {
    require(links_.waiting.now == 0, "ends: a publish is still counted as waiting", "gateway");
    const bool is_released = links_.budget.used(memory_use::response) == 0;
    require(is_released, "ends: batches still count in the memory budget", "gateway");
    for (const auto& one : shards_) {
        std::uint64_t readers = 0;
        for (const counter& opened : one->counters.readers_opened)
            readers += opened.value();
        for (const auto& of_transport : one->counters.readers_ended)
            for (const counter& ended : of_transport)
                readers -= ended.value();
        require(readers == 0, "ends: not as many readers ended as were opened", one->name);
        require(one->counters.tail_bytes == 0, "ends: tails are still counted", one->name);
    }
}

} // namespace streamld::simulation
