#pragma once
// The calls of the store that are under way. Each is made, does its work and is answered at three
// different steps, so an answer can be older than one that came before it. `which` counts modulo
// the number of calls; a function that returns false found none.

#include "simulation/trace.hpp"
#include "store/requests.hpp"

#include <boost/asio/awaitable.hpp>

#include <functional>
#include <optional>
#include <vector>

namespace streamld::simulation {

enum class call_kind { read, write };

class store_calls {
public:
    explicit store_calls(trace& seen) noexcept : trace_(seen) {}

    /// Returns once it is answered. Like an engine's call it cannot be cancelled, and throws
    /// store::error.
    boost::asio::awaitable<void>
    make(call_kind kind, store::deadline_t deadline, std::function<void()> work);

    bool perform(call_kind kind, std::size_t which, bool fails = false);
    bool answer(std::size_t which);
    /// Performs a read and answers it at once.
    bool serve(std::size_t which);

    /// While the store is away, every call fails. False if it was so before.
    bool set_away(bool is_away) noexcept { return std::exchange(is_away_, is_away) != is_away; }

private:
    struct call {
        store::deadline_t deadline;
        std::function<void()> work;
        std::function<void()> resume;
        std::optional<store::errc> fault;
    };

    static call& take(std::vector<call*>& from, std::size_t which);

    trace& trace_;
    std::vector<call*> reads_; // Each lives in the coroutine that has made it.
    std::vector<call*> writes_;
    std::vector<call*> performed_;
    bool is_away_ = false;
};

} // namespace streamld::simulation
