#include "store/postgres/capture/database.hpp"

#include "store/common/embedded_sql.hpp"
#include "store/postgres/capture/load.hpp"
#include "store/postgres/capture/script.hpp"
#include "store/postgres/capture/shared_objects.hpp"
#include "store/postgres/capture/state.hpp"
#include "store/postgres/schema/schema.hpp"

namespace streamld::store::postgres {

namespace {

// The exact name takes precedence, so that a name with capital letters needs no quotes.
constexpr const char* find_source_table = R"(
SELECT c.oid::bigint, format('%I.%I', n.nspname, c.relname), c.relname,
    c.relkind IN ('r', 'p') AND n.nspname NOT IN ('streamld', 'pg_catalog'),
    (SELECT condeferrable FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'),
    c.relrowsecurity, c.relpersistence = 'u', row_security_active(c.oid) AND pg_has_role(c.relowner, 'USAGE')
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE c.oid = (SELECT coalesce(to_regclass(quote_ident($1)), to_regclass($1))))";

struct source_table_row {
    std::int64_t oid = 0;
    std::string name;
    std::string plain_name;
    bool is_ordinary = false;
    bool has_deferrable_key = false;
    bool has_row_security = false;
    bool is_unlogged = false;
    bool hides_rows = false;
};

constexpr const char* list_source_columns = R"(
SELECT attname, attgenerated = 'v'
FROM pg_attribute
WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
ORDER BY attnum)";

constexpr const char* list_source_key = R"(
SELECT a.attname
FROM pg_constraint AS c
JOIN pg_attribute AS a ON a.attrelid = c.conrelid AND a.attnum = ANY (c.conkey)
WHERE c.conrelid = $1 AND c.contype = 'p'
ORDER BY array_position(c.conkey, a.attnum))";

constexpr const char* inspect_target_stream = R"(
SELECT h.head IS NOT NULL, h.head > h.floor, h.is_closed AND NOT $3, r.name IS NOT NULL, r.keep_latest,
    EXISTS (SELECT 1 FROM streamld.meta WHERE key COLLATE "C" >= 'filtered_capture:' || $1 AND key COLLATE "C" < 'filtered_capture:' || $2)
FROM (SELECT) AS always
LEFT JOIN (
    SELECT *
    FROM streamld.stream_head
    WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name >= $1 AND name < $2 LIMIT 1)
    ORDER BY generation DESC
    LIMIT 1
) AS h ON true
LEFT JOIN streamld.retention_rule AS r ON r.is_prefix = $3 AND r.name = $1)";

constexpr const char* inspect_history_use = R"(
SELECT
    (SELECT count(*) = 1 AND bool_and(is_prefix = $3 AND name = $1 AND age = 86400 AND keep_latest AND NOT keep_from_snapshot
        AND coalesce(count, bytes, expire_after, expire_at, tombstone_age, close_after) IS NULL)
     FROM streamld.retention_rule
     WHERE name >= $1 AND name < $2 AND ($3 OR NOT is_prefix)),
    coalesce(
        (SELECT c.name FROM streamld.stream_identity AS i JOIN streamld.consumer AS c ON c.stream_id = i.id WHERE i.name >= $1 AND i.name < $2 LIMIT 1),
        (SELECT name
         FROM streamld.pattern_consumer
         WHERE CASE WHEN $3 THEN starts_with(pattern, $1) OR strpos(pattern, '*') > 0 AND starts_with($1, split_part(pattern, '*', 1))
             ELSE $1 LIKE replace(regexp_replace(pattern, '([!%_])', '!' || chr(92) || '1', 'g'), '*', '%') ESCAPE '!' END
         LIMIT 1)),
    EXISTS (SELECT 1 FROM streamld.meta WHERE key = 'capture_dropping:' || $4))";

// Adding the indexes blocks captured writes, so a gateway leaves large tables to the command, and
// does not queue behind a dump. Another role's xact_start is not visible.
constexpr const char* can_index_quickly = R"(
SELECT pg_relation_size('streamld.capture_queue') <= 128 << 20 AND pg_relation_size('streamld.capture_head') <= 8 << 20
    AND NOT EXISTS (
        SELECT
        FROM pg_locks
        JOIN pg_stat_activity USING (pid)
        WHERE relation = 'streamld.capture_queue'::regclass AND datname = current_database()
            AND coalesce(xact_start < now() - interval '1 second', mode = 'AccessShareLock')))";

constexpr const char* list_trigger_functions = R"(
SELECT prosrc
FROM pg_proc
WHERE oid IN (SELECT tgfoid FROM pg_trigger WHERE tgrelid = $1 AND starts_with(tgname, 'streamld_capture_')))";

