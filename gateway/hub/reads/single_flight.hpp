#pragma once
// Shares one read of the store among the callers that ask for the same key. Each caller passes a
// coroutine that has not started and that owns its arguments. Only one of them runs, and all
// callers get its result or its exception. It runs in `jobs`, so no caller can cancel it. Single
// thread.

#include "base/nursery.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/scope_exit.hpp>

#include <map>

namespace streamld {

template <class Key, class Value>
class single_flight {
public:
    using read = boost::asio::awaitable<Value>;

    single_flight(turn& owner, nursery& jobs) noexcept : turn_(owner), jobs_(jobs) {}

    /// The result can be older than this call.
    read join_running(const Key& key, read own) {
        const auto found = flights_.find(key);
        return wait(found == flights_.end() ? start(key, std::move(own), false) : found->second);
    }

    /// The result is that of a read that starts after this call. It starts in the next turn at the
    /// earliest, so that callers who were woken together share it.
    read join_next(const Key& key, read own) {
        const auto found = flights_.find(key);
        if (found == flights_.end()) return wait(start(key, std::move(own), true));
        const flight_ptr& current = found->second;
        if (!current->has_started) return wait(current);
        if (!current->next) current->next = std::make_shared<flight>(flight{std::move(own)});
        return wait(current->next);
    }

    [[nodiscard]] bool is_running(const Key& key) const { return flights_.contains(key); }

    [[nodiscard]] std::size_t waiters(const Key& key) const {
        const auto found = flights_.find(key);
        return found == flights_.end() ? 0 : found->second->waiters.size();
    }

    /// Later callers join none of the current reads.
    void forget_all() noexcept { flights_.clear(); }

private:
    struct flight {
        read work;
        bool has_started = false;
        bool is_done = false;
        Value value = {};
        std::exception_ptr error = {};
        std::list<wakeup*> waiters = {};
        std::shared_ptr<flight> next = {};
    };

    using flight_ptr = std::shared_ptr<flight>;

    flight_ptr start(const Key& key, read work, bool is_deferred) {
        flight_ptr added = flights_[key] = std::make_shared<flight>(flight{std::move(work)});
        jobs_.spawn("shared read", run(key, added, is_deferred));
        return added;
    }

    boost::asio::awaitable<void> run(Key key, flight_ptr current, bool is_deferred) {
        if (is_deferred) co_await boost::asio::post(turn_.loop(), boost::asio::use_awaitable);
        for (; current; current = std::exchange(current->next, nullptr)) {
            current->has_started = true;
            try {
                current->value = co_await std::move(current->work);
            } catch (...) {
                current->error = std::current_exception();
            }
            current->is_done = true;
            for (wakeup* const waiter : current->waiters)
                waiter->notify();
            const auto found = flights_.find(key);
            if (found == flights_.end() || found->second != current) continue;
            found->second = current->next;
            if (!found->second) flights_.erase(found);
        }
    }

    read wait(flight_ptr joined) {
        wakeup done{turn_};
        const auto place = joined->waiters.insert(joined->waiters.end(), &done);
        BOOST_SCOPE_EXIT_ALL(&joined, place) {
            joined->waiters.erase(place);
        };
        if (!joined->is_done) co_await done.wait();
        if (joined->error) std::rethrow_exception(joined->error);
        co_return joined->value;
    }

    turn& turn_;
    nursery& jobs_;
    std::map<Key, flight_ptr> flights_;
};

} // namespace streamld
