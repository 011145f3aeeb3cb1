#include "store/sqlite/capture/database.hpp"

#include "store/sqlite/capture/column_matches.hpp"
#include "store/sqlite/capture/load.hpp"
#include "store/sqlite/capture/row.hpp"
#include "store/sqlite/capture/script.hpp"
#include "store/sqlite/capture/state.hpp"
#include "store/sqlite/schema/prepare_database.hpp"
#include "store/sqlite/schema/schema.hpp"
#include "store/sqlite/schema/schema_stamp.hpp"

#include <sqlite3.h>

#include <filesystem>

namespace streamld::store::sqlite {

namespace {

constexpr const char* drop_legacy_objects = R"(
    DROP VIEW IF EXISTS streamld_capture_change;
    DROP VIEW IF EXISTS streamld_capture_check;
    DROP VIEW IF EXISTS streamld_capture_publish;
    DROP VIEW IF EXISTS streamld_capture_state)";

class sqlite_capture_database final : public capture_database {
public:
    sqlite_capture_database(const std::string& path, const capture_options& options)
        : path_(path), options_(options),
          db_(path, {std::chrono::milliseconds(options.is_gateway ? 1000 : 10'000)}, false) {
        if (supported_format(db_, path) == 1)
            throw error(errc::foreign, path + " has an older format; run streamld migrate");
        db_.execute(
            "PRAGMA synchronous = FULL; PRAGMA cache_size = -16000; PRAGMA secure_delete = ON"
        );
        // A gateway has its own checkpointer, and may have no writable temporary directory.
        if (options.is_gateway)
            db_.execute("PRAGMA wal_autocheckpoint = 0; PRAGMA temp_store = MEMORY");
    }

    capture_generation generation() override { return read_capture_generation(db_); }

    std::optional<source_table> find_table(const std::string& name) override {
        constexpr const char* sql = R"(
            SELECT name, type = 'table' AND lower(name) NOT GLOB 'streamld_*' AND name NOT GLOB 'sqlite_*'
            FROM pragma_table_list(?1))";
        const auto row = db_.query(sql, name);
        if (name.empty() || !row->step()) return std::nullopt;
        source_table table;
        std::tie(table.name, table.is_ordinary) = row->get<std::string, bool>();
        table.plain_name = table.name;
        if (!table.is_ordinary) return table;
        table.columns = db_.all<std::string>("SELECT name FROM pragma_table_xinfo(?1)", name);
        table.key = db_.all<std::string>(
            "SELECT name FROM pragma_table_xinfo(?1) WHERE pk ORDER BY pk", name
        );
        constexpr const char* list_triggers = R"(
            SELECT sql
            FROM sqlite_schema
            WHERE tbl_name = ?1 AND name GLOB 'streamld_capture_*_insert' AND name NOT GLOB '*_before_insert')";
        table.trigger_sql = db_.all<std::string>(list_triggers, table.name);
        return table;
    }

    std::string
    normalize(const source_table&, const std::string&, const std::string& value) override {
        return value;
    }

    target_stream inspect_stream(const stream_range& streams) override {
        if (!db_.has_table("streamld_stream")) return {};
        constexpr const char* sql = R"(
            SELECT s.id, s.head > coalesce(s.kept_after, s.horizon), s.is_closed AND NOT ?3, r.name IS NOT NULL, r.keep_latest,
                EXISTS (SELECT 1 FROM streamld_meta WHERE key >= 'filtered_capture:' || ?1 AND key < 'filtered_capture:' || ?2)
            FROM (SELECT 1)
            LEFT JOIN streamld_stream AS s ON s.name >= ?1 AND s.name < ?2
            LEFT JOIN streamld_rule AS r ON r.is_prefix = ?3 AND r.name = ?1
            LIMIT 1)";
        return db_.all<target_stream>(sql, streams.low, streams.high(), streams.is_prefix).at(0);
    }

