#include "store/postgres/schema.hpp"

#include "store/common/secret.hpp"
#include "store/common/silent_observer.hpp"
#include "store/common/trouble.hpp"
#include "store/postgres/migrations.hpp"
#include "store/postgres/operator_session.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/sequence_repair.hpp"

#include <charconv>
#include <thread>

namespace streamld::store::postgres {

namespace {

constexpr int oldest_server = 130000;

// Held while the schema changes, by us and by the script. "StLD"; the buckets of the streams' names
// are the numbers from 0.
constexpr std::string_view lock_schema =
    "DO $$ BEGIN PERFORM pg_advisory_xact_lock(1400130628, -1); END $$";

int newest_version() {
    return migrations().back().version;
}

int newest_addition() {
    return additions().empty() ? 0 : additions().back().version;
}

std::string save_number(const std::string& key, int number) {
    return "INSERT INTO streamld.meta (key, value)\nVALUES ('" + key + "', '" +
           std::to_string(number) + "')\nON CONFLICT (key) DO UPDATE\nSET value = excluded.value";
}

std::string save_version() {
    return save_number("schema_version", newest_version());
}

const char* advice() {
    return "; as the database owner, run: streamld sql --engine postgres | psql -v ON_ERROR_STOP=1 "
           "<database>";
}

/// What an operator's session finds out and does about the schema.
class schema_check {
public:
    explicit schema_check(const operator_session& db) : db_(db) {}

    void check_server() const;

    /// 0: there is no schema.
    [[nodiscard]] int schema_version() const;

    /// Waits where the schema can only be made once this standby takes over, or has it by then.
    void await_promotion(deadline_t until, store_observer& observer) const;

    /// Throws if the schema must be made or changed, and this role may not.
    void require_right_to_migrate() const;

    void migrate();

    /// Why additions are missing; empty: none is.
    [[nodiscard]] std::string add();

    /// The last that is asked: after a fault the session is good for nothing more.
    [[nodiscard]] std::string secret() const;

private:
    void refuse_newer(int version) const;
    void apply_migrations();
    void apply_additions();
    [[nodiscard]] int last_addition() const;
    [[nodiscard]] std::string obstacle_to_adding() const;

    const operator_session& db_;
};

void schema_check::check_server() const {
    if (db_.server_version() < oldest_server)
        throw db_.refusal(errc::foreign, "streamld requires Postgres 13 or later");
    if (db_.encoding() != "UTF8")
        throw db_.refusal(
            errc::foreign,
            "streamld requires a database with the encoding UTF8, but this one has " +
                db_.encoding()
        );
}

int schema_check::schema_version() const {
    // Asked of the catalogue's rows: to_regclass() answers from a cache that does not yet know what
    // was committed while we waited for the lock.
    if (db_.value(
            "SELECT count(*) FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace "
            "WHERE n.nspname = 'streamld' AND c.relname = 'meta'"
        ) == "0")
        return 0;
    const std::string text =
        db_.value("SELECT value FROM streamld.meta WHERE key = 'schema_version'");
    int version = 0;
    const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), version);
    if (fault != std::errc() || end != text.data() + text.size() || version < 1)
        throw db_.refusal(
            errc::foreign, "a schema named streamld exists, but it has no streamld schema_version"
        );
    refuse_newer(version);
    return version;
}

void schema_check::refuse_newer(int version) const {
    if (version <= newest_version()) return;
    throw db_.refusal(
        errc::foreign,
        "the schema has version " + std::to_string(version) +
            ", but the newest version that this program supports is " +
            std::to_string(newest_version()) + "; use a newer streamld"
    );
}

