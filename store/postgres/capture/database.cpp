#include "store/postgres/capture/database.hpp"

#include "store/common/embedded_sql.hpp"
#include "store/common/silent_observer.hpp"
#include "store/postgres/schema.hpp"

#include <thread>

namespace streamld::store::postgres {

namespace {

constexpr std::chrono::milliseconds drain_poll_interval{50};

// The exact name takes precedence, so that a name with capital letters needs no quotes.
constexpr const char* find_source_table = R"(
SELECT c.oid::text, format('%I.%I', n.nspname, c.relname), c.relname,
    c.relkind IN ('r', 'p') AND n.nspname NOT IN ('streamld', 'pg_catalog'),
    (SELECT condeferrable FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'),
    c.relrowsecurity, c.relpersistence = 'u'
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE c.oid = (SELECT coalesce(to_regclass(quote_ident($1)), to_regclass($1))))";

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
    $3 AND EXISTS (SELECT 1 FROM streamld.retention_rule WHERE name > $1 AND name < $2 AND NOT keep_latest)
FROM (SELECT) AS always
LEFT JOIN streamld.stream_head AS h ON h.stream_id = (SELECT id FROM streamld.stream_identity WHERE name >= $1 AND name < $2 LIMIT 1)
LEFT JOIN streamld.retention_rule AS r ON r.is_prefix = $3 AND r.name = $1)";

constexpr const char* list_trigger_functions = R"(
SELECT prosrc
FROM pg_proc
WHERE oid IN (SELECT tgfoid FROM pg_trigger WHERE tgrelid = $1 AND starts_with(tgname, 'streamld_capture_')))";

// to_json() hides that the view has fewer columns in a store that has only legacy captures.
constexpr const char* list_capture_records = R"(
SELECT stream, table_name::text, j ->> 'remembered_name', selection, j ->> 'key_columns', j ->> 'columns', j ->> 'hidden_columns',
    (j ->> 'is_active' IS DISTINCT FROM 'false')::int::text,
    CASE j ->> 'has_same_columns' WHEN 'true' THEN 'same' WHEN 'false' THEN 'changed' END,
    j #>> '{present,enabled}' = '-1'
FROM streamld.capture_state AS s, to_json(s) AS j
ORDER BY stream)";

constexpr const char* sample_table_rows = R"(
WITH t AS (
    SELECT * FROM streamld.capture_rows($1, $2, $3, ARRAY(SELECT json_array_elements_text($4)), ARRAY(SELECT json_array_elements_text($5)), 1000)
    WHERE stream IS NOT NULL),
s AS MATERIALIZED (SELECT * FROM (SELECT DISTINCT stream FROM t) AS sampled, streamld.latest(stream))
SELECT t.payload, s.payload_text
FROM t
LEFT JOIN s USING (stream, key))";

constexpr std::string_view from_published_rows = R"(
FROM streamld.stream_identity AS i, streamld.latest(i.name) AS e
WHERE i.name >= $1 AND i.name < $2 AND NOT e.deleted)";

// A comparison can take long, so it does not take the lock of begin_schema_change.
constexpr const char* begin_capture_work = R"(
BEGIN ISOLATION LEVEL READ COMMITTED;
SELECT set_config(name, '0', true) FROM pg_settings WHERE name IN ('statement_timeout', 'transaction_timeout'))";

// This query needs no privileges on the table's schema.
constexpr const char* find_other_owner = R"(
SELECT c.relowner::regrole::text, current_user
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE format('%I.%I', n.nspname, c.relname) = $1 AND NOT pg_has_role(c.relowner, 'USAGE'))";

/// The result does not depend on standard_conforming_strings.
std::string text_literal(const std::string& text) {
    std::string literal = text.find('\\') == std::string::npos ? "'" : "E'";
    for (const char c : text)
        literal.append(c == '\'' || c == '\\' ? 2 : 1, c);
    return literal + "'";
}

std::string boolean_literal(bool value) {
    return value ? "true" : "false";
}

std::string shared_capture_sql() {
    std::string sql;
    for (const std::string file :
         {"queue", "encode", "state", "relay", "trigger", "load", "install"})
        sql.append(embedded_sql("postgres/capture/" + file + ".sql")).append("\n");
    return sql;
}

std::string array_literal(const std::vector<std::string>& texts) {
    std::string list;
    for (const std::string& text : texts)
        list.append(list.empty() ? "" : ", ").append(text_literal(text));
    return "ARRAY[" + list + "]";
}

std::string template_call_sql(const std::string& function, const capture_plan& plan) {
    return "SELECT * FROM streamld." + function + "(" + text_literal(plan.table.name) + ", " +
           text_literal(plan.stream) + ", " + array_literal(plan.address_columns()) + ");\n";
}

