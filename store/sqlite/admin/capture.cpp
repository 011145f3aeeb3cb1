#include "store/sqlite/admin/capture.hpp"

#include "store/sqlite/admin/capture_row.hpp"
#include "store/sqlite/admin/capture_script.hpp"
#include "store/sqlite/file/database_file.hpp"
#include "store/sqlite/schema.hpp"

#include <sqlite3.h>

#include <filesystem>

namespace streamld::store::sqlite {

namespace {

class sqlite_capture_database final : public capture_database {
public:
    explicit sqlite_capture_database(const std::string& path)
        : path_(path), db_(path, patience{}, false) {
        if (supported_format(db_, path) == 1)
            throw error(errc::foreign, path + " has an older format; run streamld migrate");
        db_.execute("PRAGMA synchronous = FULL; PRAGMA cache_size = -16000");
    }

    std::optional<source_table> find_table(const std::string& name) override {
        constexpr const char* sql = R"(
            SELECT name, type = 'table' AND lower(name) NOT GLOB 'streamld_*' AND name NOT GLOB 'sqlite_*'
            FROM pragma_table_list(?1))";
        const auto row = db_.query(sql, name);
        if (name.empty() || !row->step()) return std::nullopt;
        source_table table{.is_ordinary = row->integer(1) != 0};
        table.name = table.plain_name = row->bytes(0);
        if (!table.is_ordinary) return table;
        table.columns = names("SELECT name FROM pragma_table_xinfo(?1)", name);
        table.key = names("SELECT name FROM pragma_table_xinfo(?1) WHERE pk ORDER BY pk", name);
        return table;
    }

    target_stream inspect_stream(const std::string& stream) override {
        if (!db_.has_table("streamld_stream")) return {};
        constexpr const char* sql = R"(
            SELECT s.head > coalesce(s.kept_after, s.horizon), s.is_closed, r.name IS NOT NULL, r.keep_latest
            FROM (SELECT 1)
            LEFT JOIN streamld_stream AS s ON s.name = ?1
            LEFT JOIN streamld_rule AS r ON r.is_prefix = 0 AND r.name = ?1)";
        const auto row = db_.query(sql, stream);
        row->step();
        const auto flag = [&row](int column) { return row->integer(column) != 0; };
        return {flag(0), flag(1), flag(2), flag(3)};
    }

    std::vector<installed_capture> captures() override {
        std::vector<installed_capture> found;
        if (!db_.has_table("streamld_capture")) return found;
        const auto row =
            db_.query("SELECT stream, table_name, selection FROM streamld_capture_state");
        const auto text = [&row](int column) { return std::string(row->bytes(column)); };
        while (row->step())
            found.push_back({text(0), text(1), text(2)});
        return found;
    }

    capture_list status() override { return read_capture_status(db_); }

    std::string install_sql(const capture_plan& plan) override {
        return capture_install_script(db_, plan);
    }

    std::string remove_sql(const capture_plan& plan) override {
        return capture_remove_script(plan);
    }

    std::int64_t install(const capture_plan& plan) override {
        static_cast<void>(prepare_database(path_, {.may_migrate = false}));
        db_.execute("BEGIN IMMEDIATE");
        // SQLite resolves the names in a trigger only when it compiles a write. This check is not
        // possible if the table needs a function or collation that only the application has.
        const bool can_check = can_compile_writes(plan.table);
        const auto sql = install_sql(plan);
        if (sqlite3_exec(db_.raw(), sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK ||
            (can_check && !can_compile_writes(plan.table)))
            throw error(
                errc::statement,
                "cannot capture " + plan.table.name + ": " + sqlite3_errmsg(db_.raw())
            );
        db_.execute("COMMIT");
        constexpr const char* count_rows =
            "SELECT count(*) FROM streamld_latest WHERE stream = ?1 AND NOT deleted";
        return db_.integer(count_rows, plan.stream).value_or(0);
    }

    void remove(const capture_plan& plan) override {
        db_.execute(("BEGIN IMMEDIATE;" + remove_sql(plan) + "COMMIT").c_str());
    }

private:
    std::vector<std::string> names(const char* sql, const std::string& table) {
        std::vector<std::string> found;
        for (const auto row = db_.query(sql, table); row->step();)
            found.emplace_back(row->bytes(0));
        return found;
    }

    bool can_compile_writes(const source_table& table) {
        const auto name = sql_identifier(table.name);
        const auto sql = "EXPLAIN INSERT INTO " + name + " DEFAULT VALUES; EXPLAIN UPDATE " + name +
                         " SET " + sql_identifier(table.key.front()) +
                         " = NULL; EXPLAIN DELETE FROM " + name;
        return sqlite3_exec(db_.raw(), sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
    }

    std::string path_;
    connection db_;
};

} // namespace

std::unique_ptr<capture_database> open_capture_database(const std::string& path) {
    if (!std::filesystem::exists(path)) throw error(errc::foreign, path + " does not exist");
    return std::make_unique<sqlite_capture_database>(path);
}

capture_list read_capture_status(connection& db) {
    capture_list found;
    if (!db.has_table("streamld_capture")) return found;
    constexpr const char* sql = R"(
        SELECT stream, table_name, '', 1, '', problem, changes, last_key
        FROM streamld_capture_state
        LEFT JOIN streamld_capture_problems USING (stream)
        ORDER BY stream, problem)";
    for (const auto row = db.query(sql); row->step();) {
        std::vector<std::string> fields(static_cast<std::size_t>(sqlite3_column_count(row->raw())));
        for (int column = 0; std::string & field : fields)
            field = row->bytes(column++);
        found.add_row(fields);
    }
    return found;
}

} // namespace streamld::store::sqlite
