#include "store/postgres/caller_lane.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

namespace streamld::store::postgres {

boost::asio::awaitable<nothing>
caller_lane::retry_on_loop(const attempt& once, deadline_t deadline, access kind) {
    if (kind == access::write) require_writable();
    const int tries = kind == access::write ? 1 : read_tries;
    return loop_.run<nothing>([this, &once, deadline, tries] {
        return retry(callers_, once, deadline, tries);
    });
}

boost::asio::awaitable<nothing>
caller_lane::retry(pool& from, const attempt& once, deadline_t deadline, int tries) {
    using std::chrono::steady_clock;
    constexpr std::chrono::milliseconds backoff_step{80};
    std::optional<postgres_fault> fault;
    for (int i = 0; i < tries && steady_clock::now() < deadline; ++i) {
        if (i > 0) {
            signal timer(loop_.executor());
            const deadline_t until = std::min(deadline, steady_clock::now() + i * backoff_step);
            co_await timer.wait(until);
        }
        fault.reset();
        if (require_readable_) require_readable_();
        lease db;
        try {
            db = co_await from.acquire(deadline);
            co_await once(*db);
            co_return nothing{};
        } catch (const postgres_fault& caught) {
            fault = caught;
        }
        if (!db) continue; // Connecting failed, but the pool's other connections may work.
        // A standby cancels a statement that conflicts with recovery.
        if (fault->sqlstate() == "40001" || fault->sqlstate() == "40P01") continue;
        if (!fault->ends_connection()) break;
        db.give_back();
        server_changed_();
    }
    if (fault) throw postgres_fault(*fault);
    throw error(errc::busy, "the deadline passed before the work began");
}

} // namespace streamld::store::postgres
