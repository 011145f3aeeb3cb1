#include "store/postgres/schema/migrate.hpp"

#include "store/backend/backend.hpp"
#include "store/postgres/schema/schema.hpp"
#include "store/postgres/schema/sequence_repair.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/schema_rule.hpp"

#include <boost/algorithm/string/replace.hpp>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

namespace streamld::store::postgres {

namespace {

// A gateway of format 1 holds no lock that would identify it. Its sessions always have an
// application name, but the user can choose it, and a pooler can hide it. With $1, a session
// therefore counts if it has a gateway's privileges, unless it is visibly psql or has no name.
constexpr const char* find_possible_gateway = R"(
SELECT format('process %s, user %s, application "%s"', pid, usename, application_name)
FROM pg_stat_activity
WHERE datname = current_database() AND pid <> pg_backend_pid() AND usesysid IS NOT NULL
    AND coalesce(backend_type, 'client backend') = 'client backend'
    AND application_name NOT IN ('streamld setup', 'psql')
    AND (application_name IN ('streamld', 'streamld listen')
        OR $1 AND (application_name <> '' OR backend_type IS NULL
                OR query ~ 'streamld[.](gateway_|stream_head|meta|retention_rule|schema_rule)|LISTEN streamld')
            AND EXISTS (
                SELECT 1
                FROM pg_roles AS r
                WHERE pg_has_role(usesysid, r.oid, 'MEMBER') AND has_table_privilege(r.oid, 'streamld.stream_head', 'UPDATE')))
LIMIT 1)";

constexpr const char* owns_tables = R"(
SELECT pg_has_role(relowner, 'USAGE') AND has_schema_privilege(relnamespace, 'CREATE')
FROM pg_class
WHERE oid = 'streamld.stream_head'::regclass)";

// Returns nothing if the role may not read the setting.
constexpr const char* find_table_directory = R"(
SELECT coalesce(nullif(pg_tablespace_location(coalesce(nullif(c.reltablespace, 0), d.dattablespace)), ''), s.setting)
FROM pg_settings AS s, pg_class AS c, pg_database AS d
WHERE s.name = 'data_directory' AND c.oid = 'streamld.event'::regclass AND d.datname = current_database())";

// What the migration rewrites, doubled for the WAL. About 1,000 pages of events are sampled.
constexpr const char* estimate_migration_bytes = R"(
SELECT (2 * (16777216 + 2 * pg_total_relation_size('streamld.stream_head')
    + coalesce(pg_relation_size(to_regclass('streamld.journal_stream')), 0)
    + (SELECT coalesce(sum(pg_column_size(payload) + 200), 0) * 100 / sample.percent
        FROM streamld.event TABLESAMPLE SYSTEM (sample.percent)
        WHERE content_type LIKE 'application/vnd.streamld.attributed%')))::bigint
FROM (SELECT least(100, 8e8 / (pg_relation_size('streamld.event') + 1))) AS sample (percent))";

/// Behind a pooler, this differs from the process ID that the client was given when it connected.
std::int64_t read_backend_pid(blocking_connection& db) {
    return db.ask("SELECT pg_backend_pid()").one<std::int64_t>();
}

error migration_required(const blocking_connection& db, const std::string& reason) {
    return db.refusal(
        errc::foreign,
        "the store has format 1" + reason +
            ". Stop all gateways, make a backup, and run `streamld migrate STORE` as the "
            "owner of the schema"
    );
}