// to_json() hides that the view has fewer columns in earlier generations. The numbers of the
// columns identify them until the table is replaced, or a dump is restored. A column counts as
// added if its number is higher than those that the record accounts for. After earlier drops, this
// can include a hidden column, which is harmless because no added column is published.
constexpr const char* list_capture_records = R"(
SELECT stream, table_name::text, coalesce(j ->> 'given_name', j ->> 'remembered_name', table_name::text), selection,
    coalesce(j ->> 'address_columns', j ->> 'key_columns'), j ->> 'columns', j ->> 'hidden_columns', (j ->> 'is_active' IS DISTINCT FROM 'false')::int::text,
    CASE WHEN is_known OR j ->> 'has_same_columns' = 'true' THEN 'traced' WHEN j ->> 'has_same_columns' = 'false' THEN 'changed' END,
    j #>> '{present,enabled}' = '-1', j ->> 'conditions', n.former::text, n.present::text,
    (SELECT json_agg(attname)::text
     FROM pg_attribute
     WHERE attrelid = (j #>> '{present,table}')::oid AND attnum > n.highest
         AND attnum > CASE WHEN is_known THEN json_array_length(j -> 'columns') + json_array_length(j -> 'hidden_columns') END)
FROM streamld.capture_state AS s
CROSS JOIN to_json(s) AS j
CROSS JOIN LATERAL (
    SELECT j #>> '{fingerprint,origin}' = j #>> '{present,origin}' AND j #>> '{fingerprint,table}' = j #>> '{present,table}') AS k (is_known)
CROSS JOIN LATERAL (
    SELECT json_agg(c.key), json_agg(coalesce(a.attname, '')), max(c.value::int)
    FROM json_each_text(CASE WHEN is_known THEN j #> '{fingerprint,numbers}' END) AS c
    LEFT JOIN pg_attribute AS a ON a.attrelid = (j #>> '{present,table}')::oid AND a.attnum = c.value::int AND NOT a.attisdropped
) AS n (former, present, highest)
ORDER BY stream)";

struct traced_record_row {
    capture_record_row record;
    bool has_disabled_triggers = false;
    std::string conditions;
    std::string former_names;
    std::string present_names;
    std::string added_columns;
};

constexpr const char* find_newest_row = R"(
SELECT e.payload_text
FROM streamld.stream_identity AS i, streamld.latest(i.name) AS e
WHERE i.name >= $1 AND i.name < $2 AND NOT e.deleted
ORDER BY e.created_at DESC, e.sequence DESC
LIMIT 1)";

constexpr const char* use_trigger_settings = R"(
SET LOCAL timezone = 'UTC'; SET LOCAL datestyle = 'ISO, MDY'; SET LOCAL intervalstyle = iso_8601;
SET LOCAL bytea_output = hex; SET LOCAL extra_float_digits = 1)";

// This query needs no privileges on the table's schema.
constexpr const char* find_other_owner = R"(
SELECT c.relowner::regrole::text, current_user
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE format('%I.%I', n.nspname, c.relname) = $1 AND NOT pg_has_role(c.relowner, 'USAGE'))";

class postgres_capture_database final : public capture_database {
public:
    postgres_capture_database(const std::string& url, const capture_options& options)
        : session_(url, options) {
        require_ownership("streamld.stream_head");
        if (!is_schema_only(db_) && read_format(db_) == 1)
            throw db_.refusal(errc::foreign, "the store has an older format; run streamld migrate");
    }

    capture_generation generation() override {
        return db_.ask(find_capture_installation).one<capture_installation>().generation;
    }

    std::optional<source_table> find_table(const std::string& name) override {
        const auto found = db_.ask(find_source_table, name).first<source_table_row>();
        if (!found) return std::nullopt;
        source_table table{
            .name = found->name,
            .plain_name = found->plain_name,
            .key = db_.ask(list_source_key, found->oid).all<std::string>(),
            .trigger_sql = db_.ask(list_trigger_functions, found->oid).all<std::string>(),
            .is_ordinary = found->is_ordinary,
            .has_deferrable_key = found->has_deferrable_key,
            .has_row_security = found->has_row_security,
            .hides_rows = found->hides_rows,
        };
        if (found->is_unlogged)
            table.warnings.emplace_back(
                "the table is unlogged, so a crash empties it and makes the stream stale"
            );
        for (const auto& [column, is_virtual] :
             db_.ask(list_source_columns, found->oid).all<std::string, bool>())
            (is_virtual ? table.virtual_columns : table.columns).push_back(column);
        return table;
    }

    target_stream inspect_stream(const stream_range& streams) override {
        if (!has_store()) return {};
        return db_.ask(inspect_target_stream, streams.low, streams.high(), streams.is_prefix)
            .one<target_stream>();
    }