std::string attach_sql(const capture_plan& plan, bool sets_rule) {
    const std::string stream = text_literal(plan.stream);
    const std::string is_template = boolean_literal(plan.is_template());
    std::string sql =
        "SELECT streamld.capture_attach(\n    " + text_literal(plan.table.name) + ", " + stream +
        ", " + is_template + ", '" + plan.name + "', " + text_literal(plan.selection) +
        (plan.is_explicit ? ", true,\n    " : ", false,\n    ") +
        array_literal(plan.address_columns()) + ", " + array_literal(plan.columns) + ");\n";
    if (!plan.is_refresh)
        sql += "DELETE FROM streamld.capture_failure WHERE stream = " + stream + ";\n";
    if (!sets_rule) return sql;
    const std::string scope = text_literal(plan.streams().low);
    if (plan.is_template())
        sql += "UPDATE streamld.retention_rule SET keep_latest = true WHERE starts_with(name, " +
               scope + ");\n";
    return sql +
           "INSERT INTO streamld.retention_rule (is_prefix, name, age, guard_consumers, "
           "keep_latest)\n"
           "VALUES (" +
           is_template + ", " + scope +
           ", 86400, false, true)\n"
           "ON CONFLICT (is_prefix, name) DO UPDATE SET keep_latest = true;\n";
}

class postgres_capture_database final : public capture_database {
public:
    postgres_capture_database(const std::string& url, const capture_options& options)
        : where_(dsn::parse(url)), options_(options),
          db_(open_setup_session(where_, options.lock_timeout(), nobody_)) {
        require_ownership("streamld.stream_head");
        if (!is_schema_only(db_) && read_format(db_) == 1)
            throw db_.refusal(errc::foreign, "the store has an older format; run streamld migrate");
    }

    std::optional<source_table> find_table(const std::string& name) override {
        const result found = db_.ask(find_source_table, {name});
        if (found.rows() == 0) return std::nullopt;
        const std::string oid = found.text(0, 0);
        source_table table{
            .name = found.text(0, 1),
            .plain_name = found.text(0, 2),
            .is_ordinary = found.boolean(0, 3),
            .has_deferrable_key = found.boolean(0, 4),
        };
        if (found.boolean(0, 5))
            table.warnings.emplace_back("row-level security does not apply to the stream's readers"
            );
        if (found.boolean(0, 6))
            table.warnings.emplace_back(
                "the table is unlogged, so a crash empties it and makes the stream stale"
            );
        const result functions = db_.ask(list_trigger_functions, {oid});
        for (int row = 0; row < functions.rows(); ++row)
            table.trigger_sql.push_back(functions.text(row, 0));
        const result columns = db_.ask(list_source_columns, {oid});
        for (int row = 0; row < columns.rows(); ++row) {
            const bool is_virtual = columns.boolean(row, 1);
            (is_virtual ? table.virtual_columns : table.columns).push_back(columns.text(row, 0));
        }
        const result key = db_.ask(list_source_key, {oid});
        for (int row = 0; row < key.rows(); ++row)
            table.key.push_back(key.text(row, 0));
        return table;
    }

    target_stream inspect_stream(const stream_range& streams) override {
        if (!exists("streamld.stream_head")) return {};
        const result found = db_.ask(
            inspect_target_stream, {streams.low, streams.high(), boolean_literal(streams.is_prefix)}
        );
        return {
            found.boolean(0, 0),
            found.boolean(0, 1),
            found.boolean(0, 2),
            found.boolean(0, 3),
            found.boolean(0, 4),
            found.boolean(0, 5)};
    }

    std::vector<capture_record> records() override {
        std::vector<capture_record> found;
        if (!exists("streamld.capture_state")) return found;
        const result rows = db_.ask(list_capture_records);
        for (int row = 0; row < rows.rows(); ++row) {
            found.push_back(capture_record::from_row(rows.texts(row)));
            found.back().has_disabled_triggers = rows.boolean(row, 9);
        }
        return found;
    }

    capture_list status() override {
        capture_list found;
        if (!exists("streamld.capture_problems")) return found;
        const result rows = db_.ask(capture_status_sql(!exists("streamld.capture_status")));
        for (int row = 0; row < rows.rows(); ++row)
            found.add_row(rows.texts(row));
        return found;
    }

    bool is_empty(const source_table& table) override {
        require_ownership(table.name);
        return ask_in_transaction("SELECT 1 FROM " + table.name + " LIMIT 1").rows() == 0;
    }

