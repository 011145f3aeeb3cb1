#include "store/sqlite/watch/restore_detector.hpp"

#include "store/common/copy_marks.hpp"
#include "store/common/restore_cause.hpp"
#include "store/sqlite/epochs.hpp"
#include "store/sqlite/read/event_table.hpp"

namespace streamld::store::sqlite {

namespace {

// A trimmed or deleted event counts as present.
bool contains_publish(connection& db, const newest_publish& publish) {
    if (publish.head == 0) return true;
    const auto stream = find_stream(db, publish.stream);
    const auto had_epoch = [&] {
        const auto previous = find_attribute(db, stream->id, previous_epoch_attribute);
        return previous && previous->starts_with(publish.epoch);
    };
    if (stream && (stream->info.bounds.epoch == publish.epoch || had_epoch())) {
        const stream_bounds& bounds = stream->info.bounds;
        return bounds.horizon >= publish.head ||
               (bounds.head >= publish.head &&
                time_of_event(db, *stream, publish.head) / 1000 == publish.created_at);
    }
    const stream_row deleted = find_deletion(db, publish.stream);
    if (deleted.change_number <= publish.change) return false;
    // A mirror that rewinds a copy lowers the head of its deletion.
    return deleted.info.bounds.head >= publish.head ||
           !find_meta(db, deleted_copy_note + publish.stream).empty();
}

} // namespace

newest_publish find_newest_publish(connection& db) {
    // While this row is open, all statements read the same snapshot.
    const auto row = db.query("SELECT max(change_number) FROM streamld_stream");
    row->step();
    const std::int64_t change = newest_change(db);
    const auto streams = changed_streams(db, row->get<std::int64_t>() - 1, 1);
    if (streams.empty()) return {change};
    const stream_info& info = streams.front().info;
    const std::int64_t created_at = time_of_event(db, streams.front(), info.bounds.head) / 1000;
    return {change, info.stream, info.bounds.epoch, info.bounds.head, created_at};
}

bool has_lost_publish(connection& db, const newest_publish& found, const newest_publish& known) {
    const bool is_renewed = life_of(found.change) > life_of(known.change);
    return !is_renewed && (found.change < known.change || !contains_publish(db, known));
}

void restore_detector::remember(newest_publish newest) {
    const std::lock_guard lock(mutex_);
    if (known_.change < newest.change) known_ = std::move(newest);
}

newest_publish restore_detector::newest() const {
    const std::lock_guard lock(mutex_);
    return known_;
}

void restore_detector::advance(newest_publish newest) {
    const std::lock_guard lock(mutex_);
    if (newest.change <= known_.change) return;
    if (life_of(newest.change) > life_of(known_.change)) observer_.restored();
    known_ = std::move(newest);
}

bool restore_detector::is_restored(connection& db, const newest_publish& known) {
    newest_publish found = find_newest_publish(db);
    if (has_lost_publish(db, found, known)) return true;
    advance(std::move(found));
    return false;
}

void restore_detector::report_renewal(connection& db) {
    advance(find_newest_publish(db));
    observer_.trouble(make_error_code(restore_cause::event_missing), renewal_message);
}

} // namespace streamld::store::sqlite
