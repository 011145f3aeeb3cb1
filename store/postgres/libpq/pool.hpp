#pragma once
// Schedules all work of an engine on a bounded set of connections, which it opens on demand.
//
//  - Each workload has its own queue and limit. The workloads take turns, so none waits for the
//    queue of another.
//  - Logins run in the background, and a waiter takes the first connection that is free. A failed
//    login fails its waiter only if the open connections do not work either.
//  - The last few connections are reserved for the workloads that have none.
//  - Writes can block indefinitely, so they leave one open connection to the reads, unless the
//    server allows only one. A crowd of readers of history leaves one to the other workloads.
//  - An overdue connection or a stalled login counts until its session has ended: until the server
//    responds, or its time limit must have ended the statement. A commit has no limit, so
//    health_checks asks the server every second whether one of the role's is still running.
//
// Single thread.

#include "store/postgres/libpq/connection.hpp"
#include "store/postgres/libpq/logins.hpp"
#include "store/postgres/libpq/signal.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <vector>

namespace streamld::store::postgres {

enum class workload {
    // These only read. The last three are those of read_priority.
    watch, // Polls, notifications and diagnoses.
    live,
    service,
    history,
    // These write.
    publish,
    held_publish, // Waits for the lock of a stream.
    journal,
    write, // Any other write of a caller.
    probe,
    upkeep, // Sweeps and the capture relay, which have longer time limits.
};

[[nodiscard]] constexpr bool is_write(workload kind) noexcept {
    return kind >= workload::publish;
}

struct pool_limits {
    std::size_t connections_max = 1;
    std::size_t workload_max = connections_max; // For each workload that callers can enlarge.
    std::chrono::milliseconds idle_max = std::chrono::minutes(3);
};

class pool;

/// The use of a connection. The destructor returns it to the pool, which closes it if it is broken
/// or inside a transaction. A lease can outlive its pool.
class lease {
public:
    lease() = default;
    lease(lease&& other) noexcept = default;
    lease& operator=(lease&& other) noexcept;

    ~lease() { give_back(); }

    [[nodiscard]] connection& operator*() const noexcept { return *entry_.db; }

    [[nodiscard]] connection* operator->() const noexcept { return entry_.db.get(); }

    [[nodiscard]] explicit operator bool() const noexcept { return owner_ != nullptr; }

    void give_back() noexcept;

private:
    friend class pool;

    struct entry {
        std::unique_ptr<connection> db;
        workload kind = workload::watch;
        std::uint64_t generation = 0;
        deadline_t returned_at{};
        bool is_new = true;      // It has not passed an admission yet.
        bool is_working = false; // It is leased, and not waiting for its admission.
        std::shared_ptr<bool> large_buffers_permit = {};
    };

    std::shared_ptr<pool*> owner_; // Points to null once the pool is gone.
    entry entry_;
};

class pool {
public:
    /// `where` must outlive the pool.
    pool(boost::asio::any_io_executor loop, const dsn& where, pool_limits limits);
    pool(const pool&) = delete;
    pool& operator=(const pool&) = delete;
    ~pool(); // No waiting acquire() and no login may resume afterwards.

    /// Throws postgres_fault if the database is down, and error(errc::busy) after nine tenths of
    /// the time. Work that started later would probably become overdue, which costs a connection.
    boost::asio::awaitable<lease> acquire(workload kind, deadline_t deadline);

    using admission =
        std::function<boost::asio::awaitable<void>(workload, deadline_t, bool is_new)>;

    /// acquire() awaits `wait` before it returns a connection for the work of a caller.
    void admit_by(admission wait) { admit_ = std::move(wait); }

    /// `report` is called when a connection is found dead, or none can be made. It must not throw.
    void on_outage(std::function<void()> report) { report_outage_ = std::move(report); }

    /// Replaces all connections if the fault suggests that the address now leads to another server.
    /// While the server stays read-only, that happens less and less often.
    void renew_after(const postgres_fault& fault) noexcept;

    [[nodiscard]] bool has_overdue() const noexcept { return !overdue_.empty(); }

    /// Closes the connections that became overdue before `time`.
    void close_overdue(deadline_t time) noexcept;

    /// Keeps logins that nobody awaits from delaying a shutdown. A waiter starts another one.
    void cancel_logins() noexcept { logins_.cancel_all(); }

    /// Includes those that are being opened. Any thread.
    [[nodiscard]] std::size_t open_connections() const noexcept { return open_.load(); }

private:
    friend class lease;
    using entry = lease::entry;

    struct waiter {
        explicit waiter(const boost::asio::any_io_executor& loop) : wakeup(loop) {}

        [[nodiscard]] bool is_logging_in() const noexcept { return attempt && attempt->is_running; }

        signal wakeup;
        deadline_t deadline{};
        deadline_t wait_until{}; // It waits longer only for the outcome of its login.
        lease granted;
        std::shared_ptr<const login> attempt; // The last login that was started for it.
    };

    struct workload_state {
        std::shared_ptr<std::list<waiter>> queue = std::make_shared<std::list<waiter>>();
        std::size_t in_use = 0;
        std::size_t logging_in = 0;
        std::uint64_t last_turn = 0;
    };

    class queue_place;

    [[nodiscard]] workload_state& state_of(workload kind) noexcept;
    [[nodiscard]] std::size_t limit_of(workload kind) const noexcept;
    [[nodiscard]] bool
    is_within_limits(workload kind, std::size_t own, std::size_t all) const noexcept;
    [[nodiscard]] bool may_take_idle(workload kind) noexcept;
    [[nodiscard]] lease try_grant(workload kind) noexcept;
    [[nodiscard]] entry take_idle(workload kind) noexcept;
    boost::asio::awaitable<lease> wait_for_grant(workload kind, deadline_t deadline);
    void grant_to_waiters() noexcept;
    void set_working(entry& leased, bool is_working) noexcept;
    void take_back(entry returned) noexcept;
    void release(workload kind) noexcept;
    void close_expired() noexcept;
    [[nodiscard]] std::size_t room() const noexcept;
    [[nodiscard]] bool may_log_in(workload kind) noexcept;
    void start_logins(workload kind) noexcept;
    void end_login(login& ended, workload kind, std::uint64_t generation);
    [[nodiscard]] bool has_connection() const noexcept;
    void throw_if_down(const waiter& own, workload kind);

    boost::asio::any_io_executor loop_;
    logins logins_;
    const pool_limits limits_;
    admission admit_;
    std::function<void()> report_outage_ = [] {};
    std::shared_ptr<pool*> self_ = std::make_shared<pool*>(this);

    static constexpr std::size_t workloads = static_cast<std::size_t>(workload::upkeep) + 1;
    std::array<workload_state, workloads> workloads_;
    std::uint64_t turns_ = 0;
    std::size_t in_use_ = 0;                   // Leased or overdue.
    std::size_t reading_ = 0;                  // Leases that are working for reads,
    std::size_t writing_ = 0;                  // and for writes.
    std::vector<entry> idle_;                  // In the order of their return.
    std::weak_ptr<bool> large_buffers_permit_; // Only one connection may keep them.
    std::vector<entry> overdue_;
    deadline_t silent_since_{}; // No working lease has been returned intact since then.
    std::atomic<std::size_t> open_{0};

    std::uint64_t generation_ = 0; // Connections of an earlier one are not used again.
    deadline_t next_renewal_{};    // For a read-only server.
    std::chrono::milliseconds renewal_pause_{0};
};

} // namespace streamld::store::postgres
