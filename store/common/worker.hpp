#pragma once
// Blocking work in its lane: a job runs on a worker's thread, and the coroutine that awaits it goes
// on with its own executor. `completion` is how any thread answers such a coroutine; `worker` is a
// small pool whose threads each own a Context (a database connection). The queue is bounded, and a
// job whose deadline has passed is never begun.

#include "store/engine.hpp"
#include "store/errors.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <exception>
#include <memory>
#include <mutex>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

namespace streamld::store {

/// The result of a job that has none.
struct nothing {};

/// An answer on its way to whoever waits for it.
class answer {
public:
    virtual ~answer() = default;

    [[nodiscard]] virtual boost::asio::any_io_executor where() const = 0;

    /// The waiter goes on. On its executor, once.
    virtual void deliver() = 0;
};

/// While one lives on a thread, the answers given there gather; they leave when it goes, with one
/// post for each executor.
class answers_together {
public:
    answers_together() noexcept;
    ~answers_together();
    answers_together(const answers_together&) = delete;
    answers_together& operator=(const answers_together&) = delete;

    /// Posts it, or keeps it for the batch of this thread.
    static void give(std::unique_ptr<answer> next);

private:
    struct destination {
        boost::asio::any_io_executor where;
        std::vector<std::unique_ptr<answer>> answers;
    };

    answers_together* outer_;
    std::vector<destination> destinations_; // As many as there are loops: a few.
};

/// Somebody waits for a T. Exactly one of succeed() and fail() is called, once, from any thread;
/// the waiter goes on with its own executor, which counts the wait as outstanding work. (Boost 1.81
/// has no any_completion_handler.)
template <class T>
class completion {
public:
    completion() = default;

    /// The waiter does not go on while `starting` is locked.
    template <class Handler>
    completion(Handler handler, std::shared_ptr<std::mutex> starting)
        : waiter_(std::make_unique<model<Handler>>(std::move(handler))) {
        waiter_->starting = std::move(starting);
    }

    void succeed(T value) { give(nullptr, std::move(value)); }

    void fail(std::exception_ptr fault) { give(std::move(fault), T{}); }

    explicit operator bool() const noexcept { return waiter_ != nullptr; }

private:
    struct open_answer : answer {
        std::shared_ptr<std::mutex> starting;
        std::exception_ptr fault;
        T value{};
    };

    template <class Handler>
    struct model final : open_answer {
        using executor = boost::asio::associated_executor_t<Handler>;

        explicit model(Handler h)
            : handler(std::move(h)), work(boost::asio::get_associated_executor(handler)) {}

        boost::asio::any_io_executor where() const override { return work.get_executor(); }

        void deliver() override {
            { const std::lock_guard started(*this->starting); }
            auto h = std::move(handler);
            std::move(h)(std::move(this->fault), std::move(this->value));
        }

        Handler handler;
        boost::asio::executor_work_guard<executor> work;
    };

    void give(std::exception_ptr fault, T value) {
        waiter_->fault = std::move(fault);
        waiter_->value = std::move(value);
        answers_together::give(std::move(waiter_));
    }

    std::unique_ptr<open_answer> waiter_;
};

/// Awaits what `start(completion<T>)` has set going. The caller goes on only when `start` has
/// returned: on a pool, another thread could else free what `start` still uses, even the store.
template <class T, class Start>
boost::asio::awaitable<T> await_completion(Start start) {
    // Not a coroutine itself: a closure made inside a co_await expression is destroyed twice by
    // GCC 12.
    auto initiate = [start = std::move(start)](auto handler) mutable {
        const auto starting = std::make_shared<std::mutex>();
        const std::lock_guard lock(*starting);
        start(completion<T>(std::move(handler), starting));
    };
    return boost::asio::async_initiate<
        const boost::asio::use_awaitable_t<>,
        void(std::exception_ptr, T)>(std::move(initiate), boost::asio::use_awaitable);
}

/// A job somebody waits for, without its types.
template <class Context>
class job {
public:
    explicit job(deadline_t deadline) : deadline_(deadline) {}