    std::string newest_row(const stream_range& streams) override {
        const auto sql = "SELECT e.payload_text" + std::string(from_published_rows) +
                         " ORDER BY e.created_at DESC, e.sequence DESC LIMIT 1";
        return ask_in_transaction(sql, {streams.low, streams.high()}).first_text();
    }

    std::int64_t count_rows(const stream_range& streams) override {
        const auto sql = "SELECT count(*)" + std::string(from_published_rows);
        return ask_in_transaction(sql, {streams.low, streams.high()}).integer(0, 0);
    }

    std::vector<row_pair> sample_rows(const capture_plan& plan) override {
        require_ownership(plan.table.name);
        std::vector<row_pair> rows;
        const std::vector parameters{
            plan.table.name,
            plan.stream,
            boolean_literal(plan.is_template()),
            column_names_json(plan.address_columns()),
            column_names_json(plan.columns)};
        in_transaction(begin_capture_work, [&] {
            db_.run_script("SAVEPOINT sample");
            if (!is_prepared()) db_.run_script(shared_capture_sql());
            const result sample = db_.ask(sample_table_rows, parameters);
            for (int row = 0; row < sample.rows(); ++row)
                rows.push_back({sample.text(row, 0), sample.text(row, 1)});
            db_.run_script("ROLLBACK TO sample");
        });
        return rows;
    }

    route_counts count_routes(const capture_plan& plan) override {
        require_ownership(plan.table.name);
        result counts;
        in_transaction(begin_capture_work, [&] {
            db_.run_script("SAVEPOINT routes");
            if (db_.ask("SELECT to_regproc('streamld.capture_count_routes')").is_null(0, 0))
                db_.run_script(shared_capture_sql());
            counts = db_.ask(template_call_sql("capture_count_routes", plan));
            db_.run_script("ROLLBACK TO routes");
        });
        return {counts.integer(0, 0), counts.integer(0, 1), counts.integer(0, 2)};
    }

    std::string install_sql(const capture_plan& plan) override {
        const auto check =
            plan.is_template() ? template_call_sql("capture_check_history", plan) : "";
        return shared_capture_sql() + check + attach_sql(plan, true) +
               "SELECT streamld.capture_load(" + text_literal(plan.stream) + ");\n";
    }

    std::string remove_sql(const capture_plan& plan) override {
        return shared_capture_sql() + "SELECT streamld.capture_remove(" +
               text_literal(plan.stream) + ", '" + plan.name + "');\n";
    }

    void prepare() override {
        if (is_schema_only(db_)) complete_schema_only(db_);
        if (read_format(db_) == 0) prepare_database(where_, {}, nobody_);
        in_transaction(begin_schema_change, [&] { db_.run_script(shared_capture_sql()); });
    }

    void record_problem(const capture_status& capture, const std::string& code) override {
        constexpr const char* sql = R"(
            INSERT INTO streamld.capture_stale (stream, problem)
            SELECT $1::text, $2::text
            EXCEPT SELECT stream, problem FROM streamld.capture_stale WHERE NOT is_repairing)";
        in_transaction(begin_schema_change, [&] {
            require_version(capture.stream, capture.version);
            db_.ask(sql, {capture.stream, code});
        });
    }

    void install(const capture_plan& plan) override {
        require_ownership(plan.table.name);
        if (!is_prepared()) prepare();
        in_transaction(begin_schema_change, [&] {
            db_.ask("SELECT streamld.capture_lock($1), streamld.lock_stream($1)", {plan.stream});
            // This lock excludes changes of columns and triggers, but delays no writer.
            db_.run_script("LOCK TABLE " + plan.table.name + " IN ROW EXCLUSIVE MODE");
            require_version(plan.stream, plan.expected_version);
            db_.run_script(attach_sql(plan, !options_.is_gateway));
        });
    }

    void load(const capture_plan& plan) override {
        drain(plan.stream);
        if (options_.is_gateway) {
            // The queued rows may have been those of another process, which is about to finish.
            std::this_thread::sleep_for(2 * drain_poll_interval);
            constexpr const char* sql = "SELECT 1 FROM streamld.capture_stale WHERE stream = $1";
            if (db_.ask(sql, {plan.stream}).rows() == 0) return;
        }
        const auto generation = ask_in_transaction(
            "SELECT streamld.capture_compare($1, $2)::text",
            {plan.stream, boolean_literal(plan.restores_deleted)}
        );
        drain(plan.stream);
        ask_in_transaction(
            "SELECT streamld.capture_finish($1, $2)", {plan.stream, generation.text(0, 0)}
        );
        // Until the next vacuum, each poll would pass the deleted entries of the load.
        if (!options_.is_gateway) db_.run_script("VACUUM (SKIP_LOCKED) streamld.capture_queue");
    }

    void remove(const capture_plan& plan) override {
        // This leaves little to publish while the table is locked.
        if (is_prepared()) drain(plan.stream);
        in_transaction(begin_schema_change, [&] { db_.run_script(remove_sql(plan)); });
    }