void schema_check::await_promotion(deadline_t until, store_observer& observer) const {
    trouble_report waiting(observer, std::chrono::seconds(5));
    while (std::chrono::steady_clock::now() < until && schema_version() != newest_version() &&
           db_.value("SELECT pg_is_in_recovery()") == "t") {
        const error told = db_.refusal(
            errc::unavailable, "this standby has no streamld schema and has not been promoted yet"
        );
        waiting.raise(told, told.detail());
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    waiting.clear();
}

void schema_check::require_right_to_migrate() const {
    if (schema_version() == newest_version()) return;
    const std::string lack = "the streamld schema is missing or out of date, and ";
    if (db_.value("SHOW transaction_read_only") == "on")
        throw db_.refusal(
            errc::unavailable, lack + "the server is read-only at the moment" + advice()
        );
    const bool may_create =
        db_.value("SELECT has_database_privilege(current_database(), 'CREATE')") == "t" ||
        db_.value("SELECT to_regnamespace('streamld') IS NOT NULL") == "t";
    if (!may_create)
        throw db_.refusal(
            errc::foreign, lack + "the role " + db_.user() + " may not create it" + advice()
        );
}

void schema_check::migrate() {
    if (schema_version() == newest_version()) return;
    require_right_to_migrate();
    try {
        apply_migrations();
    } catch (const error& fault) {
        // The session ends with the transaction open, which rolls it back.
        if (fault.which() != errc::foreign) throw;
        throw error(errc::foreign, fault.detail() + advice());
    }
}

void schema_check::apply_migrations() {
    db_.run("BEGIN ISOLATION LEVEL READ COMMITTED");
    db_.run(std::string(lock_schema));
    // Another gateway may have been faster, so the version is read again under the lock.
    const int version = schema_version();
    for (const auto& step : migrations())
        if (step.version > version) db_.run(std::string(step.sql));
    if (version < newest_version()) db_.run(save_version());
    db_.run("COMMIT");
}

int schema_check::last_addition() const {
    const std::string text = db_.value("SELECT value FROM streamld.meta WHERE key = 'additions'");
    int last = 0;
    std::from_chars(text.data(), text.data() + text.size(), last);
    return last;
}

std::string schema_check::add() {
    if (last_addition() >= newest_addition()) return {};
    std::string obstacle = obstacle_to_adding();
    // A publisher's open transaction is in the way of a change to its table, and everybody would
    // wait behind us: so we wait only shortly, but several times.
    constexpr int tries = 5;
    for (int i = 0; i < tries && obstacle.empty(); ++i) {
        try {
            apply_additions();
            return {};
        } catch (const error& fault) {
            db_.run("ROLLBACK");
            if (fault.which() != errc::busy || i + 1 == tries) obstacle = fault.detail();
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
    return obstacle;
}

std::string schema_check::obstacle_to_adding() const {
    if (db_.value("SHOW transaction_read_only") == "on")
        return "the server is read-only at the moment";
    if (db_.value("SELECT pg_has_role(relowner, 'USAGE') FROM pg_class "
                  "WHERE oid = 'streamld.stream_head'::regclass") != "t")
        return "the role " + db_.user() + " does not own the schema";
    return {};
}

void schema_check::apply_additions() {
    db_.run("BEGIN ISOLATION LEVEL READ COMMITTED");
    db_.run("SET LOCAL lock_timeout = '300ms'");
    db_.run(std::string(lock_schema));
    const int last = last_addition();
    for (const auto& step : additions())
        if (step.version > last) db_.run(std::string(step.sql));
    if (last < newest_addition()) db_.run(save_number("additions", newest_addition()));
    db_.run("COMMIT");
}

std::string schema_check::secret() const {
    std::string known = db_.value(queries::find_secret);
    if (!known.empty()) return known;
    try {
        // Nobody waits here for a lock or a standby; the next start tries again.
        db_.run("BEGIN ISOLATION LEVEL READ COMMITTED");
        db_.run("SET LOCAL lock_timeout = '1s'; SET LOCAL synchronous_commit = local");
        (void)db_.value(queries::save_secret, {new_secret()});
        db_.run("COMMIT");
        return db_.value(queries::find_secret); // Another gateway may have been faster.
    } catch (const error&) {
        return {};
    }
}

std::string script_of(std::span<const migration> steps) {
    std::string script;
    for (const auto& step : steps)
        script += std::string(step.sql) + "\n";
    return script;
}

} // namespace

std::string
prepare_database(const dsn& where, std::chrono::milliseconds patience, store_observer& observer) {
    const auto until = std::chrono::steady_clock::now() + patience;
    const operator_session session(where, patience, observer);
    schema_check schema(session);
    schema.check_server();
    schema.await_promotion(until, observer);
    schema.migrate();
    const std::string obstacle = schema.add();
    if (obstacle.empty()) {
        repair_sequences(session);
        return schema.secret();
    }
    const error missing(
        errc::foreign,
        "schema additions are missing (" + obstacle +
            "); features that do not need them still work. As the database owner, run: streamld "
            "sql --engine postgres --additions | psql -v ON_ERROR_STOP=1 <database>"
    );
    observer.trouble(missing.code(), missing.detail());
    return schema.secret();
}

void require_openable(const dsn& where, std::chrono::milliseconds patience) {
    silent_observer nobody;
    const operator_session session(where, patience, nobody);
    const schema_check schema(session);
    schema.check_server();
    schema.require_right_to_migrate();
}

std::string schema_script(bool with_roles) {
    std::string script = "-- The streamld schema for Postgres 13 or later, version " +
                         std::to_string(newest_version()) +
                         ". Apply it to a database that has no streamld schema:\n--   streamld sql "
                         "--engine postgres | psql -v ON_ERROR_STOP=1 <database>\n-- The role that "
                         "runs this script will own the schema.\n\nBEGIN ISOLATION LEVEL READ "
                         "COMMITTED;\n\n-- Prevents concurrent changes to the schema.\n";
    script += std::string(lock_schema) + ";\n\n";
    script += script_of(migrations()) + script_of(additions());
    script += save_version() + ";\n" + save_number("additions", newest_addition()) + ";\n";
    if (with_roles) script += "\n" + std::string(roles());
    return script + "\nCOMMIT;\n";
}

std::string additions_script() {
    return "-- Additions to an existing streamld schema. It is safe to run this script again.\n--  "
           " streamld sql --engine postgres --additions | psql -v ON_ERROR_STOP=1 "
           "<database>\n\nBEGIN ISOLATION LEVEL READ COMMITTED;\n\n-- Limits how long publishers "
           "are blocked if this script has to wait for a lock.\nSET LOCAL lock_timeout = '5s';\n" +
           std::string(lock_schema) + ";\n\n" + script_of(additions()) +
           save_number("additions", newest_addition()) + ";\n\nCOMMIT;\n";
}

} // namespace streamld::store::postgres
