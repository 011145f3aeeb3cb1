#include "store/sqlite/sweeper.hpp"

#include "store/sqlite/queries.hpp"
#include "store/sqlite/schema.hpp"
#include "store/sqlite/sweep_queries.hpp"

#include <sqlite3.h>

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

constexpr std::int64_t idempotency_seconds = 86'400; // An idempotency key lives at least this long.

// An event leaves at most one dead row in the journal, so at most a third die during a round.
constexpr std::int64_t journal_rows_an_event = 3;

} // namespace

sweeper::sweeper(connection& db, std::set<std::int64_t>& streams) noexcept
    : db_(db), streams_(streams), journal_(db), sizes_(db, queries::payload_sizes()),
      unswept_ids_(db, queries::unswept_ids), hidden_through_(db, queries::hidden_through),
      delete_events_(db, queries::delete_events),
      delete_idempotency_(db, queries::delete_idempotency),
      sweep_idempotency_(db, queries::sweep_idempotency),
      sweep_consumers_(db, queries::sweep_consumers),
      sweep_attributes_(db, queries::sweep_attributes), free_id_(db, queries::free_id) {}

void sweeper::find_trimmed() {
    statement query(db_, queries::unfinished_trims);
    while (query.step())
        add(query.integer(0));
}

void sweeper::find_deleted() {
    if (!has_added_tables(db_)) return;
    auto& query = unswept_ids_.get();
    const row_scope scope(query);
    while (query.step())
        add(query.integer(0));
}

void sweeper::sweep(sweep_piece piece, std::int64_t now) {
    left_ = piece;
    keys_left_ = piece.rows;
    auto turns = std::min(std::ssize(streams_), static_cast<std::ptrdiff_t>(piece.rows));
    for (; turns > 0 && left_.rows > 0 && left_.bytes > 0 && keys_left_ > 0; --turns) {
        const auto next = streams_.upper_bound(last_id_);
        last_id_ = next == streams_.end() ? *streams_.begin() : *next;
        if (sweep_stream(last_id_, now)) finished_.push_back(last_id_);
    }
    if (left_.rows < piece.rows) journal_.sweep((piece.rows - left_.rows) * journal_rows_an_event);
    if (finished_.size() == streams_.size()) journal_.save_sweep();
}

void sweeper::committed() noexcept {
    for (const std::int64_t id : finished_)
        streams_.erase(id);
    finished_.clear();
}

bool sweeper::sweep_stream(std::int64_t id, std::int64_t now) {
    std::optional<offset_t> horizon;
    {
        // Asked each time: another gateway may have finished, and given the id to a new stream.
        auto& query = hidden_through_.get().bind(1, id);
        const row_scope scope(query);
        if (!query.step()) return true;
        horizon = query.integer_or_null(0);
    }
    if (!horizon) return sweep_deleted(id);
    const bool are_events_gone = sweep_events(id, *horizon);
    return sweep_keys(id, now) && are_events_gone;
}

bool sweeper::sweep_deleted(std::int64_t id) {
    const bool are_events_gone = sweep_events(id, stream_offset_max);
    for (late_statement* removal : {&sweep_idempotency_, &sweep_consumers_, &sweep_attributes_})
        if (!sweep_rows(removal->get().bind(1, id).bind(2, keys_left_))) return false;
    if (!are_events_gone) return false;
    free_id_.get().bind(1, id).run();
    left_.rows -= 2; // In the journal its end is dead, too, and the deletion before this one.
    return true;
}

bool sweeper::sweep_events(std::int64_t id, offset_t through) {
    std::int64_t last = 0;
    bool has_more = false;
    {
        auto& query = sizes_.get().bind(1, packed_id(id, 0)).bind(2, packed_id(id, through));
        const row_scope scope(query);
        has_more = query.step();
        for (; has_more && left_.rows > 0 && left_.bytes > 0; has_more = query.step()) {
            last = query.integer(0);
            left_.bytes -= query.integer(1);
            --left_.rows;
        }
    }
    if (last > 0) delete_events_.get().bind(1, packed_id(id, 0)).bind(2, last).run();
    return !has_more;
}

bool sweeper::sweep_keys(std::int64_t id, std::int64_t now) {
    auto& removal = delete_idempotency_.get();
    return sweep_rows(removal.bind(1, id).bind(2, now - idempotency_seconds).bind(3, keys_left_));
}

bool sweeper::sweep_rows(statement& removal) {
    removal.run();
    keys_left_ -= sqlite3_changes64(db_.raw());
    return keys_left_ > 0;
}

} // namespace streamld::store::sqlite
