#include "base/nursery.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/assert.hpp>
#include <boost/system/system_error.hpp>

#include <optional>
#include <utility>

namespace streamld {

namespace asio = boost::asio;

struct nursery::child final : wakeup::waiter {
    child(nursery& home, std::string_view called) : owner(home), name(called) {}

    /// Woken while it waits.
    void complete(boost::system::error_code) override { owner.let_work(*this); }

    nursery& owner;
    std::string_view name;
    std::list<child>::iterator place;
    std::optional<asio::cancellation_signal> signal; // Of the coroutine; none while it waits.
    std::unique_ptr<resident> inside;                // Null for a plain coroutine.
    bool is_cancelled = false;
};

namespace {

bool is_cancellation(const std::exception_ptr& fault) {
    try {
        std::rethrow_exception(fault);
    } catch (const boost::system::system_error& error) {
        return error.code() == asio::error::operation_aborted;
    } catch (...) {
        return false;
    }
}

} // namespace

nursery::nursery(turn& owner, failure_handler on_failure)
    : turn_(owner), on_failure_(std::move(on_failure)) {}

nursery::~nursery() {
    BOOST_ASSERT(children_.empty());
}

wakeup& nursery::emptied() {
    if (!emptied_) emptied_ = std::make_unique<wakeup>(turn_);
    return *emptied_;
}

nursery::child& nursery::add(std::string_view name) {
    children_.emplace_front(*this, name);
    children_.front().place = children_.begin();
    return children_.front();
}

void nursery::remove(child& one, std::exception_ptr fault) {
    const auto name = one.name;
    children_.erase(one.place);
    if (fault && !is_cancellation(fault) && on_failure_) on_failure_(name, fault);
    if (children_.empty() && emptied_) emptied_->notify();
}

void nursery::spawn(std::string_view name, asio::awaitable<void> child_body) {
    child& one = add(name);
    auto ended = [&one](std::exception_ptr fault) { one.owner.remove(one, fault); };
    one.signal.emplace();
    asio::co_spawn(
        turn_.loop(),
        std::move(child_body),
        asio::bind_cancellation_slot(one.signal->slot(), std::move(ended))
    );
}

void nursery::keep(std::string_view name, std::unique_ptr<resident> kept) {
    child& one = add(name);
    one.inside = std::move(kept);
    let_work(one);
}

/// Runs the resident's work() as a coroutine.
void nursery::let_work(child& one) {
    auto ended = [&one](std::exception_ptr fault, bool goes_on) {
        one.owner.worked(one, fault, goes_on);
    };
    one.signal.emplace();
    asio::co_spawn(
        turn_.loop(),
        one.inside->work(),
        asio::bind_cancellation_slot(one.signal->slot(), std::move(ended))
    );
}

/// Its coroutine has ended: the resident is destroyed, or waits until it is woken.
void nursery::worked(child& one, std::exception_ptr fault, bool goes_on) {
    if (fault || !goes_on) {
        remove(one, fault);
        return;
    }
    one.signal.reset();
    // Cancelled, but work() returned before it noticed.
    if (one.is_cancelled) one.inside->cancel();
    one.inside->wake().wait_with(one);
}

void nursery::cancel() {
    for (auto each = children_.begin(); each != children_.end();) {
        child& one = *each++;
        one.is_cancelled = true;
        if (one.signal)
            one.signal->emit(asio::cancellation_type::terminal);
        else
            one.inside->cancel();
    }
}

asio::awaitable<void> nursery::join() {
    while (!children_.empty()) {
        co_await emptied().wait();
    }
}

asio::awaitable<bool> nursery::join_though_cancelled() {
    co_await asio::this_coro::throw_if_cancelled(false);
    while (!children_.empty()) {
        try {
            co_await emptied().wait();
        } catch (const boost::system::system_error&) {
            // Cancelled: the children are still there, so it waits on.
        }
    }
    const asio::cancellation_state state = co_await asio::this_coro::cancellation_state;
    co_return state.cancelled() != asio::cancellation_type::none;
}

asio::awaitable<bool> nursery::join_until(std::chrono::steady_clock::time_point deadline) {
    asio::steady_timer alarm{turn_.loop(), deadline};
    alarm.async_wait([this](boost::system::error_code ec) {
        // Cancelled when this coroutine has ended: the nursery may be gone.
        if (!ec) emptied().notify();
    });
    while (!children_.empty() && std::chrono::steady_clock::now() < deadline) {
        co_await emptied().wait();
    }
    co_return children_.empty();
}

} // namespace streamld
