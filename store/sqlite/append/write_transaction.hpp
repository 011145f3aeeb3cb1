#pragma once
// The writer's connection and its current transaction. Each subject has its own operations on it,
// which check before they write, so that only a storage_fault makes the transaction unusable. Only
// the writer's thread uses it.

#include "store/common/expiry_batch.hpp"
#include "store/sqlite/append/commit_news.hpp"
#include "store/sqlite/append/stream_cache.hpp"
#include "store/sqlite/file/database_file.hpp"
#include "store/sqlite/watch/restore_detector.hpp"

#include <list>
#include <set>

namespace streamld::store::sqlite {

class write_transaction {
public:
    write_transaction(
        const database_settings& settings,
        patience how_long,
        restore_detector& restores,
        std::set<std::int64_t>& unswept
    );
    write_transaction(const write_transaction&) = delete;
    write_transaction& operator=(const write_transaction&) = delete;

    // ---- If begin() or commit() throws, the caller must call roll_back().

    /// Takes the write lock. Returns true if another connection has committed since the last call.
    /// If that commit restored a backup, this first migrates it and renews the epochs.
    bool begin();
    /// Writes the pending publishes. It must precede commit().
    void flush();
    void commit();

    /// Returns false if the connection is no longer usable.
    bool roll_back() noexcept;

    [[nodiscard]] bool is_in_transaction() const noexcept { return db_->is_in_transaction(); }

    /// Gives the restore detector the newest publish. Call it between transactions.
    void record_newest_publish() const;

    // ---- For the operations.

    /// A write to a stream's row or events must go through streams().
    connection& database() noexcept { return *db_; }

    stream_cache& streams() noexcept { return streams_; }

    commit_news& news() noexcept { return news_; }

    /// The IDs of the streams whose hidden rows the sweeper must delete.
    std::set<std::int64_t>& unswept() noexcept { return unswept_; }

    [[nodiscard]] std::int64_t now_ms() const noexcept { return now_ms_; }

    [[nodiscard]] std::int64_t now() const noexcept { return now_ms_ / 1000; }

    /// These throw errc::unknown_stream. The second one first writes the stream's pending
    /// publishes.
    cached_stream& existing(const std::string& stream);
    cached_stream& flushed(const std::string& stream);

    /// Keeps publishes alive until the transaction has been reported.
    const expiry_batch& keep(expiry_batch batch) { return expired_.emplace_back(std::move(batch)); }

    /// Must precede and follow each publish.
    void bypass_cache_for_user_triggers();

    /// A user's statement may have changed any table.
    void note_users_write();

    [[nodiscard]] bool has_run_users_write() const noexcept { return has_run_users_write_; }

    // ---- The results of the last transaction, which are valid until the next begin().

    void report(store_observer& observer) { news_.report(observer); }

    /// The last change number that it took. Absent if it took none, or if a user's SQL may have.
    [[nodiscard]] std::optional<std::int64_t> change() const noexcept;

    [[nodiscard]] std::int64_t changes() const noexcept { return streams_.changes(); }

    [[nodiscard]] bool has_written() const noexcept { return has_written_; }

    /// The number of pages in the log after the last commit.
    [[nodiscard]] int wal_pages() const noexcept { return wal_pages_; }

private:
    static int on_wal(void* self, sqlite3* db, const char* name, int pages);

    bool lock();

    const database_settings& settings_;
    restore_detector& restores_;
    std::set<std::int64_t>& unswept_;
    std::unique_ptr<connection> db_;
    stream_cache streams_;
    commit_news news_;
    std::list<expiry_batch> expired_; // streams_ and news_ refer to these publishes.
    std::int64_t now_ms_ = 0;
    std::int64_t data_version_ = -1;
    std::optional<bool> has_user_triggers_; // Empty if the schema may have changed.
    bool has_run_users_write_ = false;
    bool has_written_ = false;
    int wal_pages_ = 0;
};

} // namespace streamld::store::sqlite
