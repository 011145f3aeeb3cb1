#include "hub/subscription.hpp"

#include <algorithm>

namespace streamld {

namespace {

bool is_idle_step(step next) noexcept {
    return next == step::wait_for_client || next == step::wait_for_match ||
           next == step::wait_for_any_event;
}

} // namespace

boost::asio::awaitable<std::optional<ending>> subscription::advance() {
    for (;;) {
        const step next = take_immediate_steps();
        if (is_idle_step(next)) co_return std::nullopt;
        if (next == step::abort) co_return end(stopped_ ? *stopped_ : sink_.why_gone());
        if (next == step::shut_down) co_return end(ending::shutdown);
        if (next == step::end_stream) send_signal(signal_kind::ended);
        if (next == step::end_stream || next == step::finish) co_return end(ending::finished);
        auto waiting = next != step::wait_for_gate ? query_store(next)
                       : lacks_memory()            ? wait_for_memory()
                                                   : wait_for_gate();
        co_await std::move(waiting);
    }
}

/// Returns the first step that cannot complete immediately.
[[gnu::flatten]] step subscription::take_immediate_steps() {
    for (;;) {
        const step next = next_step(observe());
        switch (next) {
        case step::send_cached:
            send_cached();
            if (memory_) memory_->settle();
            continue;
        case step::signal_caught_up:
            send_signal(signal_kind::caught_up);
            continue;
        case step::signal_stale:
            send_signal(signal_kind::stale);
            continue;
        case step::signal_repaired:
            send_signal(signal_kind::repaired);
            continue;
        case step::wait_for_any_event:
            wake_on_any_event();
            [[fallthrough]];
        case step::wait_for_match:
            if (round_ && round_->start_next(timer(), place().cursor, has_sent_items_)) continue;
            return next;
        default:
            if (round_) round_->skip_tick(timer());
            return next;
        }
    }
}

/// During an outage, the subscription keeps its cursor and pauses before the loop tries again.
boost::asio::awaitable<void> subscription::query_store(step query) {
    BOOST_ASSERT(query == step::read_store || query == step::locate_repair);
    store::errc failure{};
    try {
        std::optional<read_signal> gap;
        // A repair commits its events before the status changes, but the hub can learn of them
        // later. Only a new read of the head is certain to include them.
        if (query == step::locate_repair)
            repair_end_ = co_await read_head();
        else
            gap = co_await send_stored();
        outage_.end();
        if (memory_) memory_->settle();
        if (!gap) co_return;
        sink_.signal(*gap);
        hub_.shard_probes().gap_told(reason_of(gap->reason));
        co_return stop(ending::gap);
    } catch (const store::error& error) { // The store records its failures as incidents.
        failure = error.which();
        if (memory_) memory_->settle();
    }
    // A subscriber that lacks no events outlasts any outage.
    if (query == step::locate_repair) co_return co_await hub_.pause(std::chrono::milliseconds(250));
    const auto pause = outage_.next_pause(failure, hub_.limits().outage_patience);
    const bool retries = is_pattern() ? kind_ == read_kind::live : !has_fixed_end(kind_);
    if (!pause || !retries || stopped_ || hub_.is_draining()) co_return stop(ending::store_failed);
    co_await hub_.pause(*pause);
}

/// A gate that stays closed stops the subscription, as an outage of the store does.
boost::asio::awaitable<void> subscription::wait_for_gate() {
    using namespace std::chrono_literals;
    const auto deadline = std::chrono::steady_clock::now() + hub_.limits().outage_patience;
    for (auto pause = 2ms; observe_client() == client_state::suspended;
         pause = std::min(2 * pause, 500ms)) {
        if (hub_.is_draining() || std::chrono::steady_clock::now() >= deadline)
            co_return stop(ending::store_failed);
        co_await hub_.pause(pause);
    }
}

/// A long-poll returns what it has. Any other read stops if the memory stays short.
boost::asio::awaitable<void> subscription::wait_for_memory() {
    if (batch_.shrink()) co_return memory_->forget_refusal();
    const bool is_poll = kind_ == read_kind::long_poll && (may_wait_ || has_sent_items_);
    const auto is_stopped = [this] { return stopped_ || sink_.is_gone() || hub_.is_draining(); };
    if (!is_poll || !has_sent_items_) co_await memory_->wait(is_stopped);
    if (!lacks_memory() || sink_.is_gone()) co_return;
    if (is_poll) memory_->forget_refusal();
    stop(is_poll ? ending::finished : hub_.is_draining() ? ending::shutdown : ending::store_failed);
}

read_scale subscription::next_scale(bool is_shared, bool may_buffer) const noexcept {
    const sink_output output = sink_.output();
    if (is_shared || round_ || !output.is_streamed) return {};
    const read_scale small{batch_.halvings()};
    const bool needs_more = output.events_left > small.of(hub_.limits().page_events_max);
    return {small.halvings, may_buffer && needs_more && small.halvings > 0};
}

std::size_t subscription::begin_batch() noexcept {
    batch_.begin(hub_.shard_turn().now());
    return batch_.bytes_max();
}

/// Without the flush, a stalled subscriber would read a second batch before it notices the stall.
void subscription::end_batch(std::size_t bytes, std::size_t readers) {
    constexpr std::size_t unflushed_bytes_max = 4096;
    batch_.note_sent(bytes, hub_.shard_turn().now());
    if (bytes / readers > unflushed_bytes_max && sink_.is_ready()) sink_.flush();
}

delivery_state subscription::observe() {
    const client_state client = observe_client();
    if (client != client_state::ready) return {kind_, client};
    const source_state source = poll();
    return {
        .kind = kind_,
        .item = source.item,
        .stale = observe_staleness(),
        .is_caught_up = source.is_caught_up,
        .has_sent_caught_up = has_sent_caught_up_,
        .has_sent_items = has_sent_items_,
        .is_draining = hub_.is_draining(),
        .may_wait = may_wait_};
}

client_state subscription::observe_client() const noexcept {
    if (stopped_ || sink_.is_gone()) return client_state::gone;
    if (!sink_.wants_more()) return client_state::satisfied;
    if (!sink_.is_ready()) return client_state::slow;
    if (lacks_memory()) return client_state::suspended;
    return gate_ == nullptr || gate_->is_open() ? client_state::ready : client_state::suspended;
}

staleness subscription::observe_staleness() {
    if (!tracks_staleness_) return staleness::unchanged;
    if (captures_version_ != hub_.stale.version()) {
        captures_version_ = hub_.stale.version();
        is_stale_ = reads_stale_stream();
        repair_end_.reset();
    }
    if (is_stale_ == has_sent_stale_) return staleness::unchanged;
    if (is_stale_) return staleness::became_stale;
    if (!repair_end_) return staleness::repair_committed;
    return has_reached(*repair_end_) ? staleness::repair_delivered : staleness::repair_located;
}

subscription::subscription(hub& owner, sink& output, read_kind kind, transport by, bool is_stale)
    : wakeup_(owner.shard_turn()), hub_(owner), sink_(output),
      memory_(reader_memory::create(owner.limits(), owner.counted_batches, output)), kind_(kind),
      tracks_staleness_(output.reports_staleness() && !has_fixed_end(kind)),
      has_sent_stale_(is_stale), transport_(by) {
    // A live event costs each subscriber a plain call. The coroutine resumes only for other steps.
    const auto stays_idle = [](void* self) {
        return is_idle_step(static_cast<subscription*>(self)->take_immediate_steps());
    };
    wakeup_.handle_first(stays_idle, this);
    sink_.watch(wakeup_);
    hub_.shard_probes().reader_opened(transport_);
}

subscription::~subscription() {
    end(stopped_.value_or(ending::shutdown));
    sink_.unwatch(wakeup_);
}

boost::asio::awaitable<ending> subscription::run() {
    for (;;) {
        const std::optional<ending> ended = co_await advance();
        if (ended) co_return *ended;
        co_await wakeup_.wait();
    }
}

void subscription::stop(ending why) noexcept {
    if (!stopped_) stopped_ = why;
    wakeup_.notify();
}

ending subscription::end(ending why) noexcept {
    if (!std::exchange(has_ended_, true)) hub_.shard_probes().reader_ended(transport_, why);
    stopped_ = why;
    return why;
}

void subscription::report_position() {
    if (observe_client() != client_state::ready) return;
    skip_unmatched();
    if (has_skipped_) send_signal(signal_kind::position);
}

void subscription::recheck_staleness() noexcept {
    captures_version_.reset();
    wakeup_.notify();
}

bool subscription::may_send() const noexcept {
    return !stopped_ && !sink_.is_gone() && (gate_ == nullptr || gate_->is_open());
}

void subscription::count_sent(std::size_t events) noexcept {
    has_sent_items_ = true;
    has_skipped_ = false;
    hub_.shard_probes().delivered(transport_, events);
}

void subscription::send_signal(signal_kind kind) {
    if (kind == signal_kind::position || kind == signal_kind::caught_up) has_skipped_ = false;
    if (kind == signal_kind::caught_up) has_sent_caught_up_ = true;
    if (kind == signal_kind::stale) has_sent_stale_ = true;
    if (kind == signal_kind::repaired) has_sent_stale_ = false;
    sink_.signal(signal_at_cursor(kind));
}

} // namespace streamld
