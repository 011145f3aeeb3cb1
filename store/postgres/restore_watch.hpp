#pragma once
// Notices that the database was put back to an earlier state below the running engine: a dump was
// loaded, a standby took over that had not everything, a backup was recovered. Numbers are given a
// second time then, so every stream gets a new epoch. The engine's loop.
//
// Each sign alone is blind to something: rows of another transaction betray a loaded dump, the
// server's log position a lost end of the log, and lost numbers what happened since the last look.

#include "store/postgres/known_additions.hpp"
#include "store/postgres/known_heads.hpp"
#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <string>

namespace streamld::store::postgres {

class restore_watch {
public:
    explicit restore_watch(known_additions& additions) : additions_(additions) {}

    /// True if the store has gone back since the last look, or somebody says so by new epochs; they
    /// are renewed by then. `heads`: what this process knows; `was_away`: the server may be another
    /// one than at the last look. Throws postgres_fault; then the next look finds the same.
    boost::asio::awaitable<bool>
    look(connection& db, const known_heads& heads, bool was_away, deadline_t until);

    /// A number was given a second time.
    void suspect() noexcept { has_sign_ = true; }

private:
    void remember_row(const result& row);
    boost::asio::awaitable<bool> was_deleted(connection& db, const result& row, deadline_t until);
    [[nodiscard]] bool has_new_epochs(const result& row) const;
    boost::asio::awaitable<bool>
    is_log_shorter(connection& db, bool has_new_events, deadline_t until);

    known_additions& additions_;

    // The oldest stream's row and epoch, the latest renewal, and the row with the schema's version,
    // which only a loaded dump writes anew. Empty: there was none.
    std::int64_t stream_id_ = 0;
    std::string name_;
    std::string row_;
    std::string epoch_;
    std::string renewal_;
    std::string schema_row_;

    // Where the server's log ended when events were last known to be in it, and where it began to
    // write after its last recovery.
    std::string written_;
    std::string recovered_;
    bool tells_log_ = true; // False: this server does not say (some hosted ones).

    bool has_sign_ = false; // Stays until the epochs are new.
};

} // namespace streamld::store::postgres
