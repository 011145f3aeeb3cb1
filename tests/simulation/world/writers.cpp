#include "simulation/world/writers.hpp"

#include "simulation/world/ledger_reads.hpp"

#include <boost/asio/this_coro.hpp>

namespace streamld::simulation {

store::append_request
writers::make_request(const std::string& stream, unsigned events, choices& how) {
    constexpr const char* keys[] = {"k", nullptr, "l", "m"};
    store::append_request request;
    request.stream = stream;
    for (unsigned i = 0; i < events; ++i) {
        store::new_event& event = request.events.emplace_back(std::to_string(++payloads_));
        // These payloads are still unique as text, but all equal 0 for a filter.
        if (payloads_ % 3 == 0) event.payload.insert(0, "0e");
        if (const char* const key = keys[how.below(4)]) event.key = key;
    }
    return request;
}

bool writers::publish(gateway& through, const std::string& stream, choices how, bool closes) {
    shard& at = through.shard_at(how.below(6));
    auto request = make_request(stream, 1 + how.below(3), how);
    request.closes = closes;
    at.sessions.spawn("publish", await_answer(through, at.publishes, std::move(request)));
    return true;
}

boost::asio::awaitable<void>
writers::await_answer(const gateway& through, publisher& door, store::append_request request) {
    co_await boost::asio::this_coro::throw_if_cancelled(false);
    if (through.is_draining()) co_return; // As write_admission would refuse it.
    const std::string stream = request.stream;
    const std::string payload = request.events.front().payload;
    ++unanswered_;
    try {
        const store::append_outcome outcome = co_await door.publish(std::move(request));
        trace_.note(sight::acknowledged, stream, outcome.last);
        const bool is_stored = outcome.first > 0 && outcome.first == engine_.number_of(payload);
        require(is_stored, "durable: an acknowledged publish is not stored", stream);
    } catch (const store::error& fault) {
        trace_.note(sight::refused, stream, fault.code().value());
        require(engine_.number_of(payload) == 0, "durable: a refused publish is stored", stream);
    }
    --unanswered_;
}

bool writers::commit_elsewhere(const std::string& stream, choices how, bool closes) {
    const stream_log& log = ledger_.log_of(stream);
    if (log.bounds.is_closed) return false;
    const offset_t events_at_hand = how.is_one_in(2) ? 1 + how.below(5) : 0;
    auto request = make_request(stream, (closes ? 0 : 1) + how.below(4), how);
    request.closes = closes;
    hint grown{stream, ledger_.append(request).last, closes};
    trace_.note(closes ? sight::closed : sight::stored, stream, grown.head, log.bounds.epoch);
    if (events_at_hand > 0)
        grown.page =
            std::make_shared<store::event_page>(page_of(log, {.after = grown.head - events_at_hand})
            );
    notices_.add_hint(std::move(grown));
    return true;
}

bool writers::close(gateway& through, const std::string& stream, choices how) {
    if (how.is_one_in(3)) return publish(through, stream, how, true);
    return commit_elsewhere(stream, how, true);
}

bool writers::create(const std::string& stream) {
    const store::stream_bounds& bounds = ledger_.log_of(stream).bounds;
    if (bounds.exists) return false;
    ledger_.create(stream);
    trace_.note(sight::stored, stream, bounds.head, bounds.epoch);
    return true;
}

bool writers::trim(const std::string& stream, choices how) {
    const store::stream_bounds& bounds = ledger_.log_of(stream).bounds;
    const offset_t through = bounds.head - how.below(12);
    // Nobody hears of a trim by another process.
    const bool is_announced = how.is_one_in(2);
    const bool keeps_latest = how.below(3) > 0;
    if (through <= (keeps_latest ? bounds.horizon : bounds.floor())) return false;
    if (keeps_latest)
        ledger_.compact(stream, through, how.is_one_in(2) ? through : 0);
    else
        ledger_.trim(stream, through);
    trace_.note(keeps_latest ? sight::compacted : sight::trimmed, stream, through);
    if (is_announced) notices_.add_trim(stream, bounds.horizon);
    return true;
}

bool writers::expire(const std::string& stream) {
    const store::stream_bounds& bounds = ledger_.log_of(stream).bounds;
    if (!bounds.exists) return false;
    ledger_.remove(stream);
    trace_.note(sight::expired, stream, bounds.head);
    notices_.add_hint({.stream = stream, .head = bounds.head, .is_deleted = true});
    return true;
}

void writers::restore() {
    ledger_.restore();
    trace_.note(sight::restored, "journal", std::ssize(ledger_.now().journal), ledger_.now().epoch);
    notices_.add_restore();
}

void writers::check_at_rest() const {
    require(unanswered_ == 0, "live: a publish has no answer", "gateway");
}

} // namespace streamld::simulation
