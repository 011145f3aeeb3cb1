#pragma once
// A bounded set of connections that are opened when needed. One loop, one thread. Whoever waits
// gets the next free one in turn. A connection that broke, or that the server closed while it lay
// idle, is thrown away, never lent again; after a failed connect the next tries fail at once for a
// short while, so an absent database is not stormed. Where the server is full, those that there are
// serve everybody in turn.

#include "store/postgres/libpq/connection.hpp"
#include "store/postgres/libpq/signal.hpp"

#include <algorithm>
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

class pool;

/// A connection on loan. Gives it back when it goes; one that is broken or still inside a
/// transaction is closed instead, and so is one that comes back after the pool is gone. Movable.
class lease {
public:
    lease() = default;
    lease(lease&& other) noexcept;
    lease& operator=(lease&& other) noexcept;
    ~lease();

    [[nodiscard]] connection& operator*() const noexcept { return *lent_; }

    [[nodiscard]] connection* operator->() const noexcept { return lent_.get(); }

    [[nodiscard]] explicit operator bool() const noexcept { return lent_ != nullptr; }

    void give_back() noexcept;

private:
    friend class pool;
    lease(pool& owner, std::unique_ptr<connection> lent, std::uint64_t generation) noexcept;

    std::shared_ptr<pool*> owner_; // Points to null once the pool is gone.
    std::unique_ptr<connection> lent_;
    std::uint64_t generation_ = 0;
};

class pool {
public:
    /// `where` outlives the pool.
    pool(boost::asio::any_io_executor loop, const dsn& where, std::size_t connections_max);
    pool(const pool&) = delete;
    pool& operator=(const pool&) = delete;
    ~pool(); // Nobody goes on with acquire() after this.

    /// Throws postgres_fault, error(errc::busy) where none came free in time, error(errc::closed).
    boost::asio::awaitable<lease> acquire(deadline_t deadline);

    /// Pools of one database and loop form a group. When one has connected, the others retry at
    /// once. When the server is full, a pool without a connection takes one over from another.
    void join_group_of(const pool& other);

    using admission = std::function<boost::asio::awaitable<void>(deadline_t, bool is_new)>;

    /// A connection is lent only once `wait` has returned. What that throws, acquire() throws.
    void admit_by(admission wait) { admit_ = std::move(wait); }

    /// `tell` hears when a connection is found dead, or none can be made. It must not throw.
    void on_outage(std::function<void()> tell) { tell_outage_ = std::move(tell); }

    /// Closes the idle ones and, on their return, those on loan: the server has changed its role.
    void renew() noexcept;

    /// Refuses from now on; connections close as they come back.
    void close() noexcept;

    /// Idle, on loan or being made. Any thread.
    [[nodiscard]] std::size_t open_connections() const noexcept { return shown_.load(); }

private:
    friend class lease;

    /// Somebody's place in the line for a seat.
    struct turn {
        explicit turn(const boost::asio::any_io_executor& loop) : came(loop) {}

        signal came;
        bool has_seat = false;
    };

    struct group {
        std::vector<pool*> members;
        deadline_t connected_at{};
    };

    class place;

    boost::asio::awaitable<void> take_seat(deadline_t deadline);
    boost::asio::awaitable<std::unique_ptr<connection>> open(deadline_t deadline);

    [[nodiscard]] std::size_t established() const noexcept { return working_ + idle_.size(); }

    [[nodiscard]] bool is_starved() const noexcept { return established() == 0 && must_share(); }

    [[nodiscard]] bool must_share() const noexcept;
    [[nodiscard]] pool* next_starved() const noexcept;
    void adopt_from(pool& donor) noexcept;
    void adopt_idle_connection() noexcept;
    [[nodiscard]] std::unique_ptr<connection> take_idle() noexcept;
    void note_failure(const postgres_fault& fault) noexcept;
    void take_back(std::unique_ptr<connection> lent, std::uint64_t generation) noexcept;
    [[nodiscard]] std::size_t seats() const noexcept;
    void leave_seat() noexcept;
    void offer_seats() noexcept;
    void forget_answered() noexcept;
    void show_count() noexcept;

    boost::asio::any_io_executor loop_;
    const dsn& where_;
    std::size_t connections_max_;
    admission admit_;
    std::function<void()> tell_outage_ = [] {};
    std::shared_ptr<pool*> self_ = std::make_shared<pool*>(this);

    // A seat is the right to have one connection on loan or being made. While somebody waits, every
    // seat is taken: whoever leaves one gives it to the first in the line.
    std::size_t lent_ = 0;
    std::size_t working_ = 0; // Of these, connections that were made.
    std::atomic<std::size_t> shown_{0};
    std::shared_ptr<std::list<turn>> line_ = std::make_shared<std::list<turn>>();

    std::vector<std::unique_ptr<connection>> idle_;
    std::vector<std::unique_ptr<connection>> overdue_; // The server has not let go of them yet.
    std::uint64_t generation_ = 0;                     // Rises with renew().
    bool is_closed_ = false;
    bool has_adopted_ = false; // The idle connection is from another pool, and needs admission.
    deadline_t refuse_until_{};
    deadline_t failed_at_{}; // When the last try that failed began.
    std::shared_ptr<group> group_ = std::make_shared<group>();
    std::chrono::milliseconds pause_{0};
    std::optional<postgres_fault> last_fault_; // Of connecting; empty once that has worked.
};

} // namespace streamld::store::postgres
