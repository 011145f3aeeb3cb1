#include "store/sqlite/restore_detector.hpp"

#include "store/common/copy_marks.hpp"
#include "store/common/restore_cause.hpp"
#include "store/sqlite/epochs.hpp"
#include "store/sqlite/queries.hpp"

#include <utility>

namespace streamld::store::sqlite {

past_queries::past_queries(connection& db)
    : newest_stream(db, queries::newest_publish), known_event(db, queries::known_publish),
      last_change(db, queries::newest_change), lives(db), copies(db, lives) {}

std::int64_t past_queries::newest_change() {
    const row_scope scope(last_change);
    last_change.step();
    return last_change.integer(0);
}

newest_publish past_queries::newest() {
    newest_publish found;
    const row_scope scope(newest_stream);
    if (!newest_stream.step()) {
        found.change = newest_change();
        return found;
    }
    found.change = newest_stream.integer(0);
    found.stream_id = newest_stream.integer(1);
    found.epoch = newest_stream.bytes(2);
    found.head = newest_stream.integer(3);
    found.created_at = newest_stream.integer(4);
    found.stream = newest_stream.bytes(5);
    return found;
}

// A trimmed or deleted event is taken for the same. Where there was none, nothing can be missing.
bool past_queries::has(const newest_publish& publish) {
    if (publish.head == 0) return true;
    known_event.bind(1, publish.stream_id).bind(2, packed_id(publish.stream_id, publish.head));
    const row_scope scope(known_event);
    const bool is_same_stream =
        known_event.step() && (known_event.bytes(0) == publish.epoch ||
                               copies.had_epoch(publish.stream_id, publish.epoch));
    if (!is_same_stream) {
        const auto deleted = lives.deletion_of(publish.stream);
        if (deleted.change <= publish.change) return false;
        // A mirror that rewinds a copy lowers the head of its deletion.
        return deleted.head >= publish.head ||
               !copies.note(deleted_copy_note + publish.stream).empty();
    }
    if (known_event.integer(1) < publish.head) return false;
    const bool is_trimmed = known_event.integer(2) >= publish.head;
    return is_trimmed || known_event.integer(3) == publish.created_at;
}

void known_past::remember(newest_publish newest) {
    const std::lock_guard lock(mutex_);
    if (!known_ || known_->change < newest.change) known_ = std::move(newest);
}

std::optional<newest_publish> known_past::newest() const {
    const std::lock_guard lock(mutex_);
    return known_;
}

bool known_past::has_gone_back(past_queries& ask, const std::optional<newest_publish>& before) {
    newest_publish newest = ask.newest();
    const bool is_renewed = before && life_of(newest.change) > life_of(before->change);
    if (before && !is_renewed && (newest.change < before->change || !ask.has(*before))) return true;
    const std::lock_guard lock(mutex_);
    // The writer or the watcher, whoever comes later, finds that the other one has been here.
    if (known_ && newest.change <= known_->change) return false;
    if (known_ && life_of(newest.change) > life_of(known_->change)) observer_.restored();
    known_ = std::move(newest);
    return false;
}

void known_past::begin_anew(past_queries& ask) {
    newest_publish newest = ask.newest();
    const std::lock_guard lock(mutex_);
    // The watcher may have met the new epochs already.
    const bool is_told = known_ && life_of(known_->change) >= life_of(newest.change);
    known_ = std::move(newest);
    if (!is_told) observer_.restored();
    observer_.trouble(
        make_error_code(restore_cause::event_missing),
        "the store was restored to an earlier state; every stream has a new epoch, and readers "
        "with an old epoch receive a gap signal"
    );
}

std::int64_t known_past::newest_change() const {
    const std::lock_guard lock(mutex_);
    return known_ ? known_->change : 0;
}

} // namespace streamld::store::sqlite
