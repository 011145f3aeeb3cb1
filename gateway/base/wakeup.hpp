#pragma once
// A condition variable for one waiter, which remembers a notify until somebody waits. notify() only
// queues; then the shard's turn calls the stand-in, if there is one, and the waiter if that is not
// enough. Owned by what waits, and must outlive the wait. Single thread.

#include "base/turn.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/system/error_code.hpp>

namespace streamld {

class wakeup {
public:
    /// What waits: a coroutine (coroutine_waiter), or an object that is called.
    class waiter {
    public:
        virtual void complete(boost::system::error_code ec) = 0;

    protected:
        ~waiter() = default;
    };

    /// A plain function that deals with a notify in the waiter's place. False: the waiter is
    /// needed.
    using stand_in = bool (*)(void* self);

    explicit wakeup(turn& owner) noexcept;
    ~wakeup(); // Asserts that nothing waits.
    wakeup(const wakeup&) = delete;
    wakeup& operator=(const wakeup&) = delete;

    /// Ends the wait, or the next one if nobody waits. Many notifies before a wait are one.
    void notify() noexcept;

    /// Like notify(), but calls the stand-in at once. No stand-in may call this.
    void notify_now() noexcept {
        if (waiter_ == nullptr || !is_handled()) notify();
    }

    [[nodiscard]] turn& owner() const noexcept { return turn_; }

    /// From now on a notify during a wait calls `first(self)`, which spares a coroutine from being
    /// resumed for little. If that returns true the wait goes on. An exception counts as false.
    void handle_first(stand_in first, void* self) noexcept;

    /// Waits for a notify. A terminal cancellation of the coroutine (nursery::cancel) ends it too,
    /// by throwing system_error(operation_aborted).
    boost::asio::awaitable<void> wait();

    /// As wait(), for an object. `waiting` must live until it is completed, which happens in the
    /// turn, even if the notify came before.
    void wait_with(waiter& waiting) noexcept;

private:
    static void resume(void* self) noexcept;
    [[nodiscard]] bool is_handled() noexcept;
    void cancel() noexcept;

    turn& turn_;
    turn::task task_;
    waiter* waiter_ = nullptr;
    bool is_notified_ = false;
    bool is_cancelled_ = false;
    stand_in first_ = nullptr;
    void* first_self_ = nullptr;
};

} // namespace streamld
