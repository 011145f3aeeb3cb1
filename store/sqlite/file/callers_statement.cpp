#include "store/sqlite/file/callers_statement.hpp"

#include <sqlite3.h>

#include <memory>
#include <string_view>

namespace streamld::store::sqlite {

namespace {

/// Null where the statement may run.
const char* reason_against(int action) {
    switch (action) {
    case SQLITE_TRANSACTION:
        return "a statement must not begin, commit or roll back the transaction";
    case SQLITE_SAVEPOINT:
        return "savepoints are not allowed, because they could undo events that the transaction "
               "published";
    case SQLITE_ATTACH:
    case SQLITE_DETACH:
        return "ATTACH and DETACH are not allowed, because another file would not be part of the "
               "transaction";
    case SQLITE_PRAGMA:
        return "PRAGMA is not allowed, because it could change the store's own connection";
    default:
        return nullptr;
    }
}

int authorize(void* refused, int action, const char*, const char*, const char*, const char*) {
    const char* const reason = reason_against(action);
    if (reason == nullptr) return SQLITE_OK;
    *static_cast<const char**>(refused) = reason;
    return SQLITE_DENY;
}

[[noreturn]] void fail_statement(sqlite3* db, int result) {
    const int kind = result & 0xFF;
    const bool is_callers = kind == SQLITE_ERROR || kind == SQLITE_CONSTRAINT ||
                            kind == SQLITE_MISMATCH || kind == SQLITE_RANGE ||
                            kind == SQLITE_AUTH || kind == SQLITE_TOOBIG || kind == SQLITE_LOCKED;
    if (is_callers) throw error(errc::statement, sqlite3_errmsg(db));
    throw storage_fault(
        describe(cause_of(result)).code, "a storage error occurred during the caller's statement"
    );
}

struct finalizer {
    void operator()(sqlite3_stmt* raw) const noexcept { sqlite3_finalize(raw); }
};

using owned_statement = std::unique_ptr<sqlite3_stmt, finalizer>;

/// Takes the first statement off the text. Null where there are only white space and remarks.
owned_statement take_statement(sqlite3* db, std::string_view& sql) {
    for (;;) {
        sqlite3_stmt* raw = nullptr;
        const char* tail = nullptr;
        const char* refused = nullptr;
        sqlite3_set_authorizer(db, &authorize, &refused);
        const int result =
            sqlite3_prepare_v2(db, sql.data(), static_cast<int>(sql.size()), &raw, &tail);
        sqlite3_set_authorizer(db, nullptr, nullptr);
        owned_statement owned(raw);
        if (refused != nullptr) throw error(errc::statement, refused);
        if (result != SQLITE_OK) fail_statement(db, result);
        const auto taken = static_cast<std::size_t>(tail - sql.data());
        sql.remove_prefix(taken);
        if (owned || taken == 0 || sql.empty()) return owned;
    }
}

owned_statement prepare_callers(sqlite3* db, std::string_view sql) {
    owned_statement query = take_statement(db, sql);
    if (!query) throw error(errc::statement, "the SQL text contains no statement");
    if (!sql.empty() && take_statement(db, sql))
        throw error(errc::statement, "the SQL text must contain only one statement");
    return query;
}

void bind_value(sqlite3_stmt* raw, int index, const tx_handle::sql_value& value) {
    int result = SQLITE_OK;
    if (const auto* integer = std::get_if<std::int64_t>(&value)) {
        result = sqlite3_bind_int64(raw, index, *integer);
    } else if (const auto* real = std::get_if<double>(&value)) {
        result = sqlite3_bind_double(raw, index, *real);
    } else if (const auto* text = std::get_if<std::string>(&value)) {
        result =
            sqlite3_bind_text64(raw, index, text->data(), text->size(), SQLITE_STATIC, SQLITE_UTF8);
    } else {
        result = sqlite3_bind_null(raw, index);
    }
    if (result != SQLITE_OK) fail_statement(sqlite3_db_handle(raw), result);
}

tx_handle::sql_value column_value(sqlite3_stmt* raw, int column) {
    switch (sqlite3_column_type(raw, column)) {
    case SQLITE_NULL:
        return nullptr;
    case SQLITE_INTEGER:
        return std::int64_t{sqlite3_column_int64(raw, column)};
    case SQLITE_FLOAT:
        return sqlite3_column_double(raw, column);
    default:
        break;
    }
    const auto* data = static_cast<const char*>(sqlite3_column_blob(raw, column));
    const auto size = static_cast<std::size_t>(sqlite3_column_bytes(raw, column));
    return data == nullptr ? std::string() : std::string(data, size);
}

} // namespace

callers_result run_callers_statement(
    connection& db, const std::string& sql, const std::vector<tx_handle::sql_value>& parameters
) {
    const owned_statement query = prepare_callers(db.raw(), sql);
    for (std::size_t i = 0; i < parameters.size(); ++i)
        bind_value(query.get(), static_cast<int>(i) + 1, parameters[i]);
    callers_result result;
    result.may_have_written = sqlite3_stmt_readonly(query.get()) == 0;
    for (;;) {
        const int outcome = sqlite3_step(query.get());
        if (outcome == SQLITE_DONE) return result;
        if (outcome != SQLITE_ROW) fail_statement(db.raw(), outcome);
        auto& values = result.rows.emplace_back();
        const int columns = sqlite3_column_count(query.get());
        for (int column = 0; column < columns; ++column)
            values.push_back(column_value(query.get(), column));
    }
}

bool has_temporary_triggers(connection& db) {
    return db.integer("SELECT 1 FROM sqlite_temp_schema WHERE type = 'trigger'").has_value();
}

void drop_temporary_objects(connection& db) {
    // Virtual tables (rootpage 0) before the tables that they keep their content in.
    constexpr const char* sql =
        "SELECT 'DROP ' || type || ' IF EXISTS temp.\"' || replace(name, '\"', '\"\"') || '\"' "
        "FROM sqlite_temp_schema "
        "WHERE type IN ('trigger', 'view', 'table') AND name NOT GLOB 'sqlite_*' "
        "ORDER BY type = 'table', rootpage";
    for (const std::string& drop : db.all<std::string>(sql))
        db.execute(drop.c_str());
}

} // namespace streamld::store::sqlite
