#include "store/postgres/admin/capture.hpp"

#include "store/common/embedded_sql.hpp"
#include "store/common/silent_observer.hpp"
#include "store/postgres/schema.hpp"

namespace streamld::store::postgres {

namespace {

// The exact name takes precedence, so that a name with capital letters needs no quotes.
constexpr const char* find_source_table = R"(
SELECT c.oid, format('%I.%I', n.nspname, c.relname), c.relname,
    c.relkind IN ('r', 'p') AND n.nspname NOT IN ('streamld', 'pg_catalog'),
    (SELECT condeferrable FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'),
    c.relrowsecurity
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE c.oid = (SELECT coalesce(to_regclass(quote_ident($1)), to_regclass($1))))";

constexpr const char* list_source_columns = R"(
SELECT attname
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
SELECT h.head > h.floor, h.is_closed, r.name IS NOT NULL, r.keep_latest
FROM (SELECT) AS always
LEFT JOIN streamld.stream_head AS h ON h.stream_id = (SELECT id FROM streamld.stream_identity WHERE name = $1)
LEFT JOIN streamld.retention_rule AS r ON NOT r.is_prefix AND r.name = $1)";

// This query needs no privileges on the table's schema.
constexpr const char* find_other_owner = R"(
SELECT c.relowner::regrole, current_user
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

class postgres_capture_database final : public capture_database {
public:
    explicit postgres_capture_database(const std::string& url)
        : where_(dsn::parse(url)),
          db_(open_setup_session(where_, postgres_options().start_patience, nobody_)) {
        require_ownership("streamld.stream_head");
        if (read_format(db_) == 1)
            throw db_.refusal(errc::foreign, "the store has an older format; run streamld migrate");
    }

    std::optional<source_table> find_table(const std::string& name) override {
        const auto found = db_.rows(find_source_table, {name});
        if (found.empty()) return std::nullopt;
        const auto& row = found.front();
        source_table table{
            .name = row[1],
            .plain_name = row[2],
            .is_ordinary = row[3] == "t",
            .has_deferrable_key = row[4] == "t",
            .has_row_security = row[5] == "t",
        };
        for (const auto& column : db_.rows(list_source_columns, {row[0]}))
            table.columns.push_back(column[0]);
        for (const auto& column : db_.rows(list_source_key, {row[0]}))
            table.key.push_back(column[0]);
        return table;
    }

    target_stream inspect_stream(const std::string& stream) override {
        if (read_format(db_) == 0) return {};
        const auto row = db_.rows(inspect_target_stream, {stream}).at(0);
        return {row[0] == "t", row[1] == "t", row[2] == "t", row[3] == "t"};
    }

    std::vector<installed_capture> captures() override {
        std::vector<installed_capture> found;
        for (const auto& row : read_view("stream, table_name, selection", "streamld.capture_state"))
            found.push_back({row[0], row[1], row[2]});
        return found;
    }

    capture_list status() override {
        capture_list found;
        for (const auto& row : read_view(
                 "stream, '', '', 1, '', problem, changes, last_key", "streamld.capture_problems"
             ))
            found.add_row(row);
        return found;
    }

    std::string install_sql(const capture_plan& plan) override {
        std::string sql;
        for (const std::string file : {"queue", "trigger", "install"})
            sql.append(embedded_sql("postgres/sql/capture/" + file + ".sql")).append("\n");
        std::string columns;
        for (const std::string& column : plan.columns)
            columns.append(columns.empty() ? "" : ", ").append(text_literal(column));
        return sql + "SELECT streamld.capture_install(\n    " + text_literal(plan.table.name) +
               ", " + text_literal(plan.stream) + ", '" + plan.name + "', " +
               text_literal(plan.selection) + ",\n    ARRAY[" + columns + "]);\n";
    }

    std::string remove_sql(const capture_plan& plan) override {
        return "SELECT streamld.capture_remove(" + text_literal(plan.stream) + ", '" + plan.name +
               "');\n";
    }

    std::int64_t install(const capture_plan& plan) override {
        require_ownership(plan.table.name);
        if (read_format(db_) == 0) prepare_database(where_, {}, nobody_);
        run_transaction(install_sql(plan));
        drain(plan.stream);
        return std::stoll(
            db_.value("SELECT count(*) FROM streamld.latest($1) WHERE NOT deleted", {plan.stream})
        );
    }

    void remove(const capture_plan& plan) override {
        drain(plan.stream); // This leaves little to publish while the table is locked.
        run_transaction(remove_sql(plan));
    }

private:
    void require_ownership(const std::string& table) const {
        const auto found = db_.rows(find_other_owner, {table});
        if (found.empty()) return;
        throw db_.refusal(
            errc::foreign,
            "the role " + found[0][1] +
                " must own both the table and the schema streamld, or be a member of the roles "
                "that do; it lacks the privileges of the role " +
                found[0][0]
        );
    }

    /// The views do not exist before the first capture.
    std::vector<std::vector<std::string>>
    read_view(const std::string& columns, const std::string& view) const {
        if (db_.value("SELECT to_regclass($1)", {view}).empty()) return {};
        return db_.rows("SELECT " + columns + " FROM " + view + " ORDER BY 1, 2");
    }

    /// The application's writers queue behind a waiting lock request, so the wait is limited.
    void run_transaction(const std::string& sql) const {
        db_.run(begin_schema_change);
        try {
            db_.run("SET LOCAL lock_timeout = '10s';\n" + sql);
        } catch (const error& fault) {
            if (fault.which() != errc::busy) throw;
            throw db_.refusal(
                errc::busy, "another transaction holds a lock on the table or the stream; try again"
            );
        }
        db_.run("COMMIT");
    }

    /// Publishes the changes that are queued now, whether or not a gateway is running.
    void drain(const std::string& stream) const {
        const std::string queued = " FROM streamld.capture_queue WHERE stream = $1";
        const auto last = db_.value("SELECT coalesce(max(serial), 0)" + queued, {stream});
        while (db_.value("SELECT min(serial) <= $2" + queued, {stream, last}) == "t")
            run_transaction("SELECT streamld.capture_drain(" + text_literal(stream) + ", true)");
    }

    silent_observer nobody_;
    dsn where_;
    operator_session db_;
};

} // namespace

std::unique_ptr<capture_database> open_capture_database(const std::string& url) {
    return std::make_unique<postgres_capture_database>(url);
}

} // namespace streamld::store::postgres
