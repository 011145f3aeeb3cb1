#pragma once
// One read of the store that runs while its reader does other work. The read belongs to the shard's
// jobs, so the reader can drop it at any time. Single thread.

#include "hub/reads/read_queue.hpp"

#include <exception>
#include <memory>
#include <optional>
#include <utility>

namespace streamld {

template <class Result>
class prefetch {
public:
    /// `work` must own its arguments, or else `owner` must, which is kept until `work` has ended.
    void start(
        read_queue& queue, boost::asio::awaitable<Result> work, std::shared_ptr<void> owner = {}
    ) {
        state_ = std::make_shared<state>(queue.shard_turn());
        queue.jobs().spawn("read ahead", run(state_, std::move(work), std::move(owner)));
    }

    /// True from start() until take().
    [[nodiscard]] bool is_started() const noexcept { return state_ != nullptr; }

    /// Waits for the read, and returns its result or throws its exception.
    boost::asio::awaitable<Result> take() { return wait(std::exchange(state_, nullptr)); }

private:
    struct state {
        explicit state(turn& owner) noexcept : done(owner) {}

        wakeup done;
        std::optional<Result> result;
        std::exception_ptr fault;
    };

    static boost::asio::awaitable<void>
    run(std::shared_ptr<state> read,
        boost::asio::awaitable<Result> work,
        std::shared_ptr<void> /*owner*/
    ) {
        try {
            read->result = co_await std::move(work);
        } catch (...) {
            read->fault = std::current_exception();
        }
        read->done.notify();
    }

    static boost::asio::awaitable<Result> wait(std::shared_ptr<state> read) {
        co_await read->done.wait();
        if (!read->result) std::rethrow_exception(read->fault);
        co_return std::move(*read->result);
    }

    std::shared_ptr<state> state_;
};

} // namespace streamld