    history_use inspect_history(const capture_plan& plan) override {
        const stream_range streams = plan.streams();
        return db_
            .ask(inspect_history_use, streams.low, streams.high(), streams.is_prefix, plan.stream)
            .one<history_use>();
    }

    std::string normalize(
        const source_table& table, const std::string& column, const std::string& value
    ) override {
        constexpr const char* find_type = "SELECT format_type(atttypid, -1) FROM pg_attribute "
                                          "WHERE attrelid = $1::regclass AND attname = $2";
        const std::string type =
            db_.ask(find_type, table.name, column).first<std::string>().value_or("");
        // The settings and the result are those of capture_condition_text() in a trigger.
        const std::string sql = R"(
            SELECT CASE pg_typeof(CASE WHEN false THEN v END) WHEN 'numeric'::regtype THEN trim_scale(v::text::numeric)::text ELSE v::text END
            FROM (SELECT $1::text::)" +
                                type + " OFFSET 0) AS c (v)";
        std::string text;
        try {
            session_.transact([&] {
                db_.run_script(use_trigger_settings);
                text = db_.ask(sql, value).first<std::string>().value_or("");
            });
        } catch (const error& fault) {
            db_.run_script("ROLLBACK"); // This throws if the cause was an outage.
            refuse_capture(
                "cannot compare the column '" + column + "', which has the type " + type + ": " +
                fault.detail()
            );
        }
        return text;
    }

    std::vector<capture_record> read_records() override {
        std::vector<capture_record> found;
        if (generation() == capture_generation::none) return found;
        for (const traced_record_row& row :
             db_.ask(list_capture_records).all<traced_record_row>()) {
            capture_record& record = found.emplace_back(capture_record::from_row(row.record));
            record.has_disabled_triggers = row.has_disabled_triggers;
            record.conditions = conditions_from_json(row.conditions);
            record.added_columns = parse_column_names(row.added_columns);
            const auto former = parse_column_names(row.former_names);
            const auto present = parse_column_names(row.present_names);
            for (std::size_t at = 0; at < former.size(); ++at)
                record.present_names[former[at]] = present.at(at);
        }
        return found;
    }

    capture_list status() override {
        const capture_generation installed = generation();
        if (installed == capture_generation::none) return {};
        return parse_capture_status(db_.ask(capture_status_pipeline(installed)).back(), installed)
            .captures;
    }

    bool is_empty(const source_table& table) override {
        require_ownership(table.name);
        return session_.ask_in_transaction("SELECT 1 FROM " + table.name + " LIMIT 1").rows() == 0;
    }

    std::string newest_row(const stream_range& streams) override {
        return session_.ask_in_transaction(find_newest_row, streams.low, streams.high())
            .first<std::string>()
            .value_or("");
    }

    row_comparison compare_rows(const capture_plan& plan, comparison_depth depth) override {
        const std::string sql =
            "SELECT * FROM streamld.capture_compare(" + capture_arguments_sql(plan) + ", $1)";
        return compare(plan, query(sql, depth == comparison_depth::values)).one<row_comparison>();
    }

    std::vector<column_match> match_columns(
        const capture_plan& plan, const std::vector<std::string>& hidden, published_value rows
    ) override {
        const std::string sql = "SELECT * FROM streamld.capture_match_columns(" +
                                capture_arguments_sql(plan) + ", $1::json, $2)";
        const query match(sql, column_names_json(hidden), rows == published_value::unchanged);
        return compare(plan, match).all<column_match>();
    }

    std::string install_sql(const capture_plan& plan) override { return install_capture_sql(plan); }

    std::string remove_sql(const capture_plan& plan) override { return remove_capture_sql(plan); }

    void remove(const capture_plan& plan) override {
        prepare();
        // This leaves little to publish while the table is locked.
        drain_capture(session_, plan.stream);
        session_.change_schema([&] { db_.run_script(remove_capture_sql(plan)); });
    }

    void prepare() override {
        session_.prepare_store();
        install_shared_objects(session_);
        if (!session_.options().is_gateway &&
            db_.ask(find_capture_updates).one<capture_updates>().needs_indexes)
            try_run(add_capture_indexes_sql());
    }

    void update_shared_objects() override {
        const auto updates = db_.ask(find_capture_updates).one<capture_updates>();
        if (updates.needs_functions && !try_run(shared_capture_sql())) return;
        if (updates.needs_indexes && db_.ask(can_index_quickly).one<bool>())
            try_run(add_capture_indexes_sql());
    }