    history_use inspect_history(const capture_plan& plan) override {
        constexpr const char* sql = R"(
            SELECT
                (SELECT count(*) = 1 AND is_prefix = ?3 AND name = ?1 AND age = 86400 AND keep_latest AND NOT keep_from_snapshot
                    AND coalesce(count, bytes, expire_after, expire_at, tombstone_age, close_after) IS NULL
                 FROM streamld_rule
                 WHERE name >= ?1 AND name < ?2 AND (?3 OR NOT is_prefix)),
                coalesce(
                    (SELECT c.name FROM streamld_stream AS s JOIN streamld_consumer AS c ON c.stream = s.id WHERE s.name >= ?1 AND s.name < ?2),
                    (SELECT name
                     FROM streamld_pattern_consumer
                     WHERE iif(?3, instr(pattern, ?1) = 1 OR instr(pattern, '*') AND instr(?1, substr(pattern, 1, instr(pattern, '*') - 1)) = 1,
                         ?1 GLOB replace(replace(pattern, '[', '[[]'), '?', '[?]')))),
                EXISTS (SELECT 1 FROM streamld_meta WHERE key = 'capture_dropping:' || ?4))";
        const stream_range streams = plan.streams();
        return db_
            .all<history_use>(sql, streams.low, streams.high(), streams.is_prefix, plan.stream)
            .at(0);
    }

    std::vector<capture_record> read_records() override { return read_capture_records(db_); }

    capture_list status() override { return read_capture_status(db_); }

    bool is_empty(const source_table& table) override {
        return db_.integer_of("SELECT 1 FROM " + sql_identifier(table.name)) == 0;
    }

    std::string newest_row(const stream_range& streams) override {
        constexpr const char* sql =
            R"(
            SELECT payload
            FROM streamld_latest
            WHERE stream >= ?1 AND stream < ?2 AND NOT deleted
            ORDER BY created_at DESC, sequence DESC
            LIMIT 1)";
        return db_.first<std::string>(sql, streams.low, streams.high()).value_or("");
    }

    std::int64_t count_rows(const capture_plan& plan) override {
        constexpr const char* sql =
            "SELECT count(*) FROM streamld_latest WHERE stream BETWEEN {range} AND NOT deleted";
        return db_.integer_of(capture_script(db_, plan).fill(sql));
    }

    row_comparison compare_rows(const capture_plan& plan, comparison_depth depth) override {
        if (depth == comparison_depth::values) require_readable(plan);
        statement row(db_, capture_script(db_, plan, depth).fill("{comparison}"));
        row.step();
        return row.get<row_comparison>();
    }

    std::vector<column_match> match_columns(
        const capture_plan& plan, const std::vector<std::string>& hidden, published_value rows
    ) override {
        require_readable(plan);
        // A generated column can need a function that only the application has.
        std::vector<std::string> readable = hidden;
        std::erase_if(readable, [&](const std::string& column) {
            return !can_run(
                "EXPLAIN SELECT " + sql_identifier(column) + " FROM " +
                sql_identifier(plan.table.name)
            );
        });
        return count_column_matches(db_, plan, readable, rows);
    }

    std::string install_sql(const capture_plan& plan) override {
        return capture_install_script(db_, plan);
    }

    std::string remove_sql(const capture_plan& plan) override {
        return capture_remove_script(plan);
    }

    void prepare() override {
        if (!options_.is_gateway)
            static_cast<void>(prepare_database(path_, {.may_migrate = false}));
        db_.execute(("BEGIN IMMEDIATE;" + keeping_removal_proofs(capture_shared_script()) + "COMMIT"
        )
                        .c_str());
    }

    void record_problem(const capture_status& capture, const std::string& code) override {
        constexpr const char* is_recorded = R"(
            SELECT 1 FROM streamld_capture_stale WHERE stream = ?1 AND problem = ?2 AND NOT is_repairing)";
        if (db_.integer(is_recorded, capture.stream, code)) return;
        db_.execute("BEGIN IMMEDIATE");
        require_version(capture.stream, capture.version);
        record_stream_problem(db_, capture.stream, code);
        if (code == "columns-changed") drop_restored_triggers(capture.stream);
        db_.execute("COMMIT");
    }

    bool set_lease(const load_claim& lease) override {
        constexpr const char* sql = R"(
            INSERT INTO streamld_capture_lease VALUES (?1, ?2, unixepoch() + ?3)
            ON CONFLICT DO UPDATE SET holder = ?2, expires_at = excluded.expires_at
            WHERE ?4 OR holder = ?2 OR expires_at <= unixepoch())";
        db_.run(
            sql,
            lease.stream,
            lease.holder,
            std::int64_t{lease.duration.count()},
            std::int64_t{lease.takes_over ? 1 : 0}
        );
        return sqlite3_changes(db_.raw()) > 0;
    }

    void install(const capture_plan& plan) override {
        require_readable(plan);
        db_.execute("BEGIN IMMEDIATE");
        require_version(plan.stream, plan.expected_version);
        // SQLite resolves the names in a trigger only when it compiles a write. This check is not
        // possible if the table needs a function or collation that only the application has.
        const bool can_check = can_compile_writes(plan.table);
        const std::string script = capture_script(db_, plan).fill(
            options_.is_gateway ? "{guard}{rule_guard}{install}"
                                : "{guard}{rule_guard}{install}{rule}"
        );
        if (!can_run(keeping_removal_proofs(script)) ||
            (can_check && !can_compile_writes(plan.table)))
            throw error(
                errc::statement,
                "cannot capture " + plan.table.name + ": " + sqlite3_errmsg(db_.raw())
            );
        constexpr const char* find_legacy_users = R"(
            SELECT 1 FROM streamld_capture WHERE definition <> ''
            UNION ALL
            SELECT 1 FROM sqlite_schema WHERE tbl_name NOT GLOB 'streamld_*' AND instr(sql, 'streamld_capture_change'))";
        if (!db_.integer(find_legacy_users)) db_.execute(drop_legacy_objects);
        db_.execute("COMMIT");
    }

    void load(const capture_plan& plan) override { load_capture(db_, plan, options_); }

    void remove(const capture_plan& plan) override { db_.execute(remove_sql(plan).c_str()); }

    std::vector<std::int64_t> pending_sweeps() override { return requested_sweeps(db_); }

    void erase_remnants(const stream_range&) override {
        db_.execute(
            "DELETE FROM streamld_staged_event WHERE slot NOT IN (SELECT slot FROM streamld_staged)"
        );
    }

