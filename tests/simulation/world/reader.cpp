#include "simulation/world/reader.hpp"

namespace streamld::simulation {

bool reader::connect(shard& at, choices how) {
    if (std::exchange(is_connected_, true)) return false;
    connection_ = {.is_stalled = connection_.is_stalled, .is_streamed = at.has_streamed_sinks};
    trace_.note(sight::connected, name_, 0, at.name);
    at.sessions.spawn("reader", run_session(at, how));
    return true;
}

boost::asio::awaitable<void> reader::run_session(shard& at, choices how) {
    const auto began = std::chrono::steady_clock::now();
    try {
        const ending why = co_await subscribe(at, how);
        check_ending(why, at.shard_hub, std::chrono::steady_clock::now() - began);
    } catch (const store::error& fault) {
        trace_.note(sight::refused, name_, fault.code().value());
    } catch (const boost::system::system_error& fault) {
        if (fault.code() != boost::asio::error::operation_aborted) throw;
        trace_.note(sight::cut_off, name_);
    }
    is_connected_ = false;
}

void reader::check_ending(ending why, const hub& by, std::chrono::nanoseconds lasted) const {
    const auto expect = [this, why](sight what, bool has_cause) {
        trace_.note(what, name_, 0, name_of(why));
        require(has_cause, "truthful: a subscription ended without a cause", name_);
    };
    const bool is_patient = connection_.is_endless && !by.is_draining();
    switch (why) {
    case ending::client_left:
        return expect(sight::left, connection_.is_gone);
    case ending::expired:
        return expect(sight::token_expired, connection_.is_expired);
    case ending::shutdown:
        return expect(sight::drained, by.is_draining());
    case ending::store_failed:
        return expect(sight::gave_up, !is_patient || lasted >= by.limits().outage_patience);
    case ending::finished:
        return expect(sight::finished, connection_.has_end || !connection_.is_endless);
    default:
        return expect(sight::finished, why == ending::gap && connection_.has_gap);
    }
}

bool reader::disconnect() {
    if (!is_connected_ || std::exchange(connection_.is_gone, true)) return false;
    if (connection_.waiting) connection_.waiting->notify();
    return true;
}

bool reader::expire_token() {
    if (!connection_.waiting || std::exchange(connection_.is_expired, true)) return false;
    subscription_->stop(ending::expired);
    return true;
}

bool reader::stall() {
    return !std::exchange(connection_.is_stalled, true);
}

bool reader::take_batch() {
    if (!std::exchange(connection_.is_full, false)) return false;
    if (connection_.waiting) connection_.waiting->notify();
    return true;
}

bool reader::unstall() {
    take_batch();
    return std::exchange(connection_.is_stalled, false);
}

bool reader::ask_position() {
    if (connection_.waiting == nullptr) return false;
    subscription_->report_position();
    return true;
}

void reader::attach(subscription& source, const shard& at, const std::string& forbidden) {
    subscription_ = &source;
    staleness_.emplace(ledger_, at.shard_hub, source, forbidden);
}

void reader::check_signal(signal_kind kind) {
    check_may_be_told();
    connection_.has_gap = kind == signal_kind::gap;
    connection_.has_end = kind == signal_kind::ended;
    if (kind == signal_kind::caught_up)
        require(!std::exchange(connection_.is_caught_up, true), "truthful: caught up twice", name_);
    if (kind == signal_kind::stale || kind == signal_kind::repaired) {
        trace_.note(kind == signal_kind::stale ? sight::stale : sight::repaired, name_);
        staleness_->check_signal(kind == signal_kind::stale);
    }
}

void reader::end_batch() {
    connection_.is_full = connection_.is_stalled;
    if (connection_.is_full) trace_.note(sight::held_back, name_);
}

void reader::check_may_be_told() const {
    require(!connection_.has_gap && !connection_.has_end, "ends: more behind the last word", name_);
    require(!connection_.is_expired, "ends: more after the token has expired", name_);
}

void reader::check_at_rest() const {
    if (!is_connected_) return;
    require(connection_.waiting != nullptr, "live: a subscription does not open", name_);
    const bool is_over =
        connection_.is_gone || connection_.is_expired || connection_.has_gap || connection_.has_end;
    require(!is_over, "ends: a subscription that is over goes on", name_);
    check_is_complete();
    if (connection_.is_endless) staleness_->check_at_rest();
    require(connection_.is_caught_up, "live: not told that it has caught up", name_);
    trace_.note(sight::complete, name_);
}

void reader::check_is_served() const {
    require(is_connected_ || connection_.has_end, "live: a reader cannot come back", name_);
}

} // namespace streamld::simulation
