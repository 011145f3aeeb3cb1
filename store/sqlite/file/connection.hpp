#pragma once
// One SQLite connection and its statements, with every failure turned into store::error. A
// connection belongs to one thread at a time. Nothing here opens, maps or locks a file but SQLite
// itself.

#include "store/backend/failure_cause.hpp"
#include "store/common/row_mapping.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <vector>

struct sqlite3;
struct sqlite3_stmt;

namespace streamld::store::sqlite {

/// The cause that corresponds to one of SQLite's result codes.
[[nodiscard]] failure_cause cause_of(int result) noexcept;

/// SQLite itself failed, as opposed to a check of ours: whatever transaction was open is over.
class storage_fault : public classified_error {
public:
    explicit storage_fault(failure_cause cause, std::string database_message = {})
        : classified_error(cause, std::move(database_message)) {}

    storage_fault(errc code, const std::string& detail)
        : classified_error(classify(error(code, detail))) {}
};

class connection;

/// Marks bytes that are to be bound as a BLOB.
struct blob {
    std::string_view bytes;
};

/// A prepared statement. Texts and blobs are bound without a copy, so they must outlive the run.
class statement {
public:
    statement() = default;
    statement(connection& owner, std::string_view sql);

    statement(statement&& other) noexcept
        : raw_(std::exchange(other.raw_, nullptr)), owner_(other.owner_) {}

    statement& operator=(statement&& other) noexcept;
    ~statement();

    statement& bind(int index, std::int64_t value);
    statement& bind_text(int index, std::string_view value);
    statement& bind_blob(int index, std::string_view value);
    statement& bind_null(int index);

    /// Binds integers, texts, blobs and optionals of these to consecutive parameters.
    template <class... Values>
    statement& bind_from([[maybe_unused]] int index, const Values&... values) {
        (bind_value(index++, values), ...);
        return *this;
    }

    /// True while there is a row.
    bool step();

    /// Steps to the end and resets.
    void run();

    /// Gives up the row and the locks a row holds; bindings stay until they are bound anew.
    void reset() noexcept;

    /// Returns the current row as a row type; see row_mapping.hpp. Its views are valid until the
    /// next step. Throws errc::foreign if the number of columns differs.
    template <class First, class... Rest>
    [[nodiscard]] row_of<First, Rest...> get() const {
        row_of<First, Rest...> row{};
        require_columns(read_columns(*this, row));
        return row;
    }

    // These read by column number. The lint of layers allows that only for tuned code.

    [[nodiscard]] bool is_null(int column) const noexcept;
    [[nodiscard]] bool is_text(int column) const noexcept;
    [[nodiscard]] std::int64_t integer(int column) const noexcept;
    [[nodiscard]] std::optional<std::int64_t> integer_or_null(int column) const noexcept;

    /// The bytes of a text or blob; valid until the next step.
    [[nodiscard]] std::string_view bytes(int column) const noexcept;

    [[nodiscard]] sqlite3_stmt* raw() const noexcept { return raw_; }

private:
    void bind_value(int index, std::int64_t value) { bind(index, value); }

    void bind_value(int index, std::string_view value) { bind_text(index, value); }

    void bind_value(int index, blob value) { bind_blob(index, value.bytes); }

    template <class Value>
    void bind_value(int index, const std::optional<Value>& value) {
        if (value) return bind_value(index, *value);
        bind_null(index);
    }

    void check(int result) const;
    void require_columns(int count) const;

    sqlite3_stmt* raw_ = nullptr;
    connection* owner_ = nullptr;
};

/// Resets a statement at the end of a scope, so that no row stays open and no lock with it.
class row_scope {
public:
    explicit row_scope(statement& of) noexcept : of_(&of) {}

    row_scope(const row_scope&) = delete;
    row_scope& operator=(const row_scope&) = delete;

    ~row_scope() { of_->reset(); }

    statement* operator->() const noexcept { return of_; }

    statement& operator*() const noexcept { return *of_; }

private:
    statement* of_;
};

/// How a connection waits for a lock that another connection holds.
struct patience {
    std::chrono::milliseconds busy_timeout{10'000};
    // Called between tries, a few times a second at least; may be empty.
    std::function<void()> meanwhile;
};

/// Files that are not worked in, but read or written whole.
enum class file_access {
    read_only,
    immutable, // Nobody writes to it and no -wal belongs to it: nothing is created beside it.
    exclusive, // Nobody else knows the file, so it is not locked: fit for any file system.
};

class connection {
public:
    connection(const std::string& path, patience how_long, bool may_create);
    connection(const std::string& path, patience how_long, file_access access);
    connection(const connection&) = delete;
    connection& operator=(const connection&) = delete;
    ~connection();

    /// Prepares a statement on first use, and caches it by the address of `sql`, which must be
    /// static.
    statement& prepared(const char* sql);

    /// Starts a cached statement. The strings among `values` must outlive the result.
    template <class... Values>
    [[nodiscard]] row_scope query(const char* sql, Values&&... values) {
        static_assert((!std::is_same_v<Values, std::string> && ...), "a temporary would dangle");
        return row_scope(prepared(sql).bind_from(1, values...));
    }

    /// Runs a cached statement, and returns the number of rows that it changed.
    template <class... Values>
    std::int64_t run(const char* sql, const Values&... values) {
        prepared(sql).bind_from(1, values...).run();
        return changes();
    }

    /// These return the rows of a cached statement. `Row` must contain no views.
    template <class Row, class... Values>
    std::vector<Row> all(const char* sql, const Values&... values) {
        std::vector<Row> rows;
        for (const row_scope row = query(sql, values...); row->step();)
            rows.push_back(row->get<Row>());
        return rows;
    }

    template <class Row, class... Values>
    std::optional<Row> first(const char* sql, const Values&... values) {
        const row_scope row = query(sql, values...);
        return row->step() ? row->get<std::optional<Row>>() : std::nullopt;
    }

    /// Like first(), it returns nothing for NULL or no row. It ignores further columns.
    template <class... Values>
    std::optional<std::int64_t> integer(const char* sql, const Values&... values) {
        const auto row = query(sql, values...);
        return row->step() ? row->integer_or_null(0) : std::nullopt;
    }

    /// These do not cache their statements.
    void execute(const char* sql);
    [[nodiscard]] std::int64_t integer_of(std::string_view sql);
    [[nodiscard]] std::string text_of(std::string_view sql);

    /// The number of rows that the last statement changed.
    [[nodiscard]] std::int64_t changes() const noexcept;

    [[nodiscard]] bool is_in_transaction() const noexcept;

    /// As of the last statement that read a table. Cheap.
    [[nodiscard]] bool has_table(const char* name) const;

    /// Rolls back what is open. False where even that failed: then the connection must be replaced.
    bool roll_back() noexcept;

    /// How long BEGIN and COMMIT wait for others from now on. Returns the previous timeout.
    std::chrono::milliseconds be_patient(std::chrono::milliseconds busy_timeout) noexcept {
        return std::exchange(patience_.busy_timeout, busy_timeout);
    }

    [[noreturn]] void fail(int result) const;

    [[nodiscard]] sqlite3* raw() const noexcept { return raw_; }

private:
    void open(const std::string& path, int flags, const char* vfs);
    static int on_busy(void* self, int tries);

    sqlite3* raw_ = nullptr;
    std::unordered_map<const char*, statement> statements_;
    patience patience_;
    std::chrono::steady_clock::time_point busy_since_;
};

} // namespace streamld::store::sqlite