    void record_problem(const capture_status& capture, const std::string& code) override {
        constexpr const char* sql = R"(
            INSERT INTO streamld.capture_stale (stream, problem)
            SELECT $1::text, $2::text
            EXCEPT SELECT stream, problem FROM streamld.capture_stale WHERE NOT is_repairing)";
        session_.change_schema([&] {
            require_version(capture.stream, capture.version);
            db_.ask(sql, capture.stream, code);
        });
    }

    bool set_lease(const load_claim& lease) override {
        constexpr const char* sql = R"(
            INSERT INTO streamld.capture_lease AS l VALUES ($1, $2, clock_timestamp() + make_interval(secs => $3))
            ON CONFLICT (stream) DO UPDATE SET holder = $2, expires_at = excluded.expires_at
            WHERE $4 OR l.holder = $2 OR l.expires_at <= clock_timestamp()
            RETURNING 1)";
        const result claimed = session_.ask_in_transaction(
            sql, lease.stream, lease.holder, lease.duration.count(), lease.takes_over
        );
        return claimed.rows() > 0;
    }

    void install(const capture_plan& plan) override {
        require_ownership(plan.table.name);
        session_.change_schema([&] {
            // This lock excludes changes of columns and triggers, but delays no writer. Autovacuum
            // gives way to a request for it only after a second.
            const std::string timeout = db_.ask("SHOW lock_timeout").one<std::string>();
            db_.run_script(
                "SET LOCAL lock_timeout = '2s'; LOCK TABLE " + plan.table.name +
                " IN SHARE UPDATE EXCLUSIVE MODE"
            );
            db_.ask("SELECT streamld.capture_lock($1)", plan.stream);
            db_.ask("SELECT set_config('lock_timeout', $1, true)", timeout);
            require_version(plan.stream, plan.expected_version);
            db_.run_script(attach_capture_sql(plan, !session_.options().is_gateway));
        });
    }

    void load(const capture_plan& plan) override { load_capture(session_, plan); }

    std::int64_t count_rows(const capture_plan& plan) override {
        const std::string sql = "SELECT count(*) FROM (SELECT " + capture_arguments_sql(plan) +
                                ") AS a (name, spec), streamld.capture_published(spec)";
        return session_.ask_in_transaction(sql).one<std::int64_t>();
    }

    std::vector<std::int64_t> pending_sweeps() override {
        return db_.ask("SELECT serial FROM streamld.leftover WHERE NOT is_waiting")
            .all<std::int64_t>();
    }

    void erase_remnants(const stream_range& streams) override {
        constexpr const char* sql = R"(
            DELETE FROM streamld.key_checkpoint
            WHERE true = ANY (tombstones) AND stream_id IN (SELECT id FROM streamld.stream_identity WHERE name >= $1 AND name < $2))";
        session_.ask_in_transaction(sql, streams.low, streams.high());
    }

private:
    /// Publishes the queued changes, and then runs a query that calls a function of compare.sql.
    result compare(const capture_plan& plan, const query& statement) {
        require_ownership(plan.table.name);
        const bool is_current = generation() == capture_generation::current;
        if (is_current) drain_capture(session_, plan.stream);
        result counts;
        // Missing functions are created just for this query, because --print installs nothing.
        session_.transact([&] {
            db_.run_script("SAVEPOINT unprepared");
            if (!is_current) db_.run_script(shared_capture_sql());
            if (db_.ask("SELECT to_regproc('streamld.capture_match_columns') IS NULL").one<bool>())
                db_.run_script(std::string(embedded_sql("postgres/capture/compare.sql")));
            counts = db_.ask(statement);
            db_.run_script("ROLLBACK TO unprepared");
        });
        return counts;
    }

    bool try_run(const std::string& script) {
        return session_.try_change_schema([&] { db_.run_script(script); });
    }

    void require_ownership(const std::string& table) {
        const result found = db_.ask(find_other_owner, table);
        if (found.rows() == 0) return;
        const auto [owner, role] = found.one<std::string, std::string>();
        throw error(
            errc::precondition,
            session_.options().is_gateway
                ? "the gateway's role may not repair captures; run `streamld capture` as a role "
                  "that owns the table and the schema streamld"
                : "the role " + role +
                      " must own both the table and the schema streamld, or be a member of the "
                      "roles that do; it lacks the privileges of the role " +
                      owner +
                      ", so run `streamld capture` as that role, or transfer the store to the "
                      "table's owner as docs/operations/application-database.md describes"
        );
    }

    bool has_store() {
        return db_.ask("SELECT to_regclass('streamld.stream_head') IS NOT NULL").one<bool>();
    }

    capture_session session_;
    blocking_connection& db_ = session_.db();
};

} // namespace

std::unique_ptr<capture_database>
open_capture_database(const std::string& url, const capture_options& options) {
    return std::make_unique<postgres_capture_database>(url, options);
}

} // namespace streamld::store::postgres
