#include "api/read/mirror_wait.hpp"

#include "store/errors.hpp"

namespace streamld::api {

boost::asio::awaitable<void> await_copy(
    hub& owner, std::string stream, store::stream_bounds bounds, offset_t number, std::string epoch
) {
    using namespace std::chrono_literals;
    const mirrored_streams& mirrored = owner.limits().mirrored;
    const auto until = std::chrono::steady_clock::now() + mirrored.ahead_wait;
    for (auto time = 5ms; bounds.head < number && !bounds.is_closed;
         time = std::min(2 * time, 250ms)) {
        const bool is_late = std::chrono::steady_clock::now() >= until;
        if (owner.is_draining()) throw store::error(store::errc::closed);
        if (!is_late) co_await owner.pause(time);
        // The state is read first, because the mirror stores the events before it updates it.
        const bool is_current = mirrored.state_of(stream) == copy_state::current;
        bounds = co_await owner.reads.bounds(stream);
        if (!is_late) continue;
        const bool is_foreign = bounds.exists && !epoch.empty() && epoch != bounds.epoch;
        if (is_current || is_foreign || bounds.head >= number) break;
        throw store::error(
            store::errc::unavailable, "this mirror has not caught up with its upstream"
        );
    }
}

boost::asio::awaitable<opening> open_copy(hub& owner, open_request request) {
    if (owner.limits().mirrored.state_of(request.stream) == copy_state::diverged)
        throw store::error(
            store::errc::unavailable, "this mirror's copy has diverged from its upstream"
        );
    opening found = co_await open_stream(owner, request);
    const offset_t known = std::max(found.after, found.latest_through.value_or(0));
    if (known <= found.bounds.head) co_return found;
    co_await await_copy(owner, request.stream, found.bounds, known, request.epoch);
    co_return co_await open_stream(owner, std::move(request));
}

} // namespace streamld::api
