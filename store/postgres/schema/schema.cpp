#include "store/postgres/schema/schema.hpp"

#include "store/backend/incident_list.hpp"
#include "store/common/secret.hpp"
#include "store/postgres/schema/migrate.hpp"
#include "store/postgres/schema/sequence_repair.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/write_transaction.hpp"

#include <charconv>
#include <thread>

namespace streamld::store::postgres {

// The connection check makes the server release its locks soon after the client is killed. Older
// servers, and some platforms, lack the last two settings.
const char* const begin_schema_change = R"(BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL statement_timeout = 0;
SET LOCAL lock_timeout = 0;
SET LOCAL idle_in_transaction_session_timeout = '1min';
SET LOCAL client_min_messages = warning;
DO $$
BEGIN
    PERFORM set_config(name, '0', true) FROM pg_settings WHERE name = 'transaction_timeout';
    BEGIN
        SET LOCAL client_connection_check_interval = '1s';
    EXCEPTION
        WHEN undefined_object OR invalid_parameter_value THEN
            NULL;
    END;
    PERFORM pg_advisory_xact_lock(1400130628, -1);
END
$$;
)";

namespace {

constexpr int oldest_server = 130000;

// to_regclass() uses a cache that can miss what was committed during the wait for the schema lock.
constexpr const char* find_meta_table = R"(
SELECT c.relowner::regrole::text, has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE n.nspname = 'streamld' AND c.relname = 'meta')";

std::string roles_advice(const blocking_connection& db, const std::string& owner) {
    return "; as " + owner +
           ", run: streamld sql --engine postgres --roles | psql -v ON_ERROR_STOP=1 <database>; "
           "a gateway's role then needs: GRANT streamld_gateway TO " +
           db.user();
}

std::string creation_advice(const blocking_connection& db) {
    return roles_advice(
        db, "the role whose tables you will capture, or else as the database owner"
    );
}

/// Waits until a standby is promoted or receives the current schema from its primary.
void await_promotion(blocking_connection& db, deadline_t until, store_observer& observer) {
    incident_list incidents(observer);
    while (std::chrono::steady_clock::now() < until && read_format(db) != current_format &&
           db.ask("SELECT pg_is_in_recovery()").one<bool>()) {
        const error reason = db.refusal(
            errc::unavailable,
            "this standby has no streamld schema in the current format and has not been promoted "
            "yet"
        );
        incidents.job_failed({work_kind::startup}, reason, reason.detail());
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    incidents.job_succeeded({work_kind::startup}, "the start continues");
}

void require_privilege_to_create(blocking_connection& db) {
    const std::string missing = "the streamld schema is missing, and ";
    if (is_read_only_session(db))
        throw db.refusal(
            errc::unavailable,
            missing + "the server is read-only at the moment" + creation_advice(db)
        );
    const result may_create = db.ask("SELECT has_database_privilege(current_database(), 'CREATE') "
                                     "OR to_regnamespace('streamld') IS NOT NULL");
    if (!may_create.one<bool>())
        throw db.refusal(
            errc::foreign,
            missing + "the role " + db.user() + " may not create it" + creation_advice(db)
        );
}

void create_schema(blocking_connection& db) {
    require_privilege_to_create(db);
    try {
        db.run_script(begin_schema_change);
        // Another gateway may have been faster.
        if (read_format(db) == 0) db.run_script(sql_file("create.sql"));
        db.run_script("COMMIT");
    } catch (const error& fault) {
        if (fault.which() != errc::foreign) throw;
        throw error(errc::foreign, fault.detail() + creation_advice(db));
    }
}

std::string read_secret(blocking_connection& db) {
    return db.ask("SELECT value FROM streamld.meta WHERE key = 'secret'")
        .first<std::string>()
        .value_or("");
}

/// Must be the session's last use, because a failure leaves its transaction aborted.
std::string read_or_create_secret(blocking_connection& db) {
    std::string known = read_secret(db);
    if (!known.empty()) return known;
    try {
        // This does not wait for a lock or a standby, because the next start tries again.
        db.ask(begin_sql);
        db.run_script("SET LOCAL lock_timeout = '1s'; SET LOCAL synchronous_commit = local");
        db.ask(
            "INSERT INTO streamld.meta (key, value) VALUES ('secret', $1) ON CONFLICT (key) DO "
            "NOTHING",
            new_secret()
        );
        db.run_script("COMMIT");
        return read_secret(db); // Another gateway may have been faster.
    } catch (const error&) {
        return {};
    }
}

/// Waits until the current schema has arrived from the primary.
void await_schema(blocking_connection& db, deadline_t until, store_observer& observer) {
    incident_list incidents(observer);
    while (read_format(db) != current_format) {
        const error reason = db.refusal(
            errc::unavailable,
            "the streamld schema is missing or has an older format, and --read-only cannot change "
            "it; start a gateway on the primary first"
        );
        if (std::chrono::steady_clock::now() >= until) throw reason;
        incidents.job_failed({work_kind::startup}, reason, reason.detail());
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    incidents.job_succeeded({work_kind::startup}, "the start continues");
}

} // namespace

blocking_connection
open_setup_session(const dsn& where, std::chrono::milliseconds timeout, store_observer& observer) {
    blocking_connection db(where.with("application_name", "streamld setup"), timeout, observer);
    if (db.raw().server_version() < oldest_server)
        throw db.refusal(errc::foreign, "streamld requires Postgres 13 or later");
    const std::string encoding = db.ask("SHOW server_encoding").one<std::string>();
    if (encoding != "UTF8")
        throw db.refusal(
            errc::foreign,
            "streamld requires a database with the encoding UTF8, but this one has " + encoding
        );
    return db;
}

bool is_read_only_session(blocking_connection& db) {
    return db.ask("SELECT current_setting('transaction_read_only')::boolean").one<bool>();
}

int read_format(blocking_connection& db) {
    const result found = db.ask(find_meta_table);
    if (found.rows() == 0) return 0;
    if (const auto [owner, is_readable] = found.one<std::string, bool>(); !is_readable)
        throw db.refusal(
            errc::foreign,
            "permission denied for the schema streamld to the role " + db.user() +
                ", and its owner is " + owner + roles_advice(db, "that role")
        );
    const std::string text =
        db.ask("SELECT value::text FROM streamld.meta WHERE key = 'schema_version'")
            .first<std::string>()
            .value_or("");
    int version = 0;
    const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), version);
    if (fault != std::errc() || end != text.data() + text.size() || version < 1)
        throw db.refusal(
            errc::foreign, "a schema named streamld exists, but it has no streamld schema_version"
        );
    if (version > current_format)
        throw db.refusal(
            errc::foreign,
            "the schema has version " + text +
                ", but the newest version that this program supports is " +
                std::to_string(current_format) + "; use a newer streamld"
        );
    return version;
}

