#include "store/postgres/epochs.hpp"

#include "store/common/epoch.hpp"
#include "store/postgres/libpq/blocking_connection.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/write_transaction.hpp"

namespace streamld::store::postgres {

namespace {

constexpr const char* later_than_any = "18446744073709551615"; // The greatest transaction number.

// Serializes renewals. A process that has waited sees the earlier one in its next statement.
constexpr const char* lock_epochs = "SELECT pg_advisory_xact_lock(1400130628, -2)";

query note_valid_journals() {
    return query(query_file("renew_positions", ":is_before"));
}

query renew_positions() {
    return query(query_file("renew_positions"));
}

} // namespace

std::int64_t renew_epochs(const std::string& url, std::chrono::milliseconds patience) {
    blocking_connection db(dsn::parse(url), patience, null_observer);
    db.ask(begin_sql);
    db.run_script(lock_epochs);
    // A restore does not migrate, and format 1 lacks the table.
    const bool has_positions =
        db.ask("SELECT to_regclass('streamld.pattern_consumer') IS NOT NULL").one<bool>();
    if (has_positions) db.ask(note_valid_journals());
    const result count = db.ask(query_file("renew_epochs"), later_than_any, renewed_epoch_prefix);
    if (has_positions) db.ask(renew_positions());
    db.run_script("COMMIT");
    return count.one<std::int64_t>();
}

void keep_epochs(const std::string& url, std::chrono::milliseconds patience) {
    blocking_connection db(dsn::parse(url), patience, null_observer);
    db.ask(pipeline_of(
        begin_sql,
        write_restore_marker_sql,
        "UPDATE streamld.meta SET value = '' WHERE key = 'timeline'",
        "COMMIT"
    ));
}

boost::asio::awaitable<void>
renew_epochs_once(connection& db, std::string known, deadline_t until) {
    query renew(query_file("renew_epochs"), known.empty() ? "0" : known, renewed_epoch_prefix);
    // The deadline allows for many streams, but a shutdown must not wait that long for a lock.
    auto opening = pipeline_of(
        begin_sql,
        "SET LOCAL lock_timeout = '5s'",
        lock_epochs,
        note_valid_journals(),
        std::move(renew)
    );
    query positions = renew_positions();
    co_await commit_with(db, std::move(opening), std::move(positions), until);
}

} // namespace streamld::store::postgres
