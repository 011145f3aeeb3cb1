#pragma once
// The writer's connection and its current transaction. It implements every kind of write, both for
// group commits and for the transactions of library users. Only the writer's thread uses it.

#include "store/common/expiry_batch.hpp"
#include "store/sqlite/append/commit_news.hpp"
#include "store/sqlite/append/stream_cache.hpp"
#include "store/sqlite/file/database_file.hpp"
#include "store/sqlite/retention/sweeper.hpp"
#include "store/sqlite/watch/restore_detector.hpp"

#include <list>

namespace streamld::store::sqlite {

class write_transaction {
public:
    write_transaction(
        const database_settings& settings,
        patience how_long,
        restore_detector& restores,
        sweep_plan& plan
    );
    write_transaction(const write_transaction&) = delete;
    write_transaction& operator=(const write_transaction&) = delete;

    // ---- If begin() or commit() throws, the caller must call roll_back().

    /// Takes the write lock. Returns true if another connection has committed since the last call.
    /// If that commit restored a backup, this first migrates it and renews the epochs.
    bool begin();
    void commit();

    /// Returns false if the connection is no longer usable.
    bool roll_back() noexcept;

    [[nodiscard]] bool is_in_transaction() const noexcept { return db_->is_in_transaction(); }

    /// Gives the restore detector the newest publish. Call it between transactions.
    void record_newest_publish() const;

    // ---- The writes. Any error other than a storage_fault leaves the transaction usable.

    /// `publish` must live until the transaction ends.
    append_outcome append(const checked_append& publish);
    /// `publish` replaces request.append.
    stream_info amend(const checked_append& publish, const amend_request& request);
    engine::created create(const std::string& stream);
    save_outcome
    save_offset(const std::string& stream, const std::string& consumer, offset_t offset);
    offset_t saved_offset(const std::string& stream, const std::string& consumer);
    void forget_consumer(const std::string& stream, const std::string& consumer);
    /// Returns nothing unless the stream exists and has this epoch.
    std::optional<std::int64_t> find_id(const std::string& stream, const std::string& epoch);
    trim_outcome trim(const trim_request& request);
    /// For a caller that may end before the sweep does; see request_sweep().
    trim_outcome trim_and_request_sweep(const trim_request& request);
    stream_info delete_stream(const delete_request& request);

    void lease_stream(const lease_request& request);
    void renew_leases(const std::vector<lease_request>& requests);
    expiry_outcome expire_due(std::size_t limit);
    bool abandon(const stream_info& expected);
    /// Also returns the events that this transaction has published.
    event_page read(const read_request& request);

    /// Runs a statement of a library user.
    std::vector<tx_handle::sql_row>
    execute(const std::string& sql, const std::vector<tx_handle::sql_value>& parameters);

    /// The connection, for writes that do not involve streams.
    connection& database() noexcept { return *db_; }

    /// Merges staged events and deletes hidden rows. This must be the last step before commit().
    void sweep(sweep_piece piece);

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
    void bypass_cache_for_user_triggers();

    [[nodiscard]] std::int64_t now() const noexcept { return now_ms_ / 1000; }

    /// These throw errc::unknown_stream. The second one first writes the stream's pending
    /// publishes.
    cached_stream& existing(const std::string& stream);
    cached_stream& flushed(const std::string& stream);

    std::optional<append_outcome>
    find_original(cached_stream& stream, const checked_append& publish);
    void promote(cached_stream& stream);
    /// Must precede the publish.
    void schedule_expiry(const cached_stream& stream, const append_request& request);
    cached_stream* find_expirable(const std::string& name);
    expiry_outcome publish_expired(expiry_batch batch);
    std::vector<consumer_offset> consumers_below(const stream_row& stream, offset_t offset);
    void schedule_drain(std::optional<std::int64_t> oldest_staged_at);

    const database_settings& settings_;
    restore_detector& restores_;
    sweep_plan& plan_;
    std::unique_ptr<connection> db_;
    stream_cache streams_;
    sweeper sweeper_;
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
