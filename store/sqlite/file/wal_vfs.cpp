#include "store/sqlite/file/wal_vfs.hpp"

#include <sqlite3.h>

namespace streamld::store::sqlite {

namespace {

// The largest page, so every file of SQLite's takes so much with one write.
constexpr std::size_t joined_bytes_max = 65536;

/// Else SQLite fills the last sector of a commit, and writes some of that behind the sync.
bool syncs_last(connection& db) noexcept {
    int is_powersafe = -1; // Asks.
    sqlite3_file_control(db.raw(), "main", SQLITE_FCNTL_POWERSAFE_OVERWRITE, &is_powersafe);
    return is_powersafe == 1;
}

/// Stands in for the methods of the log's file while it lives. What waits is written before the log
/// is synced, read, measured or cut. What is left at the end belongs to a commit that failed, and
/// is dropped, since the log may be another program's by then.
class joined_log_writes : private sqlite3_io_methods {
public:
    joined_log_writes(connection& db, std::string& room);
    joined_log_writes(const joined_log_writes&) = delete;
    joined_log_writes& operator=(const joined_log_writes&) = delete;
    ~joined_log_writes();

private:
    static joined_log_writes& of(sqlite3_file* log) noexcept;
    static int write(sqlite3_file* log, const void* bytes, int size, sqlite3_int64 at) noexcept;
    template <auto Method, class... Arguments>
    static int flush_and_call(sqlite3_file* log, Arguments... arguments) noexcept;
    int flush() noexcept;

    sqlite3_file* log_ = nullptr;
    const sqlite3_io_methods* plain_ = nullptr; // The log's own. Null: nothing is joined.
    std::string& waiting_;
    sqlite3_int64 end_ = 0; // Of what waits, in the file.
};

joined_log_writes::joined_log_writes(connection& db, std::string& room)
    : sqlite3_io_methods{}, waiting_(room) {
    waiting_.clear();
    waiting_.reserve(joined_bytes_max);
    sqlite3_file_control(db.raw(), "main", SQLITE_FCNTL_JOURNAL_POINTER, &log_);
    if (log_ == nullptr || log_->pMethods == nullptr || !syncs_last(db)) return;
    plain_ = log_->pMethods;
    sqlite3_io_methods::operator=(*plain_);
    xWrite = &write;
    xSync = &flush_and_call<&sqlite3_io_methods::xSync>;
    xRead = &flush_and_call<&sqlite3_io_methods::xRead>;
    xFileSize = &flush_and_call<&sqlite3_io_methods::xFileSize>;
    xTruncate = &flush_and_call<&sqlite3_io_methods::xTruncate>;
    log_->pMethods = this;
}

joined_log_writes::~joined_log_writes() {
    if (plain_ != nullptr && log_->pMethods == this) log_->pMethods = plain_;
}

joined_log_writes& joined_log_writes::of(sqlite3_file* log) noexcept {
    return static_cast<joined_log_writes&>(const_cast<sqlite3_io_methods&>(*log->pMethods));
}

int joined_log_writes::write(
    sqlite3_file* log, const void* bytes, int size, sqlite3_int64 at
) noexcept {
    joined_log_writes& self = of(log);
    const std::string_view more(static_cast<const char*>(bytes), static_cast<std::size_t>(size));
    const bool joins = at == self.end_ && self.waiting_.size() + more.size() <= joined_bytes_max;
    const int result = joins ? SQLITE_OK : self.flush();
    if (result != SQLITE_OK) return result;
    self.waiting_ += more;
    self.end_ = at + size;
    return SQLITE_OK;
}

template <auto Method, class... Arguments>
int joined_log_writes::flush_and_call(sqlite3_file* log, Arguments... arguments) noexcept {
    joined_log_writes& self = of(log);
    const int result = self.flush();
    return result == SQLITE_OK ? (self.plain_->*Method)(log, arguments...) : result;
}

int joined_log_writes::flush() noexcept {
    if (waiting_.empty()) return SQLITE_OK;
    const auto size = static_cast<int>(waiting_.size());
    const int result = plain_->xWrite(log_, waiting_.data(), size, end_ - size);
    waiting_.clear();
    return result;
}

} // namespace

void commit_joined(connection& db, statement& commit, std::string& room) {
    joined_log_writes joined(db, room);
    commit.run();
}

} // namespace streamld::store::sqlite
