#include "simulation/world/store_calls.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace streamld::simulation {

namespace asio = boost::asio;

asio::awaitable<void>
store_calls::make(call_kind kind, store::deadline_t deadline, std::function<void()> work) {
    call mine;
    mine.deadline = deadline;
    mine.work = std::move(work);
    auto initiate = [this, kind, &mine](auto handler) {
        const auto kept = std::make_shared<decltype(handler)>(std::move(handler));
        mine.resume = [kept] { asio::post(std::move(*kept)); };
        (kind == call_kind::read ? reads_ : writes_).push_back(&mine);
    };
    co_await asio::async_initiate<const asio::use_awaitable_t<>&, void()>(
        initiate, asio::use_awaitable
    );
    if (mine.fault) throw store::error(*mine.fault);
}

bool store_calls::perform(call_kind kind, std::size_t which, bool fails) {
    std::vector<call*>& waiting = kind == call_kind::read ? reads_ : writes_;
    if (waiting.empty()) return false;
    call& one = take(waiting, which);
    if (std::chrono::steady_clock::now() > one.deadline) one.fault = store::errc::busy;
    if (fails || is_away_) one.fault = store::errc::unavailable;
    if (one.fault)
        trace_.note(sight::call_failed, "store");
    else
        one.work();
    performed_.push_back(&one);
    return true;
}

bool store_calls::answer(std::size_t which) {
    if (performed_.empty()) return false;
    take(performed_, which).resume();
    return true;
}

bool store_calls::serve(std::size_t which) {
    return perform(call_kind::read, which) && answer(performed_.size() - 1);
}

store_calls::call& store_calls::take(std::vector<call*>& from, std::size_t which) {
    const auto at = from.begin() + static_cast<std::ptrdiff_t>(which % from.size());
    call& taken = **at;
    from.erase(at);
    return taken;
}

} // namespace streamld::simulation
