#include "simulation/world/play.hpp"

#include "base/log.hpp"
#include "simulation/manual_clock.hpp"
#include "simulation/world/pattern_reader.hpp"
#include "simulation/world/stream_reader.hpp"
#include "simulation/world/view_reader.hpp"
#include "simulation/world/writers.hpp"

namespace streamld::simulation {

namespace {

constexpr std::chrono::seconds longest_pause{2}; // Of the hub, before it tries a read again.
constexpr int pauses_max = 10;
constexpr int rounds_max = 20'000;

class world {
public:
    world(trace& seen, choices limits);

    /// False if the step found nothing to do.
    bool take(const plan_step& next);
    void finish();

private:
    void add_stream_reader(const std::string& stream, const std::string& key = {});
    void add_pattern_reader(
        const std::string& pattern, const std::string& key = {}, const std::string& forbidden = {}
    );
    bool take_for_store(const plan_step& next);
    bool take_for_reader(const plan_step& next);
    bool set_stale(const std::string& stream, bool is_stale, choices how);
    bool commit();
    bool settle();
    void rest();
    void bring_readers_back();
    bool drain();
    bool restart(bool cuts_off);
    void wait_for_sessions(const char* violation);

    // One of them twice: it is the busiest, and has the most readers.
    const std::vector<std::string> streams_{"a.x", "a.y", "b.x", "a.x"};
    trace& trace_;
    choices limits_;
    ledger ledger_{streams_};
    notices notices_{trace_};
    store_calls calls_{trace_};
    fake_engine engine_{trace_, ledger_, notices_, calls_};
    writers writers_{trace_, ledger_, notices_, engine_};
    std::vector<std::unique_ptr<reader>> readers_;
    std::optional<gateway> gateway_;
};

world::world(trace& seen, choices limits) : trace_(seen), limits_(limits) {
    gateway_.emplace(trace_, engine_, limits_);
    for (const char* const stream : {"a.x", "a.x", "a.x", "a.y", "a.y", "b.x"})
        add_stream_reader(stream);
    add_stream_reader("a.x", "k");
    add_pattern_reader("a.*");
    add_pattern_reader("a.*");
    add_pattern_reader("a.*", "k");
    add_pattern_reader("*", {}, "a.y");
    add_pattern_reader("*.y");
    const std::vector<payload_condition> is_zero{{"", "0"}};
    const std::chrono::milliseconds interval{100};
    const view_options views[] = {
        {.conditions = is_zero, .sends_removals = true},
        {.keys = {"k"}, .conditions = is_zero, .sends_removals = true},
        {.conflate = interval},
        {.conditions = is_zero, .sends_removals = true, .conflate = interval},
    };
    for (const view_options& view : views) {
        readers_.push_back(std::make_unique<stream_view_reader>(trace_, ledger_, "a.x", view));
        readers_.push_back(std::make_unique<pattern_view_reader>(trace_, ledger_, "a.*", view));
    }
}

void world::add_stream_reader(const std::string& stream, const std::string& key) {
    const auto name = "reader " + std::to_string(readers_.size()) + " of " + stream;
    readers_.push_back(std::make_unique<stream_reader>(trace_, ledger_, name, stream, key));
}

void world::add_pattern_reader(
    const std::string& pattern, const std::string& key, const std::string& forbidden
) {
    const auto name = "reader " + std::to_string(readers_.size()) + " of " + pattern;
    const pattern_interest wanted{name_pattern::of(pattern), key, forbidden};
    readers_.push_back(std::make_unique<pattern_reader>(trace_, ledger_, name, wanted));
}

bool world::take(const plan_step& next) {
    choices how(next.how);
    switch (next.what) {
    case verb::run_one:
        return gateway_->run_one(next.who);
    case verb::run_all:
        return gateway_->run_all(next.who);
    case verb::settle:
        return settle();
    case verb::pass_time:
        advance_clock(std::chrono::milliseconds(4096 >> how.below(10)));
        return true;
    case verb::rest:
        rest();
        if (how.is_one_in(4)) bring_readers_back();
        return true;
    case verb::drain:
        return drain();
    case verb::restart:
        return restart(how.is_one_in(2));
    case verb::exhaust_memory:
    case verb::free_memory:
        return gateway_->set_memory_short(next.what == verb::exhaust_memory);
    case verb::expire_caches:
        gateway_->expire_caches(next.who);
        return true;
    default:
        return take_for_reader(next) || take_for_store(next);
    }
}

bool world::take_for_store(const plan_step& next) {
    const std::string& stream = streams_[next.who % streams_.size()];
    const choices how(next.how);
    switch (next.what) {
    case verb::publish:
        return writers_.publish(*gateway_, stream, how);
    case verb::commit:
        return commit();
    case verb::fail_commit:
        return calls_.perform(call_kind::write, next.who, true);
    case verb::read:
        return calls_.perform(call_kind::read, next.who);
    case verb::fail_read:
        return calls_.perform(call_kind::read, next.who, true);
    case verb::answer:
        return calls_.answer(next.who);
    case verb::serve:
        return calls_.serve(next.who);
    case verb::begin_outage:
        return calls_.set_away(true);
    case verb::end_outage:
        return calls_.set_away(false);
    case verb::commit_elsewhere:
        return writers_.commit_elsewhere(stream, how);
    case verb::create:
        return writers_.create(stream);
    case verb::trim:
        return writers_.trim(stream, how);
    case verb::close:
        return writers_.close(*gateway_, stream, how);
    case verb::expire:
        return writers_.expire(stream);
    case verb::back_up:
        ledger_.back_up();
        return true;
    case verb::restore:
        writers_.restore();
        return true;
    case verb::break_capture:
    case verb::repair_capture:
        return set_stale(stream, next.what == verb::break_capture, how);
    case verb::tell:
        return notices_.tell_next(gateway_->all_shards());
    case verb::lose_hint:
        return notices_.lose_next();
    case verb::delay_hint:
        return notices_.delay_next();
    case verb::double_hint:
        return notices_.double_next();
    case verb::look_at_all:
        notices_.add_look_at_all();
        return true;
    case verb::conceal:
        notices_.clear();
        return true;
    default:
        return false;
    }
}

bool world::take_for_reader(const plan_step& next) {
    reader& one = *readers_[next.who % readers_.size()];
    choices how(next.how);
    shard& at = gateway_->shard_at(how.below(6));
    switch (next.what) {
    case verb::connect:
        return one.connect(at, how);
    case verb::disconnect:
        return one.disconnect();
    case verb::expire_token:
        return one.expire_token();
    case verb::stall:
        return one.stall();
    case verb::take_batch:
        return one.take_batch();
    case verb::unstall:
        return one.unstall();
    case verb::ask_position:
        return one.ask_position();
    default:
        return false;
    }
}

/// The new status overtakes the notification of the repair's events.
bool world::set_stale(const std::string& stream, bool is_stale, choices how) {
    if (ledger_.current_stale_period(stream).has_value() == is_stale) return false;
    if (is_stale)
        ledger_.begin_stale_period(stream);
    else
        ledger_.end_stale_period(
            stream, !how.is_one_in(4) && writers_.commit_elsewhere(stream, how)
        );
    gateway_->all_shards().captures_inspected(capture_statuses(ledger_));
    return true;
}

/// All publishes that wait become durable together.
bool world::commit() {
    bool has_any = false;
    while (calls_.perform(call_kind::write, 0))
        has_any = true;
    return has_any;
}

/// All goes its way until nothing is left that could happen without time passing.
bool world::settle() {
    for (int round = 0;; ++round) {
        require(round < rounds_max, "live: the gateway never comes to rest", "gateway");
        bool has_moved = commit();
        while (notices_.tell_next(gateway_->all_shards()) || calls_.answer(0) || calls_.serve(0))
            has_moved = true;
        has_moved |= gateway_->run_shards();
        if (!has_moved) return round > 0;
    }
}

/// All trouble ends. No commit and no new reader helps the gateway to find what it has overlooked.
void world::rest() {
    calls_.set_away(false);
    gateway_->set_memory_short(false);
    notices_.admit_losses();
    for (const auto& one : readers_)
        one->unstall();
    settle();
    int pauses = 0;
    do {
        require(++pauses < pauses_max, "live: the gateway never comes to rest", "gateway");
        advance_clock(longest_pause);
    } while (settle());
    writers_.check_at_rest();
    for (const auto& one : readers_)
        one->check_at_rest();
}

/// At rest. The first try may end with a gap, the second must not.
void world::bring_readers_back() {
    restart(false);
    for (int tries = 0; tries < 2; ++tries) {
        for (std::size_t i = 0; i < readers_.size(); ++i)
            readers_[i]->connect(gateway_->shard_at(i), choices(0));
        rest();
    }
    for (const auto& one : readers_)
        one->check_is_served();
}

bool world::drain() {
    if (gateway_->is_draining()) return false;
    gateway_->begin_drain();
    return true;
}

/// Ends a drain, even if the store is away, and starts the next gateway.
bool world::restart(bool cuts_off) {
    if (!gateway_->is_draining()) return false;
    gateway_->run_shards();
    if (cuts_off) gateway_->cut_off_sessions();
    for (const auto& one : readers_) {
        if (cuts_off)
            one->disconnect();
        else
            one->unstall();
    }
    wait_for_sessions("ends: a session outlasts the drain");
    gateway_->close_hubs();
    wait_for_sessions("ends: a hub does not close");
    advance_clock(longest_pause); // The journal's follower may be waiting to retry.
    settle();
    gateway_->check_nothing_is_left();
    notices_.clear();
    gateway_.emplace(trace_, engine_, limits_);
    if (!ledger_.stale_periods().empty())
        gateway_->all_shards().captures_inspected(capture_statuses(ledger_));
    return true;
}

void world::wait_for_sessions(const char* violation) {
    settle();
    for (int pauses = 0; gateway_->has_sessions(); ++pauses) {
        require(pauses < pauses_max, violation, "gateway");
        advance_clock(longest_pause);
        settle();
    }
}

void world::finish() {
    rest();
    bring_readers_back();
    drain();
    restart(false);
}

} // namespace

void play(const plan& whole, trace& seen) {
    log::set_level(log::level::warning);
    world all(seen, choices(whole.limits));
    for (const plan_step& next : whole.steps) {
        seen.begin(next);
        if (!all.take(next)) ++seen.idle_steps;
    }
    all.finish();
}

} // namespace streamld::simulation
