#include "api/durable/appending.hpp"

#include "api/durable/append_queues.hpp"
#include "api/exchange/revocation_wait.hpp"

#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <chrono>
#include <exception>
#include <set>
#include <utility>

namespace streamld::api::durable {

namespace {

/// Keeps an append in its stream's queue for as long as the entry exists.
class queue_entry {
public:
    queue_entry(exchange& request, waiting_ptr one)
        : request_(request), one_(std::move(one)), bell_(request.shard.turn) {
        one_->bell = &bell_;
        if (request_.shared.appends.join(request_.names[0], one_)) bell_.notify();
    }

    queue_entry(const queue_entry&) = delete;
    queue_entry& operator=(const queue_entry&) = delete;

    ~queue_entry() {
        one_->bell = nullptr;
        request_.shared.appends.leave(request_.names[0], one_);
    }

    /// Waits until the append is first or has a response. The deadlines of the preceding appends
    /// limit the wait.
    boost::asio::awaitable<void> wait() { return bell_.wait(); }

private:
    exchange& request_;
    waiting_ptr one_;
    wakeup bell_;
};

net::response store_error_response(store::errc why) {
    return problem(store::error(why)).to_response();
}

std::vector<std::string> attributes_named_by(const std::vector<waiting_ptr>& group) {
    std::set<std::string> names{seq_attribute};
    for (const auto& one : group)
        if (!one->order.producer.empty()) names.insert(one->order.producer);
    return {names.begin(), names.end()};
}

/// Another gateway, protocol or SQL client can write between the lookup and the commit. The commit
/// then stores nothing, and the group is checked again.
boost::asio::awaitable<std::vector<net::response>>
check_and_store(exchange& request, const std::vector<waiting_ptr>& group) {
    write_admission admission(request);
    std::vector<grouped_write*> members(group.size());
    std::ranges::transform(group, members.begin(), [](const auto& one) { return &one->order; });
    bool was_overtaken = false;
    for (const auto deadline = request.deadline();; require_time_left(deadline)) {
        const auto state = co_await look_up(request, attributes_named_by(group));
        if (!state.bounds.exists)
            co_return std::vector(group.size(), no_such_stream().to_response());
        append_plan plan(request.names[0], state);
        const write_admission::combiner combine = [&]() -> std::optional<store::amend_request> {
            for (const auto& one : group)
                plan.add(one->order);
            if (!plan.has_change()) return std::nullopt;
            const bool takes_any_head = was_overtaken && !plan.depends_on_head();
            auto change = plan.take_change();
            if (takes_any_head) change.append.expected_head.reset();
            return change;
        };
        try {
            const auto head = co_await admission.append_group(members, combine, deadline);
            co_return plan.take_answers(head.value_or(state.bounds.head));
        } catch (const store::error& error) {
            was_overtaken = error.which() == store::errc::precondition ||
                            error.which() == store::errc::stream_closed;
            if (!was_overtaken) throw;
        }
    }
}

/// Stores the appends at the front of the queue. Each gets a response, even after an exception.
boost::asio::awaitable<void> commit_group(exchange& request) {
    const auto group = request.shared.appends.take(request.names[0]);
    std::vector<net::response> responses;
    std::exception_ptr unexpected;
    try {
        responses = co_await check_and_store(request, group);
    } catch (const store::error& error) {
        responses.assign(group.size(), problem(error).to_response());
    } catch (...) {
        unexpected = std::current_exception();
        responses.assign(group.size(), store_error_response(store::errc::unavailable));
    }
    for (std::size_t i = 0; i < group.size(); ++i) {
        group[i]->answer = std::move(responses[i]);
        if (i > 0) wake(group[i]);
    }
    if (unexpected) std::rethrow_exception(unexpected);
}

} // namespace

boost::asio::awaitable<net::response> submit_append(exchange& request, append_order order) {
    const publisher::slot slot = write_admission(request).take_slot();
    // A read that renews the TTL also waits here, but the metrics do not count it as a publish.
    const bool is_publish = !order.append.events.empty() || order.append.closes;
    const auto own = std::make_shared<waiting_append>();
    own->order = std::move(order);
    for (const auto& event : own->order.append.events)
        own->payload_bytes += event.payload.size();
    own->home = co_await boost::asio::this_coro::executor;
    const auto has_time = [&] { return std::chrono::steady_clock::now() < slot.deadline(); };
    for (const bool has_room = !slot.exceeds_limit(); has_room && !own->answer && has_time();) {
        {
            queue_entry entry(request, own);
            co_await entry.wait();
            if (!own->answer && has_time()) co_await commit_group(request);
        }
        if (!own->order.awaits_revocations) continue;
        // The append waits outside the queue, so that it does not delay those of static tokens.
        co_await wait_for_revocations(request.shard, own->order.rights);
        own->order.awaits_revocations = false;
        own->order.denial.reset();
        own->answer.reset();
    }
    if (!own->answer) own->answer = store_error_response(store::errc::busy);
    if (is_publish) slot.record(own->answer->problem.empty(), own->answer->status >= 500);
    co_return std::move(*own->answer);
}

} // namespace streamld::api::durable
