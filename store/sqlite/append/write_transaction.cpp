#include "store/sqlite/append/write_transaction.hpp"

#include "store/common/refusals.hpp"
#include "store/sqlite/epochs.hpp"
#include "store/sqlite/file/callers_statement.hpp"
#include "store/sqlite/file/wal_vfs.hpp"
#include "store/sqlite/schema/migrate.hpp"
#include "store/sqlite/schema/schema.hpp"

#include <sqlite3.h>

namespace streamld::store::sqlite {

write_transaction::write_transaction(
    const database_settings& settings,
    patience how_long,
    restore_detector& restores,
    std::set<std::int64_t>& unswept
)
    : settings_(settings), restores_(restores), unswept_(unswept),
      db_(open_connection(settings, false, std::move(how_long))), streams_(*db_) {
    sqlite3_wal_hook(db_->raw(), &write_transaction::on_wal, this);
    // After a page split, SQLite's commit visits every cached page, so a small cache is faster. A
    // large transaction can still keep 16 MB in memory.
    db_->execute("PRAGMA cache_size = -4000; PRAGMA cache_spill = 4000");
}

int write_transaction::on_wal(void* self, sqlite3* /*db*/, const char* /*name*/, int pages) {
    auto& own = *static_cast<write_transaction*>(self);
    own.wal_pages_ = pages;
    own.has_written_ = true;
    return SQLITE_OK;
}

bool write_transaction::begin() {
    if (!lock()) return false;
    // If these checks fail, the next transaction must repeat them.
    const auto version = std::exchange(data_version_, -1);
    const bool is_outdated = supported_format(*db_, settings_.path) == 1;
    if (is_outdated && !settings_.may_migrate) throw migration_required(settings_.path);
    if (is_outdated) convert_format_1(*db_, settings_.path, {});
    const bool is_restored = restores_.is_restored(*db_, restores_.newest());
    if (is_restored) renew_epochs(*db_, restores_.newest().change);
    if (is_restored || is_outdated) {
        db_->run("COMMIT");
        lock();
    } else {
        data_version_ = version;
    }
    if (is_restored) restores_.report_renewal(*db_);
    return true;
}

bool write_transaction::lock() {
    news_.clear();
    expired_.clear();
    has_run_users_write_ = false;
    has_written_ = false;
    db_->run("BEGIN IMMEDIATE");
    now_ms_ = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
    streams_.begin(now_ms_);
    const std::int64_t version = *db_->integer("PRAGMA data_version");
    const bool has_foreign_commit = version != std::exchange(data_version_, version);
    if (has_foreign_commit) has_user_triggers_.reset();
    if (has_foreign_commit || has_user_triggers_ == true) {
        record_newest_publish();
        streams_.clear();
    }
    return has_foreign_commit;
}

// A user's trigger on one of the store's tables can publish, which the cache would not notice. If
// there is such a trigger, each publish is therefore written alone, from freshly read rows.
void write_transaction::bypass_cache_for_user_triggers() {
    constexpr const char* sql = R"(
        SELECT 1
        FROM sqlite_schema
        WHERE type = 'trigger' AND name NOT GLOB 'streamld_capture_*' AND lower(tbl_name) IN (
            SELECT name FROM sqlite_schema WHERE type = 'table' AND name GLOB 'streamld_*'))";
    if (!has_user_triggers_) has_user_triggers_ = db_->integer(sql).has_value();
    // A temporary trigger exists only in the transaction whose caller created it.
    if (!*has_user_triggers_ && !(has_run_users_write_ && has_temporary_triggers(*db_))) return;
    streams_.flush();
    streams_.clear();
    has_run_users_write_ = true;
}

void write_transaction::record_newest_publish() const {
    if (!streams_.last_change()) return;
    newest_publish newest{.change = *streams_.last_change()};
    if (const stream_row* stream = streams_.last_published()) {
        newest.stream = stream->info.stream;
        newest.epoch = stream->info.bounds.epoch;
        newest.head = stream->info.bounds.head;
        newest.created_at = stream->info.last_event_at.value_or(0);
    }
    restores_.remember(std::move(newest));
}

void write_transaction::flush() {
    streams_.flush();
    if (has_run_users_write_) drop_temporary_objects(*db_);
}

void write_transaction::commit() {
    // Without the cache, record_newest_publish() cannot tell the restore detector about this
    // commit.
    std::optional<newest_publish> newest;
    if (has_user_triggers_ == true) newest = find_newest_publish(*db_);
    commit_buffered(*db_);
    if (newest) restores_.remember(std::move(*newest));
}

bool write_transaction::roll_back() noexcept {
    streams_.clear();
    news_.clear();
    has_user_triggers_.reset();
    return db_->roll_back();
}

std::optional<std::int64_t> write_transaction::change() const noexcept {
    return changes() == 0 || has_run_users_write_ ? std::nullopt : streams_.last_change();
}

void write_transaction::note_users_write() {
    streams_.clear();
    has_run_users_write_ = true;
    has_user_triggers_.reset();
}

cached_stream& write_transaction::existing(const std::string& stream) {
    cached_stream* found = streams_.find(stream);
    if (found == nullptr) throw unknown_stream();
    return *found;
}

cached_stream& write_transaction::flushed(const std::string& stream) {
    cached_stream& found = existing(stream);
    if (!found.pending.empty()) streams_.flush();
    return found;
}

} // namespace streamld::store::sqlite
