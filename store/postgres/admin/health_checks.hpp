#pragma once
// The checks of store/backend/store_health.hpp on Postgres. While a check waits for a lock, a
// second connection finds the session that holds it. This class also asks the server whether
// overdue commits are still running. The engine owns it. Runs on the engine's loop.

#include "store/backend/store_health.hpp"
#include "store/postgres/capture/relay.hpp"
#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"

#include <memory>
#include <string>
#include <vector>

namespace streamld::store::postgres {

/// Shows that a write succeeds now.
inline constexpr const char* write_probe_sql = R"(
INSERT INTO streamld.meta (key, value)
VALUES ('write_probe', extract(epoch FROM clock_timestamp())::text)
ON CONFLICT (key) DO UPDATE
SET value = excluded.value)";

/// Returns the bytes of the schema's tables and indexes.
boost::asio::awaitable<std::uint64_t> read_store_size(connection& db, deadline_t deadline);

class health_checks {
public:
    health_checks(
        engine_loop& loop,
        pool& connections,
        const incident_list& incidents,
        const capture_relay& captures
    )
        : loop_(loop), pool_(connections), incidents_(incidents), captures_(captures) {}

    /// See store_health::check().
    boost::asio::awaitable<diagnosis> check(work_item work, deadline_t deadline);

    /// Closes the overdue connections whose commits no longer run, as after a silent loss of the
    /// network. The engine calls this every second. Throws store::error.
    boost::asio::awaitable<void> inspect_overdue(deadline_t deadline);

private:
    struct blocker_search;

    boost::asio::awaitable<diagnosis> check_reads(deadline_t deadline);
    boost::asio::awaitable<diagnosis> check_writes(deadline_t deadline);
    boost::asio::awaitable<diagnosis> check_stream_lock(std::string stream, deadline_t deadline);
    boost::asio::awaitable<diagnosis> check_capture(std::string capture, deadline_t deadline);
    boost::asio::awaitable<diagnosis> run_transaction(
        workload kind, std::vector<query> statements, deadline_t deadline, std::vector<result>& rows
    );
    boost::asio::awaitable<void> search(std::shared_ptr<blocker_search> state, deadline_t deadline);
    boost::asio::awaitable<std::optional<lock_holder>>
    find_blocker(std::int64_t pid, deadline_t deadline);

    engine_loop& loop_;
    pool& pool_;
    const incident_list& incidents_;
    const capture_relay& captures_;
    bool awaits_standby_ = false; // One of the engine's own commits does.
};

} // namespace streamld::store::postgres
