#pragma once
// Blocking work in its lane: a job runs on a worker's thread, and the coroutine that awaits it goes
// on with its own executor. `completion` is how any thread answers such a coroutine; `worker` is a
// small pool whose threads each own a Context (a database connection). The queue is bounded, and a
// job whose deadline has passed is never begun.

#include "store/errors.hpp"
#include "store/requests.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/prefer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <atomic>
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

    [[nodiscard]] virtual const boost::asio::any_io_executor& where() const = 0;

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

/// Marks a short section that one thread runs once. It is cheaper than a mutex, and another thread
/// rarely has to wait for it.
class start_section {
public:
    void lock() noexcept { is_running_.store(true, std::memory_order_relaxed); }

    void unlock() noexcept { is_running_.store(false, std::memory_order_release); }

    /// It spins, because a notification could touch this object after the waiter has destroyed it.
    void wait_for_end() const noexcept {
        while (is_running_.load(std::memory_order_acquire))
            std::this_thread::yield();
    }

private:
    std::atomic<bool> is_running_{false};
};

/// A suspended coroutine, whose executor counts the wait as outstanding work. It does not resume
/// while `starting` is locked.
template <class Handler>
class suspended_caller final : public answer {
public:
    suspended_caller(Handler handler, const start_section& starting)
        : handler_(std::move(handler)), starting_(starting) {}

    [[nodiscard]] const boost::asio::any_io_executor& where() const override { return executor_; }

    void deliver() override {
        starting_.wait_for_end();
        std::move(handler_)();
    }

private:
    Handler handler_;
    const start_section& starting_;
    boost::asio::any_io_executor executor_ = handler_.get_executor();
    boost::asio::any_io_executor work_ =
        boost::asio::prefer(executor_, boost::asio::execution::outstanding_work.tracked);
};

template <class T>
class pending_result;

/// Fills a pending_result, and resumes its coroutine on that coroutine's executor. Call either
/// succeed() or fail() exactly once, from any thread.
template <class T>
class completion {
public:
    completion() = default;

    completion(std::unique_ptr<answer> waiter, pending_result<T>& result) noexcept
        : waiter_(std::move(waiter)), result_(&result) {}

    void succeed(T value) {
        result_->value_ = std::move(value);
        answers_together::give(std::move(waiter_));
    }

    void fail(std::exception_ptr fault) {
        result_->fault_ = std::move(fault);
        answers_together::give(std::move(waiter_));
    }

    [[nodiscard]] const boost::asio::any_io_executor& where() const { return waiter_->where(); }

    explicit operator bool() const noexcept { return waiter_ != nullptr; }

private:
    std::unique_ptr<answer> waiter_;
    pending_result<T>* result_ = nullptr;
};

/// A local variable through which a coroutine receives a result from another thread.
template <class T>
class pending_result {
public:
    /// Returns an operation that calls `start(completion<T>)` when it is awaited. The coroutine
    /// resumes only after `start` has returned. On a pool, another thread could otherwise free what
    /// `start` still uses, even the store.
    template <class Start>
    auto wait(Start& start) {
        auto initiate = [this, &start]<class Handler>(Handler handler) {
            const std::lock_guard lock(starting_);
            auto waiter =
                std::make_unique<suspended_caller<Handler>>(std::move(handler), starting_);
            start(completion<T>(std::move(waiter), *this));
        };
        return boost::asio::async_initiate<const boost::asio::deferred_t&, void()>(
            std::move(initiate), boost::asio::deferred
        );
    }

    /// Call this after the wait. It throws the error of completion::fail().
    T&& take() {
        if (fault_) std::rethrow_exception(fault_);
        return std::move(value_);
    }

private:
    friend class completion<T>;

    start_section starting_;
    std::exception_ptr fault_;
    T value_{};
};

/// Calls `start(completion<T>)` and awaits the result.
template <class T, class Start>
boost::asio::awaitable<T> await_completion(Start start) {
    pending_result<T> result;
    auto waiting = result.wait(start);
    co_await std::move(waiting);
    co_return result.take();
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
