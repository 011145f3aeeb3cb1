#include "api/durable/appending.hpp"

#include "api/durable/waiting_append.hpp"

#include <boost/asio/this_coro.hpp>

#include <exception>
#include <set>
#include <utility>

namespace streamld::api::durable {

namespace {

/// In its line, and among the publishes that wait, for as long as it lives.
class line_place {
public:
    line_place(exchange& request, waiting_ptr one)
        : request_(request), one_(std::move(one)), bell_(request.shard.turn) {
        one_->bell = &bell_;
        if (request_.shared.appends.join(request_.names[0], one_)) bell_.notify();
        ++request_.shared.limits.waiting.now;
    }

    line_place(const line_place&) = delete;
    line_place& operator=(const line_place&) = delete;

    ~line_place() {
        --request_.shared.limits.waiting.now;
        one_->bell = nullptr;
        request_.shared.appends.leave(request_.names[0], one_);
    }

    /// Until it is the first or has its answer. The deadlines of those before it bound this.
    boost::asio::awaitable<void> wait() { return bell_.wait(); }

private:
    exchange& request_;
    waiting_ptr one_;
    wakeup bell_;
};

net::response store_refusal(store::errc why) {
    return problem(store::error(why)).to_response();
}

std::vector<std::string> attributes_named_by(const std::vector<waiting_ptr>& group) {
    std::set<std::string> names{seq_attribute};
    for (const auto& one : group)
        if (!one->order.producer.empty()) names.insert(one->order.producer);
    return {names.begin(), names.end()};
}

/// Returns the new head. A plain publish shares its commit with those of other streams. It knows
/// no epoch, but an expected head above 0 keeps it from making a deleted stream again.
boost::asio::awaitable<store::offset_t>
store_change(shard_services& shard, store::amend_request change, store::deadline_t deadline) {
    const auto events = change.append.events.size();
    store::offset_t head = 0;
    if (change.attributes.empty() && !change.rule && change.append.expected_head > 0) {
        const auto outcome =
            co_await shard.shared.engine.append(std::move(change.append), deadline);
        head = outcome.last;
    } else {
        const auto info = co_await shard.shared.engine.amend(std::move(change), deadline);
        head = info.bounds.head;
    }
    shard.counters.published(events);
    co_return head;
}

/// Writers outside the line (other gateways, the other rooms, SQL) may come between the look and
/// the commit. Nothing is stored then, and all is judged again.
boost::asio::awaitable<std::vector<net::response>>
judge_and_store(exchange& request, const std::vector<waiting_ptr>& group) {
    bool was_overtaken = false;
    for (const auto deadline = request.deadline();; require_time_left(deadline)) {
        const auto state = co_await look_up(request, attributes_named_by(group));
        if (!state.bounds.exists)
            co_return std::vector(group.size(), no_such_stream().to_response());
        append_plan plan(request.names[0], state);
        for (const auto& one : group)
            plan.add(one->order);
        if (!plan.has_change()) co_return plan.take_answers(state.bounds.head);
        const bool takes_any_head = was_overtaken && !plan.depends_on_head();
        auto change = plan.take_change();
        if (takes_any_head) change.append.expected_head.reset();
        try {
            const auto head = co_await store_change(request.shard, std::move(change), deadline);
            co_return plan.take_answers(head);
        } catch (const store::error& fault) {
            was_overtaken = fault.which() == store::errc::precondition ||
                            fault.which() == store::errc::stream_closed;
            if (!was_overtaken) throw;
        }
    }
}

/// Whatever happens to the first, each of those that it has taken gets an answer.
boost::asio::awaitable<void> serve_line(exchange& request) {
    const auto group = request.shared.appends.take(request.names[0]);
    std::vector<net::response> answers;
    std::exception_ptr own_fault;
    try {
        answers = co_await judge_and_store(request, group);
    } catch (const store::error& fault) {
        answers.assign(group.size(), problem(fault).to_response());
    } catch (...) {
        own_fault = std::current_exception();
        answers.assign(group.size(), store_refusal(store::errc::unavailable));
    }
    for (std::size_t i = 0; i < group.size(); ++i) {
        group[i]->answer = std::move(answers[i]);
        if (i > 0) wake(group[i]);
    }
    if (own_fault) std::rethrow_exception(own_fault);
}

} // namespace

boost::asio::awaitable<net::response> submit_append(exchange& request, append_order order) {
    const auto& waiting = request.shared.limits.waiting;
    if (waiting.now >= waiting.most) co_return store_refusal(store::errc::busy);
    const auto deadline = request.deadline();
    const auto own = std::make_shared<waiting_append>();
    own->order = std::move(order);
    for (const auto& event : own->order.append.events)
        own->payload_bytes += event.payload.size();
    own->home = co_await boost::asio::this_coro::executor;
    line_place place(request, own);
    co_await place.wait();
    if (!own->answer && std::chrono::steady_clock::now() < deadline) co_await serve_line(request);
    if (!own->answer) co_return store_refusal(store::errc::busy);
    co_return std::move(*own->answer);
}

} // namespace streamld::api::durable