    virtual ~job() = default;

    /// Runs and answers. Does not throw.
    virtual void run(Context& context) noexcept = 0;
    virtual void refuse(std::exception_ptr fault) noexcept = 0;

    [[nodiscard]] bool is_late(deadline_t now) const noexcept { return now >= deadline_; }

private:
    deadline_t deadline_;
};

template <class Context, class Work>
class job_of final : public job<Context> {
public:
    using result = std::invoke_result_t<Work&, Context&>;

    job_of(Work work, completion<result> done, deadline_t deadline)
        : job<Context>(deadline), work_(std::move(work)), done_(std::move(done)) {}

    void run(Context& context) noexcept override {
        result value{};
        std::exception_ptr fault;
        try {
            value = work_(context);
        } catch (...) {
            fault = std::current_exception();
        }
        // Outside the handler, so that this thread keeps no share in the exception.
        if (fault)
            done_.fail(std::move(fault));
        else
            done_.succeed(std::move(value));
    }

    void refuse(std::exception_ptr fault) noexcept override { done_.fail(std::move(fault)); }

private:
    Work work_;
    completion<result> done_;
};

template <class Context>
class worker {
public:
    /// One thread for each context.
    worker(std::vector<std::unique_ptr<Context>> contexts, std::size_t waiting_max)
        : contexts_(std::move(contexts)), waiting_max_(waiting_max) {
        for (auto& context : contexts_)
            threads_.emplace_back([this, &own = *context] { serve(own); });
    }

    worker(const worker&) = delete;
    worker& operator=(const worker&) = delete;

    ~worker() { stop(); }

    /// Runs work(context) on one of the threads. Throws errc::busy if the queue is full or the
    /// deadline passes before a thread is free, errc::closed after stop().
    template <class Work>
    boost::asio::awaitable<std::invoke_result_t<Work&, Context&>>
    run(Work work, deadline_t deadline) {
        using result = std::invoke_result_t<Work&, Context&>;
        auto start = [this, work = std::move(work), deadline](completion<result> done) mutable {
            push(std::make_unique<job_of<Context, Work>>(std::move(work), std::move(done), deadline)
            );
        };
        return await_completion<result>(std::move(start));
    }

    /// Finishes what is queued and joins the threads. Blocks.
    void stop() {
        {
            const std::lock_guard lock(mutex_);
            is_closed_ = true;
        }
        changed_.notify_all();
        for (auto& thread : threads_)
            if (thread.joinable()) thread.join();
    }

private:
    void push(std::unique_ptr<job<Context>> next) {
        errc refusal = errc::closed;
        {
            const std::lock_guard lock(mutex_);
            if (!is_closed_ && waiting_.size() < waiting_max_) {
                waiting_.push_back(std::move(next));
            } else if (!is_closed_) {
                refusal = errc::busy;
            }
        }
        if (next) {
            next->refuse(std::make_exception_ptr(error(refusal)));
        } else {
            changed_.notify_one();
        }
    }

    std::unique_ptr<job<Context>> take() {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return is_closed_ || !waiting_.empty(); });
        if (waiting_.empty()) return nullptr;
        auto next = std::move(waiting_.front());
        waiting_.pop_front();
        return next;
    }

    void serve(Context& context) {
        while (const auto next = take()) {
            if (next->is_late(std::chrono::steady_clock::now())) {
                next->refuse(std::make_exception_ptr(
                    error(errc::busy, "the deadline passed before the read began")
                ));
            } else {
                next->run(context);
            }
        }
    }

    std::vector<std::unique_ptr<Context>> contexts_;
    std::size_t waiting_max_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<std::unique_ptr<job<Context>>> waiting_;
    bool is_closed_ = false;
    std::vector<std::thread> threads_;
};

} // namespace streamld::store
