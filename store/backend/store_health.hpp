#pragma once
// What a gateway needs for its readiness, its status and its metrics. backend.hpp has the calling
// conventions.

#include "store/backend/incident_list.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::store {

/// A check reads this stream, or publishes to it and rolls back.
inline constexpr const char* health_check_stream = "streamld.health-check";

enum class replica_state { streaming, lagging, disconnected, primary };

/// What a read-only engine knows about its server's replication.
struct replica_figures {
    replica_state state = replica_state::streaming;
    // The server has replayed everything that its primary had committed by this time.
    std::chrono::steady_clock::time_point current_as_of;
    std::uint64_t version = 0;       // Rises when the server has replayed something.
    bool is_journal_stalled = false; // No engine at the primary assigns journal positions.

    [[nodiscard]] std::chrono::milliseconds lag() const noexcept {
        const auto elapsed = std::chrono::steady_clock::now() - current_as_of;
        return std::chrono::duration_cast<std::chrono::milliseconds>(elapsed);
    }
};

/// The engine knows these without reading its database.
struct engine_figures {
    std::uint64_t store_bytes = 0;
    std::uint64_t log_bytes = 0; // SQLite: the -wal file.
    std::uint64_t waiting_appends = 0;
    bool is_woken_by_polling = false; // Only the poll detects the commits of other processes.
    std::uint64_t connections = 0;    // To a database server.
    std::uint64_t reconnects = 0;     // Of the connection that listens to it.
    std::uint64_t held_streams = 0;   // Publishes to these wait for another program's transaction.
    std::optional<replica_figures> replica = {}; // Set if the engine is read-only.
};

class store_health {
public:
    virtual ~store_health() = default;

    /// The engine records its own failures here.
    [[nodiscard]] virtual incident_list& incidents() noexcept = 0;

    /// Tries the work without changing anything that a reader can see. Throws store::error if it
    /// cannot tell, as when it should check a stream's lock and cannot reach the database.
    virtual boost::asio::awaitable<diagnosis> check(work_item work, deadline_t deadline) = 0;

    /// Throws unless a write would succeed now. It answers from memory for at most a second. A
    /// read-only engine checks a read instead.
    virtual boost::asio::awaitable<void> probe(deadline_t deadline) = 0;

    [[nodiscard]] virtual engine_figures figures() const noexcept = 0;
};

} // namespace streamld::store
