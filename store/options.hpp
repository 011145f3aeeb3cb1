#pragma once
// How a store is opened: waits, limits, threads. Plain values with their defaults; both engines
// read them.

#include "store/job.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace streamld::store {

struct postgres_options {
    std::string listen_url;         // Where to LISTEN; empty: at the store's own URL.
    bool notify = true;             // False: neither LISTEN nor NOTIFY; wakes are by polling alone.
    std::size_t connections_max{8}; // For reads; about as many again serve writes and the watch.
    std::chrono::milliseconds start_patience{15'000}; // Waiting for the database at the open.
    std::chrono::milliseconds outage_patience{2000};  // A publish waits so long for its return.
    bool is_read_only = false; // The engine never writes, so the server can be a hot standby.
};

struct open_options {
    std::chrono::milliseconds poll_interval{1000}; // The fallback look for foreign commits.
    std::size_t readers = 2;                       // Reader threads (SQLite).
    std::size_t waiting_appends_max = 16384;       // Beyond: errc::busy at once.
    std::size_t waiting_bytes_max = std::size_t{256} << 20;
    std::size_t group_events_max = 2048; // In one group commit; a larger publish goes alone.
    std::chrono::milliseconds busy_timeout{10'000}; // Waiting for another process's write lock.
    std::size_t wal_bytes_max = std::size_t{64} << 20;
    postgres_options postgres;
    // Opening a store in an older format migrates it, provided that no other gateway can be using
    // it. Otherwise, or if this is false, the open fails with errc::foreign.
    bool may_migrate = true;
    job_watch migration_watch;              // Receives the progress of a migration.
    std::size_t cache_bytes_max = SIZE_MAX; // Lowers the size of the cache of SQLite's writer.
    // False leaves it to the next program to detect an earlier restore, and writes no marker.
    bool checks_restore_marker = true;
};

} // namespace streamld::store
