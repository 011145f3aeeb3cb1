// The operations of write_transaction on streams. Each one makes its checks before it writes.

#include "store/common/copy_marks.hpp"
#include "store/common/fingerprint.hpp"
#include "store/common/refusals.hpp"
#include "store/sqlite/append/write_transaction.hpp"
#include "store/sqlite/capture/state.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/retention/expiry_table.hpp"
#include "store/sqlite/rule_tables.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

void require_head(const cached_stream* stream, offset_t expected) {
    const offset_t head = stream == nullptr ? 0 : stream->head();
    const bool is_unused =
        stream == nullptr || (!stream->row.info.last_event_at && stream->pending_events == 0);
    if (expected != head && !(expected == 0 && is_unused)) throw another_head(head);
}

/// Compares a retry with an event that plain SQL published. A trimmed event counts as equal.
bool matches_stored(
    connection& db, const stream_row& stream, offset_t offset, const checked_append& publish
) {
    const event_page page = read_events(db, stream, {.after = offset - 1, .through = offset});
    if (page.events.empty()) return true;
    const event_view& event = page.events.front();
    append_request stored({}, new_event(std::string(event.payload), {}, event.is_snapshot));
    stored.content_type = event.content_type;
    if (!event.key.empty()) stored.events.front().key = event.key;
    return fingerprint_of(stored) == publish.fingerprint;
}

} // namespace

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

std::optional<std::int64_t>
write_transaction::find_id(const std::string& stream, const std::string& epoch) {
    const cached_stream* found = streams_.find(stream);
    if (found == nullptr || found->row.info.bounds.epoch != epoch) return std::nullopt;
    return found->row.id;
}

engine::created write_transaction::create(const std::string& stream) {
    const bool is_new = streams_.find(stream) == nullptr;
    return {(is_new ? streams_.create(stream) : flushed(stream)).row.info, is_new};
}

event_page write_transaction::read(const read_request& request) {
    if (streams_.find(request.stream) == nullptr) return {.scanned = request.after};
    return read_events(*db_, flushed(request.stream).row, request);
}

// ---------------------------------------------------------------- publishing

append_outcome write_transaction::append(const checked_append& publish) {
    const append_request& request = publish.request;
    bypass_cache_for_user_triggers();
    cached_stream* found = streams_.find(request.stream);
    if (found != nullptr && !request.idempotency_key.empty())
        if (const auto original = find_original(*found, publish)) return *original;
    if (request.expected_head) require_head(found, *request.expected_head);
    const offset_t head =
        found == nullptr ? find_deletion(*db_, request.stream).info.bounds.head : found->head();
    const offset_t count = std::ssize(request.events);
    if (count > 0 && found != nullptr && found->is_closed()) throw stream_closed(head);
    if (count > stream_offset_max - head) throw no_numbers_left();

    cached_stream& stream = found == nullptr ? streams_.create(request.stream) : *found;
    const bool closes = request.closes && !stream.is_closed();
    if (count > 0 || closes) {
        promote(stream);
        if (request.ttl.count() > 0) schedule_expiry(stream, request);
        streams_.add(stream, publish);
    }
    if (count > 0)
        news_.add({
            .stream = stream.row.info.stream,
            .epoch = stream.row.info.bounds.epoch,
            .content_type = request.content_type,
            .events = request.events,
            .first = head + 1,
            .created_at = now(),
            .millisecond = static_cast<std::int16_t>(now_ms_ % 1000),
        });
    if (closes) news_.add_end(request.stream, head + count);
    bypass_cache_for_user_triggers();
    return {.first = head + 1, .last = head + count, .created_at = now()};
}

std::optional<append_outcome>
write_transaction::find_original(cached_stream& stream, const checked_append& publish) {
    constexpr const char* sql = R"(
        SELECT first, last, created_at, fingerprint
        FROM streamld_idempotency
        WHERE stream = ?1 AND token = ?2)";
    if (!streams_.prepare_key_lookup(stream, publish.request.idempotency_key)) return std::nullopt;
    const auto row = db_->query(sql, stream.row.id, publish.request.idempotency_key);
    if (!row->step()) return std::nullopt;
    const append_outcome original{row->integer(0), row->integer(1), row->integer(2), true};
    const bool is_same = row->bytes(3).empty()
                             ? matches_stored(*db_, stream.row, original.first, publish)
                             : row->bytes(3) == publish.fingerprint;
    if (!is_same) throw idempotency_conflict();
    return original;
}

void write_transaction::promote(cached_stream& stream) {
    if (!std::exchange(stream.may_be_copy, false)) return;
    if (!find_attribute(*db_, stream.row.id, mirrored_attribute)) return;
    db_->run("INSERT INTO streamld_promote VALUES (?1)", stream.row.id);
    stream.row = find_stream(*db_, stream.row.info.stream).value();
}