private:
    /// Triggers that a rebuild has restored would keep publishing a replaced column.
    void drop_restored_triggers(const std::string& stream) {
        constexpr const char* sql = R"(
            SELECT g.name
            FROM streamld_capture AS c
            JOIN streamld_capture_source AS s USING (stream)
            JOIN sqlite_schema AS g ON g.type = 'trigger' AND instr(g.name, c.name) = 1
            WHERE stream = ?1 AND s.is_recreated)";
        if (generation() != capture_generation::current) return;
        for (const std::string& name : db_.all<std::string>(sql, stream))
            db_.execute(("DROP TRIGGER " + sql_identifier(name)).c_str());
    }

    bool can_run(const std::string& sql) {
        return sqlite3_exec(db_.raw(), sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
    }

    /// A key or a generated column can need a collation or function that only the application has.
    void require_readable(const capture_plan& plan) {
        constexpr const char* sql =
            "EXPLAIN SELECT {key}, {payload} FROM {table} AS c, {table} AS t WHERE {is_noted}";
        if (can_run(capture_script(db_, plan).fill(sql))) return;
        throw error(
            errc::precondition,
            "cannot read " + plan.table.name + ": " + sqlite3_errmsg(db_.raw()) +
                "; add --print and --columns, and run the script in the application"
        );
    }

    bool can_compile_writes(const source_table& table) {
        const auto name = sql_identifier(table.name);
        const auto sql = "EXPLAIN INSERT INTO " + name + " DEFAULT VALUES; EXPLAIN UPDATE " + name +
                         " SET " + sql_identifier(table.key.front()) +
                         " = NULL; EXPLAIN DELETE FROM " + name;
        return can_run(sql);
    }

    std::string path_;
    capture_options options_;
    connection db_;
    std::stop_callback<std::function<void()>> on_stop_{
        options_.stop, [this] { sqlite3_interrupt(db_.raw()); }};
};

} // namespace

std::unique_ptr<capture_database>
open_capture_database(const std::string& path, const capture_options& options) {
    if (!std::filesystem::exists(path)) throw error(errc::foreign, path + " does not exist");
    return std::make_unique<sqlite_capture_database>(path, options);
}

} // namespace streamld::store::sqlite
