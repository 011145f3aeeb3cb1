#include "store/sqlite/file/connection.hpp"

#include "store/sqlite/file/wal_vfs.hpp"

#include <boost/assert.hpp>

#include <sqlite3.h>

#include <algorithm>
#include <thread>

namespace streamld::store::sqlite {

namespace {

std::string escaped_for_uri(const std::string& path) {
    std::string escaped;
    for (const char c : path) {
        if (c == '%') {
            escaped += "%25";
        } else if (c == '?') {
            escaped += "%3f";
        } else if (c == '#') {
            escaped += "%23";
        } else {
            escaped += c;
        }
    }
    return escaped;
}

} // namespace

failure_cause cause_of(int result) noexcept {
    switch (result) {
    case SQLITE_READONLY_DBMOVED:
        return failure_cause::file_replaced;
    case SQLITE_IOERR_SHMSIZE:
        return failure_cause::file_full; // The shared-memory file could not grow.
    case SQLITE_IOERR_CORRUPTFS:
        return failure_cause::file_damaged;
    default:
        break;
    }
    switch (result & 0xFF) {
    case SQLITE_FULL:
        return failure_cause::file_full;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
        return failure_cause::file_damaged;
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
        return failure_cause::file_locked;
    case SQLITE_TOOBIG:
        return failure_cause::value_too_large;
    case SQLITE_ERROR:
    case SQLITE_CONSTRAINT:
    case SQLITE_MISMATCH:
        return failure_cause::statement_failed;
    default:
        return failure_cause::file_inaccessible;
    }
}

statement::statement(connection& owner, std::string_view sql) : owner_(&owner) {
    const int size = static_cast<int>(sql.size());
    check(
        sqlite3_prepare_v3(owner.raw(), sql.data(), size, SQLITE_PREPARE_PERSISTENT, &raw_, nullptr)
    );
}

statement& statement::operator=(statement&& other) noexcept {
    std::swap(raw_, other.raw_);
    std::swap(owner_, other.owner_);
    return *this;
}

statement::~statement() {
    sqlite3_finalize(raw_);
}

void statement::check(int result) const {
    if (result != SQLITE_OK) owner_->fail(result);
}

statement& statement::bind(int index, std::int64_t value) {
    check(sqlite3_bind_int64(raw_, index, value));
    return *this;
}

statement& statement::bind_text(int index, std::string_view value) {
    check(sqlite3_bind_text64(raw_, index, value.data(), value.size(), SQLITE_STATIC, SQLITE_UTF8));
    return *this;
}

statement& statement::bind_blob(int index, std::string_view value) {
    check(sqlite3_bind_blob64(raw_, index, value.data(), value.size(), SQLITE_STATIC));
    return *this;
}

statement& statement::bind_null(int index) {
    check(sqlite3_bind_null(raw_, index));
    return *this;
}

bool statement::step() {
    const int result = sqlite3_step(raw_);
    if (result == SQLITE_ROW) return true;
    if (result == SQLITE_DONE) return false;
    sqlite3_reset(raw_);
    owner_->fail(result);
}

void statement::run() {
    const int result = sqlite3_step(raw_);
    sqlite3_reset(raw_);
    if (result != SQLITE_ROW && result != SQLITE_DONE) owner_->fail(result);
}

void statement::reset() noexcept {
    sqlite3_reset(raw_);
}

void statement::require_columns(int count) const {
    if (count != sqlite3_column_count(raw_))
        throw error(errc::foreign, "a statement's columns do not match its row type");
}

bool statement::is_null(int column) const noexcept {
    return sqlite3_column_type(raw_, column) == SQLITE_NULL;
}

bool statement::is_text(int column) const noexcept {
    return sqlite3_column_type(raw_, column) == SQLITE_TEXT;
}

std::int64_t statement::integer(int column) const noexcept {
    return sqlite3_column_int64(raw_, column);
}

std::optional<std::int64_t> statement::integer_or_null(int column) const noexcept {
    if (is_null(column)) return std::nullopt;
    return integer(column);
}

std::string_view statement::bytes(int column) const noexcept {
    // The order matters: the blob call settles the type, the size call then measures it.
    const auto* data = static_cast<const char*>(sqlite3_column_blob(raw_, column));
    const auto size = static_cast<std::size_t>(sqlite3_column_bytes(raw_, column));
    return data == nullptr ? std::string_view{} : std::string_view{data, size};
}

connection::connection(const std::string& path, patience how_long, bool may_create)
    : patience_(std::move(how_long)) {
    open(path, SQLITE_OPEN_READWRITE | (may_create ? SQLITE_OPEN_CREATE : 0), wal_vfs());
}

connection::connection(const std::string& path, patience how_long, file_access access)
    : patience_(std::move(how_long)) {
    switch (access) {
    case file_access::read_only:
        open(path, SQLITE_OPEN_READONLY, nullptr);
        break;
    case file_access::immutable:
        open(
            "file:" + escaped_for_uri(path) + "?immutable=1",
            SQLITE_OPEN_READONLY | SQLITE_OPEN_URI,
            nullptr
        );
        break;
    case file_access::exclusive:
        open(path, SQLITE_OPEN_READWRITE, "unix-none");
        break;
    }
}

void connection::open(const std::string& path, int flags, const char* vfs) {
    flags |= SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE | SQLITE_OPEN_EXRESCODE;
    const int result = sqlite3_open_v2(path.c_str(), &raw_, flags, vfs);
    if (result != SQLITE_OK) {
        sqlite3_close_v2(raw_);
        throw storage_fault(cause_of(result));
    }
    // Beside a partial index SQLite looks at bound values to plan, and so plans a statement anew
    // for each. No query here needs that, and it costs more than most of them.
    sqlite3_db_config(raw_, SQLITE_DBCONFIG_ENABLE_QPSG, 1, nullptr);
    sqlite3_busy_handler(raw_, &connection::on_busy, this);
}

connection::~connection() {
    statements_.clear();
    sqlite3_close_v2(raw_);
}

statement& connection::prepared(const char* sql) {
    statement& cached = statements_.try_emplace(sql, *this, sql).first->second;
    BOOST_ASSERT(sqlite3_stmt_busy(cached.raw()) == 0);
    return cached;
}

std::int64_t connection::changes() const noexcept {
    return sqlite3_changes64(raw_);
}

// SQLite's own waiting sleeps up to 100 ms at a time; a checkpoint or another gateway is done in
// far less.
int connection::on_busy(void* self, int tries) {
    auto& own = *static_cast<connection*>(self);
    const auto now = std::chrono::steady_clock::now();
    if (tries == 0) own.busy_since_ = now;
    if (now - own.busy_since_ >= own.patience_.busy_timeout) return 0;
    if (own.patience_.meanwhile) own.patience_.meanwhile();
    const auto pause = std::chrono::microseconds(std::min(100 + 50 * tries, 2'000));
    std::this_thread::sleep_for(pause);
    return 1;
}

void connection::execute(const char* sql) {
    const int result = sqlite3_exec(raw_, sql, nullptr, nullptr, nullptr);
    if (result != SQLITE_OK) fail(result);
}

std::int64_t connection::integer_of(std::string_view sql) {
    statement query(*this, sql);
    return query.step() ? query.integer(0) : 0;
}

std::string connection::text_of(std::string_view sql) {
    statement query(*this, sql);
    return query.step() ? std::string(query.bytes(0)) : std::string();
}

bool connection::is_in_transaction() const noexcept {
    return sqlite3_get_autocommit(raw_) == 0;
}

bool connection::has_table(const char* name) const {
    const int result = sqlite3_table_column_metadata(
        raw_, "main", name, nullptr, nullptr, nullptr, nullptr, nullptr, nullptr
    );
    if (result != SQLITE_OK && result != SQLITE_ERROR) fail(result);
    return result == SQLITE_OK;
}

bool connection::roll_back() noexcept {
    if (!is_in_transaction()) return true;
    return sqlite3_exec(raw_, "ROLLBACK", nullptr, nullptr, nullptr) == SQLITE_OK;
}

void connection::fail(int result) const {
    const failure_cause cause = cause_of(result);
    // These two causes cover many errors, which only SQLite's message tells apart.
    if (cause != failure_cause::statement_failed && cause != failure_cause::file_inaccessible)
        throw storage_fault(cause);
    const bool is_latest = sqlite3_extended_errcode(raw_) == result;
    throw storage_fault(cause, is_latest ? sqlite3_errmsg(raw_) : sqlite3_errstr(result));
}

} // namespace streamld::store::sqlite