int current_revision() {
    static const int revision = [] {
        constexpr std::string_view marker = "IS 'revision ";
        const std::string functions = sql_file("functions.sql");
        return std::stoi(functions.substr(functions.rfind(marker) + marker.size()));
    }();
    return revision;
}

int read_revision(blocking_connection& db) {
    constexpr const char* sql = R"(
        SELECT coalesce(substring(obj_description('streamld.meta'::regclass, 'pg_class'), '^revision ([0-9]+)$')::int, 0))";
    return db.ask(sql).one<int>();
}

bool has_functions(blocking_connection& db) {
    return db.ask(std::string("SELECT ") + has_functions_sql).one<bool>();
}

bool is_schema_only(blocking_connection& db) {
    // A full dump loads its rows before it creates this trigger, which only format 2 has.
    constexpr const char* find_trigger = R"(
        SELECT 1 FROM pg_trigger WHERE tgrelid = to_regclass('streamld.stream_head') AND tgname = 'queue_sweep')";
    constexpr const char* find_row =
        "SELECT 1 FROM streamld.meta UNION ALL SELECT 1 FROM streamld.stream_identity LIMIT 1";
    return db.ask(find_trigger).rows() > 0 && db.ask(find_row).rows() == 0;
}

void complete_schema_only(blocking_connection& db) {
    db.run_script(begin_schema_change);
    if (is_schema_only(db)) db.run_script(sql_file("initial_rows.sql"));
    db.run_script("COMMIT");
}

std::string prepare_database(
    const dsn& where,
    const open_options& options,
    store_observer& observer,
    const std::function<void(blocking_connection&)>& inspect
) {
    const auto until = std::chrono::steady_clock::now() + options.postgres.start_patience;
    auto db = open_setup_session(where, options.postgres.start_patience, observer);
    if (options.postgres.is_read_only) {
        await_schema(db, until, observer);
        db.run_script("SELECT streamld.first_queued()"); // Fails if the role lacks privileges.
        if (!db.ask("SELECT pg_has_role('pg_read_all_stats', 'USAGE')").one<bool>())
            observer.warning(
                "the database role lacks pg_read_all_stats, so a standby that cannot follow its "
                "primary after a failover appears to be up to date; grant it on the primary"
            );
        inspect(db);
        return read_secret(db);
    }
    if (db.ask("SELECT pg_is_in_recovery()").one<bool>())
        observer.warning("the database is a standby, so this gateway is not ready until it is "
                         "promoted; to run a read replica, add --read-only");
    await_promotion(db, until, observer);
    if (read_format(db) == 0) create_schema(db);
    if (read_format(db) < current_format) migrate_if_unused(db, options);
    if (options.may_migrate) update_if_permitted(db, observer);
    repair_sequences(db);
    inspect(db);
    return read_or_create_secret(db);
}

void require_openable(const dsn& where, std::chrono::milliseconds patience) {
    auto db = open_setup_session(where, patience, null_observer);
    if (read_format(db) == 0) require_privilege_to_create(db);
}

std::string schema_script(bool with_roles) {
    if (with_roles)
        return "-- Run this with: streamld sql --engine postgres --roles | psql -v ON_ERROR_STOP=1 "
               "<database>\n\n" +
               (begin_schema_change + sql_file("roles.sql")) + "\nCOMMIT;\n";
    const std::string header =
        "-- Creates the streamld schema. The role that runs this script will own it:\n"
        "--   streamld sql --engine postgres | psql -v ON_ERROR_STOP=1 <database>\n\n";
    return header + begin_schema_change + sql_file("create.sql") + "\nCOMMIT;\n";
}

std::string additions_script() {
    const std::string header =
        "-- Migrates a streamld schema, as `streamld migrate` does. Older gateways stop working.\n"
        "--   streamld sql --engine postgres --additions | psql -v ON_ERROR_STOP=1 <database>\n\n";
    return header + begin_schema_change + "\n" + migration_sql() + "\n" + update_sql() +
           "\nCOMMIT;\n";
}

} // namespace streamld::store::postgres
