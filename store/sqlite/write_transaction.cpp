#include "store/sqlite/write_transaction.hpp"

#include "store/common/refusals.hpp"
#include "store/sqlite/callers_statement.hpp"
#include "store/sqlite/end_mark.hpp"
#include "store/sqlite/epochs.hpp"
#include "store/sqlite/file/wal_vfs.hpp"
#include "store/sqlite/ledger_statements.hpp"
#include "store/sqlite/page_builder.hpp"
#include "store/sqlite/schema.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <chrono>

namespace streamld::store::sqlite {

namespace {

constexpr std::size_t rows_kept_max = 65536;

} // namespace

ledger::ledger(
    const database_settings& settings, patience how_long, known_past& past, sweep_plan& plan
)
    : path_(settings.path), past_(past), db_(open_connection(settings, false, std::move(how_long))),
      sql_(std::make_unique<prepared>(*db_)), lives_(*db_), sweeper_(*db_, plan.streams) {
    sqlite3_wal_hook(db_->raw(), &ledger::on_wal, this);
}

ledger::~ledger() = default;

int ledger::on_wal(void* self, sqlite3* /*db*/, const char* /*name*/, int pages) {
    auto& own = *static_cast<ledger*>(self);
    own.wal_pages_ = pages;
    own.has_written_ = true;
    return SQLITE_OK;
}

// ---------------------------------------------------------------- the transaction

bool ledger::begin() {
    if (!begin_transaction()) return false;
    // Until it is done, the next transaction looks again.
    const auto version = std::exchange(data_version_, -1);
    const bool is_restored = past_.has_gone_back(sql_->past, past_.newest());
    const bool lacks_tables = !has_added_tables(*db_);
    if (lacks_tables) make_additions(*db_, path_);
    if (is_restored) renew_epochs(*db_, past_.newest_change());
    if (is_restored || lacks_tables) {
        sql_->commit.run();
        begin_transaction();
    } else {
        data_version_ = version;
    }
    if (is_restored) past_.begin_anew(sql_->past);
    sweeper_.find_deleted();
    return true;
}

bool ledger::begin_transaction() {
    retired_.clear();
    news_.clear();
    dirty_.clear();
    changes_ = 0;
    has_foreign_change_ = false;
    has_written_ = false;
    sql_->begin.run();
    read_clock();
    sql_->insert_events.begin(now_, millisecond_);
    const row_scope scope(sql_->data_version);
    sql_->data_version.step();
    const std::int64_t version = sql_->data_version.integer(0);
    const bool is_foreign = version != data_version_;
    data_version_ = version;
    if (is_foreign || rows_.size() > rows_kept_max) {
        tell_past();
        forget_rows();
    }
    return is_foreign;
}

void ledger::read_clock() noexcept {
    using std::chrono::milliseconds;
    const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
    const auto now = std::chrono::duration_cast<milliseconds>(since_1970).count();
    now_ = now / 1000;
    millisecond_ = static_cast<std::int16_t>(now % 1000);
}

void ledger::tell_past() const {
    if (newest_change_ < 0) return;
    newest_publish newest;
    newest.change = newest_change_;
    if (newest_ != nullptr) {
        newest.stream_id = newest_->id;
        newest.stream = newest_->name;
        newest.epoch = newest_->epoch;
        newest.head = newest_->head;
        newest.created_at = newest_->last_event_at.value_or(0);
    }
    past_.remember(std::move(newest));
}

void ledger::commit() {
    write_back();
    if (has_foreign_change_) {
        drop_temporary_objects(*db_);
        sweeper_.find_deleted();
    }
    commit_joined(*db_, sql_->commit, log_bytes_);
    sweeper_.committed();
}

bool ledger::roll_back() noexcept {
    forget_rows();
    news_.clear();
    sweeper_.rolled_back();
    return db_->roll_back();
}

void ledger::forget_rows() noexcept {
    dirty_.clear();
    if (!rows_.empty()) retired_.push_back(std::move(rows_));
    rows_.clear();
    newest_ = nullptr;
    newest_change_ = -1;
}

std::optional<std::int64_t> ledger::change() const noexcept {
    if (changes_ == 0 || has_foreign_change_) return std::nullopt;
    return newest_change_;
}

void ledger::take_change() {
    if (newest_change_ < 0) newest_change_ = sql_->past.newest_change();
    ++newest_change_;
    ++changes_;
}

// Events first; then one update per stream and transaction, however many it got.
void ledger::write_back() {
    sql_->insert_events.finish();
    if (dirty_.empty()) return;
    const bool has_news = std::any_of(dirty_.begin(), dirty_.end(), [](const row* stream) {
        return stream->has_news();
    });
    if (has_news) take_change();
    for (row* stream : dirty_)
        write_back(*stream);
    dirty_.clear();
}

void ledger::write_back(row& stream) {
    if (stream.has_news()) {
        auto& update = sql_->update_stream;
        update.bind(1, stream.id).bind(2, stream.head).bind(3, newest_change_);
        update.bind_or_null(4, stream.last_event_at).run();
    }
    if (stream.has_new_head) newest_ = &stream;
    if (stream.has_new_end) sql_->end_stream.bind(1, stream.id).run();
    // Behind the head, which it must not pass.
    if (stream.has_new_horizon)
        sql_->update_horizon.bind(1, stream.id).bind(2, stream.horizon).run();
    stream.has_new_head = false;
    stream.has_new_end = false;
    stream.has_new_horizon = false;
}

// ---------------------------------------------------------------- streams

void ledger::mark(row& stream) {
    if (!stream.has_news() && !stream.has_new_horizon) dirty_.push_back(&stream);
}

ledger::row* ledger::find(const std::string& stream) {
    const auto known_row = rows_.find(stream);
    if (known_row != rows_.end()) return &known_row->second;
    auto& query = sql_->find_stream;
    query.bind_text(1, stream);
    const row_scope scope(query);
    if (!query.step()) return nullptr;
    row& added = rows_[stream];
    added.id = query.integer(0);
    added.name = stream;
    added.epoch = query.bytes(1);
    added.head = query.integer(2);
    added.horizon = query.integer(3);
    added.is_closed = has_end_mark(query, 4);
    added.created_at = query.integer(4);
    if (!query.is_null(5)) added.last_event_at = query.integer(5);
    return &added;
}

ledger::row& ledger::obtain(const std::string& stream) {
    if (row* found = find(stream)) return *found;
    sql_->create_stream.get().bind_text(1, stream).bind(2, now_).bind(3, stream_id_max).run();
    row* made = find(stream);
    if (made == nullptr) throw too_many_streams();
    return *made;
}

ledger::row& ledger::known(const std::string& stream) {
    row* found = find(stream);
    if (found == nullptr) throw unknown_stream();
    return *found;
}

stream_info ledger::info_of(const row& from) {
    stream_info info;
    info.stream = from.name;
    info.bounds.exists = true;
    info.bounds.epoch = from.epoch;
    info.bounds.head = from.head;
    info.bounds.horizon = from.horizon;
    info.bounds.is_closed = from.is_closed;
    info.created_at = from.created_at;
    info.last_event_at = from.last_event_at;
    return info;
}

engine::created ledger::create(const std::string& stream) {
    engine::created result;
    result.is_new = find(stream) == nullptr;
    result.info = info_of(obtain(stream));
    return result;
}

// ---------------------------------------------------------------- other statements

event_page ledger::read(const read_request& request) {
    event_page page;
    page.scanned = request.after;
    const row* stream = find(request.stream);
    if (stream == nullptr) return page;
    page.bounds = info_of(*stream).bounds;
    const offset_t from = std::max(request.after, stream->horizon);
    page.scanned = from;
    if (from >= stream->head) return page;
    const auto count = std::min(request.events_max, static_cast<std::size_t>(stream->head - from));
    page.scanned += static_cast<offset_t>(count);
    sql_->insert_events.finish();
    statement query(*db_, queries::read_events);
    query.bind(1, packed_id(stream->id, from)).bind(2, packed_id(stream->id, page.scanned));
    query.bind(3, page.scanned - from);
    page_builder build(page);
    while (query.step())
        build.add(query, offset_of(query.integer(0)));
    return page;
}

void ledger::touch_probe() {
    sql_->touch_probe.bind(1, now_).run();
}

std::vector<tx_handle::sql_row>
ledger::execute(const std::string& sql, const std::vector<tx_handle::sql_value>& parameters) {
    // The statement may look at our tables or publish through the view, so it must meet them as
    // they are.
    write_back();
    try {
        auto result = run_callers_statement(*db_, sql, parameters);
        if (result.may_have_written) forget_callers_writes();
        return std::move(result.rows);
    } catch (...) {
        // A statement that failed may have left what it wrote before (OR FAIL).
        forget_callers_writes();
        throw;
    }
}

void ledger::forget_callers_writes() noexcept {
    forget_rows();
    has_foreign_change_ = true;
}

} // namespace streamld::store::sqlite