/// Without `is_automatic`, the operator has vouched for all sessions that are not clearly gateways.
void require_no_other_gateway(blocking_connection& db, bool is_automatic) {
    if (is_automatic && read_backend_pid(db) != db.raw().backend_pid())
        throw migration_required(db, ", and the connection pooler may hide other gateways");
    // The sessions of a gateway that has just stopped can take a moment to end.
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(2);
    for (;;) {
        db.run_script("SELECT pg_stat_clear_snapshot()");
        const std::string session =
            db.ask(find_possible_gateway, is_automatic).first<std::string>().value_or("");
        if (session.empty()) return;
        if (std::chrono::steady_clock::now() >= until)
            throw migration_required(db, ", and another gateway may be using it (" + session + ")");
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
}

/// Postgres does not report free space, so this checks only a server on the same machine.
void require_free_space(blocking_connection& db) {
    std::string process;
    std::ifstream("/proc/" + std::to_string(read_backend_pid(db)) + "/comm") >> process;
    if (process != "postgres" && process != "postmaster") return;
    const std::string directory = db.ask(find_table_directory).first<std::string>().value_or("");
    std::error_code failure;
    const auto available = std::filesystem::space(directory, failure).available;
    if (failure) return;
    const auto needed = db.ask(estimate_migration_bytes).one<std::uint64_t>();
    if (available < needed)
        throw db.refusal(
            errc::full,
            "the migration needs about " + std::to_string(needed >> 20) + " MiB of free space in " +
                directory + ", but only " + std::to_string(available >> 20) + " MiB are available"
        );
}

/// After a failure the caller closes the session, which rolls the transaction back.
void run_migration(blocking_connection& db, const job_watch& watch, bool is_automatic) {
    if (is_read_only_session(db))
        throw migration_required(db, ", and the server is read-only at the moment");
    if (!db.ask(owns_tables).one<bool>())
        throw migration_required(db, ", and the role " + db.user() + " may not change the schema");

    job_progress progress;
    const auto report_notice = [&] {
        const std::string& notice = db.raw().last_info();
        constexpr std::string_view marker = "streamld: migrated ";
        std::string of;
        if (const auto at = notice.find(marker); at != std::string::npos)
            std::istringstream(notice.substr(at + marker.size())) >> progress.done >> of >>
                progress.total;
        report(watch, progress);
    };
    // A long wait for the lock means that another process is migrating.
    const auto silent_until = std::chrono::steady_clock::now() + std::chrono::seconds(3);
    db.run_script(begin_schema_change, [&] {
        if (std::chrono::steady_clock::now() > silent_until) report(watch, progress);
    });
    if (read_format(db) < current_format) {
        require_free_space(db);
        // An old dump that was restored under current gateways has left their functions in place.
        if (is_automatic || !has_functions(db)) require_no_other_gateway(db, is_automatic);
        db.run_script(migration_sql(), report_notice);
    }
    db.run_script("COMMIT");
}

void update_if_outdated(blocking_connection& db) {
    if (read_revision(db) < current_revision())
        db.run_script(begin_schema_change + update_sql() + "COMMIT");
}

} // namespace

schema_state schema_state_of(const std::string& url) {
    auto db = open_setup_session(dsn::parse(url), postgres_options().start_patience, null_observer);
    const int version = read_format(db);
    if (version == 0) throw db.refusal(errc::foreign, "streamld's tables are missing");
    return {.version = version, .lacks_update = read_revision(db) < current_revision()};
}

void migrate_store(const std::string& url, const job_watch& watch) {
    auto db = open_setup_session(dsn::parse(url), postgres_options().start_patience, null_observer);
    if (read_format(db) < current_format) run_migration(db, watch, false);
    update_if_outdated(db);
    repair_sequences(db);
}

void migrate_if_unused(blocking_connection& db, const open_options& options) {
    if (!options.may_migrate) throw migration_required(db, "");
    try {
        run_migration(db, options.migration_watch, true);
    } catch (const error& failure) {
        const bool lacks_advice = failure.detail().find("streamld migrate") == std::string::npos;
        if (failure.which() != errc::foreign || !lacks_advice) throw;
        throw error(
            errc::foreign, failure.detail() + ". Correct this, and run `streamld migrate STORE`"
        );
    }
}

void update_if_permitted(blocking_connection& db, store_observer& observer) {
    try {
        update_if_outdated(db);
    } catch (const error& failure) {
        db.run_script("ROLLBACK");
        observer.warning(
            "the store has the SQL functions of an earlier version, which can lack "
            "corrections, until the owner of the schema runs `streamld migrate STORE` (" +
            failure.detail() + ")"
        );
    }
}

std::string update_sql() {
    const std::string revision = std::to_string(current_revision());
    return boost::replace_all_copy(sql_file("update.sql"), "@REVISION@", revision);
}

std::string migration_sql() {
    std::string schema = sql_file("schema.sql");
    for (const std::string create : {"\nCREATE TABLE ", "\nCREATE INDEX ", "\nCREATE SEQUENCE "})
        schema = boost::replace_all_copy(schema, create, create + "IF NOT EXISTS ");
    schema = boost::replace_all_copy(schema, "\nCREATE VIEW ", "\nCREATE OR REPLACE VIEW ");
    return boost::replace_all_copy(sql_file("migrations/from_format_1.sql"), "@SCHEMA@", schema);
}

} // namespace streamld::store::postgres