stream_info write_transaction::amend(const checked_append& publish, const amend_request& request) {
    const std::string& name = publish.request.stream;
    const cached_stream* found = streams_.find(name);
    if (found == nullptr && !request.expected_epoch.empty()) throw another_epoch(0);
    if (found != nullptr && found->row.info.bounds.epoch != request.expected_epoch)
        throw another_epoch(found->head());
    append(publish);
    const cached_stream& stream = existing(name);
    save_attributes(*db_, stream.row.id, request.attributes);
    if (auto rule = request.rule) {
        rule->scope = {name, false};
        save_rule(*db_, *rule);
    }
    // A flush here would split the group, and keep its events from being staged.
    stream_info info = stream.row.info;
    info.bounds.head = stream.head();
    info.bounds.is_closed = stream.is_closed();
    if (stream.pending_events > 0) info.last_event_at = now();
    return info;
}

// ---------------------------------------------------------------- consumers

offset_t write_transaction::saved_offset(const std::string& stream, const std::string& consumer) {
    return find_consumer(*db_, existing(stream).row.id, consumer).value_or(0);
}

save_outcome write_transaction::save_offset(
    const std::string& stream, const std::string& consumer, offset_t offset
) {
    const cached_stream& found = existing(stream);
    if (offset > found.head()) throw beyond_head(found.head());
    const offset_t saved = saved_offset(stream, consumer);
    // Saving 0 also registers the consumer, so that a guarded trim waits for it.
    save_consumer(*db_, found.row.id, consumer, offset);
    return {.offset = std::max(saved, offset), .advanced = offset > saved};
}

void write_transaction::forget_consumer(const std::string& stream, const std::string& consumer) {
    constexpr const char* sql = "DELETE FROM streamld_consumer WHERE stream = ?1 AND name = ?2";
    db_->run(sql, existing(stream).row.id, consumer);
}

std::vector<consumer_offset>
write_transaction::consumers_below(const stream_row& stream, offset_t offset) {
    auto consumers = list_consumers(*db_, stream.id);
    std::erase_if(consumers, [offset](const consumer_offset& one) { return one.offset >= offset; });
    return consumers;
}

// ---------------------------------------------------------------- trims and deletions

trim_outcome write_transaction::trim(const trim_request& request) {
    cached_stream& stream = flushed(request.stream);
    stream_bounds& bounds = stream.row.info.bounds;
    if (request.expected_head && *request.expected_head != bounds.head)
        throw another_head(bounds.head);
    if (request.through > stream.row.merged_head()) streams_.merge(stream);
    const stream_bounds trimmed = bounds_after_trim(*db_, stream.row, request, now());
    trim_outcome outcome{.removed = trimmed.horizon - bounds.horizon, .info = stream.row.info};
    outcome.info.bounds = trimmed;
    outcome.consumers_behind = consumers_below(stream.row, trimmed.horizon);
    if (request.dry_run) return outcome;
    if (request.guard_consumers && !outcome.consumers_behind.empty())
        throw consumers_behind(bounds.head);
    if (outcome.removed == 0 && trimmed.floor() == bounds.floor() &&
        trimmed.purged_through == bounds.purged_through)
        return outcome;
    delete_superseded_expiries(*db_, stream.row, request);
    if (trimmed.floor() > bounds.floor()) // A template has too many streams to inspect.
        if (const auto capture = find_owning_capture(*db_, request.stream))
            record_stream_problem(*db_, *capture, "rows-trimmed");
    bounds = trimmed;
    save_horizon(*db_, stream.row);
    plan_.streams.insert(stream.row.id);
    return outcome;
}

trim_outcome write_transaction::trim_and_request_sweep(const trim_request& request) {
    trim_outcome outcome = trim(request);
    const std::int64_t id = existing(request.stream).row.id;
    if (!request.dry_run && plan_.streams.contains(id)) request_sweep(*db_, id);
    return outcome;
}

stream_info write_transaction::delete_stream(const delete_request& request) {
    const stream_row& stream = flushed(request.stream).row;
    const offset_t head = stream.info.bounds.head;
    if (!request.expected_epoch.empty() && request.expected_epoch != stream.info.bounds.epoch)
        throw another_epoch(head);
    if (request.expected_head && *request.expected_head != head) throw another_head(head);
    if (request.guard_consumers && !consumers_below(stream, head).empty())
        throw consumers_behind(head);
    streams_.delete_stream(request.stream);
    plan_.streams.insert(stream.id);
    news_.add_deletion(request.stream, head);
    return stream.info;
}

} // namespace streamld::store::sqlite