private:
    void require_ownership(const std::string& table) {
        const result found = db_.ask(find_other_owner, {table});
        if (found.rows() == 0) return;
        throw error(
            errc::precondition,
            "the role " + found.text(0, 1) +
                " must own both the table and the schema streamld, or be a member of the roles "
                "that do; it lacks the privileges of the role " +
                found.text(0, 0)
        );
    }

    bool exists(const std::string& relation) {
        return !db_.ask("SELECT to_regclass($1)", {relation}).is_null(0, 0);
    }

    /// False if the shared objects are missing, or are those of an earlier release.
    bool is_prepared() { return exists("streamld.capture_scope"); }

    void in_transaction(const char* begin, const std::function<void()>& work) {
        db_.run_script(begin);
        try {
            db_.run_script(
                "SET LOCAL lock_timeout = " + std::to_string(options_.lock_timeout().count())
            );
            work();
        } catch (const error& fault) {
            if (fault.which() != errc::busy) throw;
            throw db_.refusal(
                errc::busy, "another transaction holds a lock on the table or the stream; try again"
            );
        }
        db_.run_script("COMMIT");
    }

    result
    ask_in_transaction(const std::string& sql, const std::vector<std::string>& parameters = {}) {
        result rows;
        in_transaction(begin_capture_work, [&] { rows = db_.ask(sql, parameters); });
        return rows;
    }

    /// Returns once the changes that are queued now are published. A gateway waits for its relay.
    void drain(const std::string& stream) {
        const auto scope =
            db_.ask("SELECT low, high FROM streamld.capture_scope WHERE capture = $1", {stream});
        if (scope.rows() == 0) return;
        std::vector<std::string> bounds = scope.texts(0);
        const std::string queued =
            " FROM streamld.capture_queue WHERE stream >= $1 AND stream < $2";
        bounds.push_back(
            db_.ask("SELECT coalesce(max(serial), 0)::text" + queued, bounds).text(0, 0)
        );
        const std::string find_first = "SELECT stream" + queued + " AND serial <= $3 LIMIT 1";
        for (std::string first, after; !(first = db_.ask(find_first, bounds).first_text()).empty();)
            if (options_.is_gateway || !publish_batch(stream, first, after))
                std::this_thread::sleep_for(drain_poll_interval);
    }

    /// Returns false if a lock or the end of the queue stops it. It waits for one lock at a time
    /// and holds no other meanwhile, so that the other tenants' changes keep flowing.
    bool publish_batch(
        const std::string& capture, const std::string& queued_stream, std::string& after
    ) {
        constexpr const char* sql =
            "SELECT streamld.capture_publish($1, $2, false) WHERE streamld.capture_lock($1)";
        const result last = ask_in_transaction(sql, {capture, after});
        const bool is_stopped = last.rows() == 0 || last.is_null(0, 0);
        if (is_stopped)
            ask_in_transaction("SELECT streamld.lock_stream($1)", {queued_stream});
        else
            after = last.text(0, 0);
        return !is_stopped;
    }

    silent_observer nobody_;
    dsn where_;
    capture_options options_;
    blocking_connection db_;
    std::stop_callback<std::function<void()>> on_stop_{options_.stop, [this] { db_.interrupt(); }};
};

} // namespace

std::unique_ptr<capture_database>
open_capture_database(const std::string& url, const capture_options& options) {
    return std::make_unique<postgres_capture_database>(url, options);
}

const char* capture_status_sql(bool is_legacy) noexcept {
    constexpr const char* legacy = R"(
        SELECT stream, table_name, '', '1', '', replace(problem, 'table-altered', 'changes-missed'), changes::text, last_key, '', ''
        FROM streamld.capture
        LEFT JOIN streamld.capture_problems USING (stream)
        ORDER BY stream, problem)";
    constexpr const char* current = R"(
        SELECT stream, table_name, columns::text, (is_outdated | (to_regclass('streamld.capture_scope') IS NULL)::int)::text,
            version, problem, changes::text, last_key,
            (SELECT '1'::text FROM streamld.capture WHERE stream = s.stream AND stream_id = 0), needs_inspection::text
        FROM streamld.capture_status AS s
        ORDER BY stream, problem)";
    return is_legacy ? legacy : current;
}

} // namespace streamld::store::postgres
