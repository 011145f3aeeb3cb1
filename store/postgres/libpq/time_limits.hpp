#pragma once
// The time limits that Postgres enforces, so that work which the client has abandoned also ends on
// the server. No limit ends a commit's wait for a standby. Publishes that are sent together wait
// for a lock as long as the newest of them may.

#include "store/postgres/libpq/query.hpp"
#include "store/requests.hpp"

#include <chrono>

namespace streamld::store::postgres {

/// Zero means no limit. Every member overrides the default of the role.
struct time_limits {
    std::chrono::milliseconds lock_wait{0};
    std::chrono::milliseconds statement{0};
    std::chrono::milliseconds idle{0};        // Between two round trips of a transaction.
    std::chrono::milliseconds transaction{0}; // Ignored before Postgres 17.
    bool is_local = true;                     // Otherwise, they last for the session.

    /// The limits for a caller that waits this long. Only a wait for a lock ends earlier, so that
    /// the caller learns the cause, and keeps its connection.
    [[nodiscard]] static time_limits within(std::chrono::milliseconds timeout);
    [[nodiscard]] static time_limits until(deadline_t deadline);

    /// Applies the limits to the following statements.
    [[nodiscard]] query to_query(int server_version) const;

    /// Gives the rest of the transaction the limits of the role.
    [[nodiscard]] static query restore_defaults(int server_version);
};

} // namespace streamld::store::postgres
