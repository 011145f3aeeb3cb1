#include "store/postgres/caller_lane.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

namespace streamld::store::postgres {

workload caller_lane::reads() const noexcept {
    if (priority_ == read_priority::live) return workload::live;
    return priority_ == read_priority::service ? workload::service : workload::history;
}

boost::asio::awaitable<nothing>
caller_lane::retry_on_loop(const attempt& once, deadline_t deadline, access kind) {
    if (kind == access::write) require_writable();
    return loop_.run<nothing>([this, &once, deadline, kind] {
        return kind == access::write ? retry(workload::write, once, deadline, 1)
                                     : retry(reads(), once, deadline, read_tries);
    });
}

boost::asio::awaitable<nothing>
caller_lane::retry(workload kind, const attempt& once, deadline_t deadline, int tries) {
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
        lease db;
        try {
            if (require_readable_) require_readable_();
            db = co_await pool_.acquire(kind, deadline);
            co_await once(*db);
            co_return nothing{};
        } catch (const postgres_fault& caught) {
            fault = caught;
        } catch (const error& failure) {
            report(kind, failure);
            throw;
        }
        if (!db) continue; // Connecting failed, but the pool's other connections may work.
        // A standby cancels a statement that conflicts with recovery.
        if (fault->sqlstate() == "40001" || fault->sqlstate() == "40P01") continue;
        pool_.renew_after(*fault);
        if (!fault->ends_connection() && !fault->is_read_only()) break;
    }
    if (!fault) throw error(errc::busy, "the deadline passed before the work began");
    report(kind, *fault);
    throw postgres_fault(*fault);
}

/// Services and probes have short deadlines, so a check must confirm their failures.
void caller_lane::report(workload kind, const error& failure) {
    const work_item work{is_write(kind) ? work_kind::write : work_kind::read};
    const bool is_probe = kind == workload::probe || kind == workload::watch;
    if (!is_probe && priority_ != read_priority::service)
        incidents_.note_failure(work, failure);
    else if (is_store_failure(failure))
        incidents_.request_check(work);
}

} // namespace streamld::store::postgres
