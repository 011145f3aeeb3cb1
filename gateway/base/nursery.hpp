#pragma once
// Owns coroutines, and residents: objects that are a coroutine only while they have something to
// do. Every coroutine of the gateway is awaited by its caller or lives in a nursery, which cannot
// be destroyed while a child lives. Children run on the shard's loop. Single thread.

#include "base/wakeup.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/cancellation_signal.hpp>

#include <chrono>
#include <cstddef>
#include <exception>
#include <functional>
#include <list>
#include <memory>
#include <string_view>

namespace streamld {

/// A waiting coroutine costs a kilobyte and more. So a thing that there are thousands of, and that
/// mostly waits, is an object instead: the nursery runs work() as a coroutine, lets the object wait
/// for its wake(), and runs work() again.
class resident {
public:
    virtual ~resident() = default;

    /// Does what there is to do. True: call it again when wake() is notified. False, or an
    /// exception, ends the resident.
    virtual boost::asio::awaitable<bool> work() = 0;

    [[nodiscard]] virtual wakeup& wake() noexcept = 0;

    /// Called when the nursery is cancelled while this waits. Must notify wake(); the next work()
    /// ends soon.
    virtual void cancel() noexcept = 0;
};

class nursery {
public:
    /// `on_failure` logs an exception that leaves a child: a bug, or a broken environment.
    using failure_handler = std::function<void(std::string_view name, std::exception_ptr fault)>;

    nursery(turn& owner, failure_handler on_failure);
    ~nursery(); // Asserts that it is empty.
    nursery(const nursery&) = delete;
    nursery& operator=(const nursery&) = delete;

    /// `name` must be a literal (it is kept as a view).
    void spawn(std::string_view name, boost::asio::awaitable<void> child);

    /// Lets the resident work at once and whenever it is woken. Destroys it when it has ended.
    void keep(std::string_view name, std::unique_ptr<resident> child);

    /// Terminal cancellation of every child.
    void cancel();

    [[nodiscard]] std::size_t size() const noexcept { return children_.size(); }

    /// Returns when no child is left.
    boost::asio::awaitable<void> join();

    /// As join(), for a coroutine whose children refer to it: a cancellation does not end the wait.
    /// True if the caller was cancelled, before or meanwhile. A caller that may have been cancelled
    /// before must first `co_await this_coro::throw_if_cancelled(false)`.
    boost::asio::awaitable<bool> join_though_cancelled();

    /// As join(), but gives up at the deadline. True if no child is left.
    boost::asio::awaitable<bool> join_until(std::chrono::steady_clock::time_point deadline);

private:
    struct child;
    wakeup& emptied();
    child& add(std::string_view name);
    void let_work(child& one);
    void worked(child& one, std::exception_ptr fault, bool goes_on);
    void remove(child& one, std::exception_ptr fault);

    turn& turn_;
    failure_handler on_failure_;
    std::list<child> children_;
    std::unique_ptr<wakeup> emptied_; // Null until somebody joins: each connection has a nursery.
};

} // namespace streamld
