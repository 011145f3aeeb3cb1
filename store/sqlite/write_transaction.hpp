#pragma once
// The writer's connection and what it knows: the rows of streams, the prepared statements, the open
// transaction. Every rule of writing is here once, and both group commits and the caller's
// transactions go through it. One thread.
//
// Rows of streams are kept from one transaction to the next as long as nobody else committed
// (PRAGMA data_version, asked under the write lock), and written back once per transaction.

#include "store/common/publishing.hpp"
#include "store/sqlite/commit_news.hpp"
#include "store/sqlite/file/database_file.hpp"
#include "store/sqlite/life_tables.hpp"
#include "store/sqlite/restore_detector.hpp"
#include "store/sqlite/schema_rules.hpp"
#include "store/sqlite/sweeper.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace streamld::store::sqlite {

class ledger {
public:
    ledger(
        const database_settings& settings, patience how_long, known_past& past, sweep_plan& plan
    );
    ledger(const ledger&) = delete;
    ledger& operator=(const ledger&) = delete;
    ~ledger();

    // ---- The transaction. begin() and commit() throw storage_fault; afterwards call roll_back().

    /// BEGIN IMMEDIATE. True if somebody else committed since the last time. Where a copy was put
    /// back meanwhile, the epochs are renewed first; tables that the store lacks are made first.
    bool begin();
    void commit();

    [[nodiscard]] bool is_in_transaction() const noexcept { return db_->is_in_transaction(); }

    /// False if the connection is of no further use.
    bool roll_back() noexcept;

    /// Between two transactions: others who look at the store learn what was published last.
    void tell_past() const;

    // ---- Inside one. Each checks before it changes anything: store::error leaves the transaction
    // as it was.

    /// `publish` must live until the transaction's end.
    append_outcome append(const checked_append& publish);
    engine::created create(const std::string& stream);
    save_outcome
    save_offset(const std::string& stream, const std::string& consumer, offset_t offset);
    std::optional<offset_t> saved_offset(const std::string& stream, const std::string& consumer);
    /// By `stream`, `after` and `events_max` alone; with what this transaction has published.
    event_page read(const read_request& request);
    void forget_consumer(const std::string& stream, const std::string& consumer);
    trim_outcome trim(const trim_request& request);
    stream_info delete_stream(const delete_request& request);
    /// `publish` is what was request.append.
    stream_info amend(const checked_append& publish, const amend_request& request);

    void set_rule(const retention_rule& rule) { lives_.set_rule(rule.scope, rule); }

    void remove_rule(const retention_scope& scope) { lives_.remove_rule(scope); }

    void set_schema(const schema_rule& rule) { save_schema(*db_, path_, rule); }

    void remove_schema(const retention_scope& scope) { delete_schema(*db_, scope); }

    void touch_probe();

    /// The caller's own statement.
    std::vector<tx_handle::sql_row>
    execute(const std::string& sql, const std::vector<tx_handle::sql_value>& parameters);

    /// Deletes the next piece of what trims and deletions have hidden. The last step before
    /// commit().
    void sweep(sweep_piece piece);

    /// Tells the plan of such rows that were there before; needs no transaction.
    void find_unswept();

    // ---- What the last transaction did; valid until the next begin().

    void report(store_observer& observer) { news_.report(observer); }

    /// The last number this transaction gave to the streams it changed; absent if there were none,
    /// or others besides.
    [[nodiscard]] std::optional<std::int64_t> change() const noexcept;

    /// How many such numbers it took.
    [[nodiscard]] std::int64_t changes() const noexcept { return changes_; }

    /// True if the last commit put something into the file.
    [[nodiscard]] bool has_written() const noexcept { return has_written_; }

    /// Pages in the -wal after the last commit.
    [[nodiscard]] int wal_pages() const noexcept { return wal_pages_; }

private:
    struct row {
        std::int64_t id = 0;
        std::string name;
        std::string epoch;
        offset_t head = 0;
        offset_t horizon = 0;
        std::int64_t created_at = 0;
        std::optional<std::int64_t> last_event_at;
        bool is_closed = false;
        bool may_be_copy = true; // Until the first write has checked.
        bool has_new_head = false;
        bool has_new_horizon = false;
        bool has_new_end = false;

        /// Others have to hear of it.
        [[nodiscard]] bool has_news() const noexcept { return has_new_head || has_new_end; }
    };

    struct prepared;

    static int on_wal(void* self, sqlite3* db, const char* name, int pages);

    bool begin_transaction();
    void read_clock() noexcept;
    row* find(const std::string& stream);
    row& obtain(const std::string& stream);
    row& known(const std::string& stream); // Throws errc::unknown_stream.
    [[nodiscard]] static stream_info info_of(const row& from);
    std::optional<append_outcome> replayed(const row* stream, const checked_append& publish);
    bool is_stored(const row& stream, offset_t offset, const checked_append& publish);
    void save_idempotency(
        const row& stream, const checked_append& publish, const append_outcome& outcome
    );
    void promote(row& stream);
    void grow(row& stream, const append_request& request);
    void end(row& stream);
    void write_back();
    void write_back(row& stream);
    void forget_rows() noexcept;
    void forget_callers_writes() noexcept;
    std::vector<consumer_offset> consumers_below(const row& stream, offset_t horizon);
    void mark(row& stream);
    void take_change();
    static void require_head(const row* stream, offset_t expected);

    const std::string path_;
    known_past& past_;
    std::unique_ptr<connection> db_;
    std::unique_ptr<prepared> sql_;
    life_tables lives_;
    sweeper sweeper_;
    std::unordered_map<std::string, row> rows_;
    std::vector<std::unordered_map<std::string, row>> retired_; // Keeps what news_ views.
    std::vector<row*> dirty_;
    const row* newest_ = nullptr; // Of the last publish; null: not known.
    commit_news news_;
    std::string log_bytes_; // Of a commit, on their way to the file.
    std::int64_t now_ = 0;
    std::int16_t millisecond_ = 0; // Of the second `now_`.
    std::int64_t data_version_ = -1;
    std::int64_t newest_change_ = -1; // -1: not read yet.
    std::int64_t changes_ = 0;
    bool has_foreign_change_ = false; // The caller's own SQL may have published, too.
    bool has_written_ = false;
    int wal_pages_ = 0;
};

} // namespace streamld::store::sqlite
