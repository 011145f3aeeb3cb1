#include "store/sqlite/append/publish.hpp"

#include "store/common/copy_marks.hpp"
#include "store/common/expiry_batch.hpp"
#include "store/common/fingerprint.hpp"
#include "store/common/refusals.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/rule_tables.hpp"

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

std::optional<append_outcome>
find_original(write_transaction& tx, cached_stream& stream, const checked_append& publish) {
    constexpr const char* sql = R"(
        SELECT first, last, created_at, TRUE, fingerprint
        FROM streamld_idempotency
        WHERE stream = ?1 AND token = ?2)";
    if (!tx.streams().prepare_key_lookup(stream, publish.request.idempotency_key))
        return std::nullopt;
    const auto row = tx.database().query(sql, stream.row.id, publish.request.idempotency_key);
    if (!row->step()) return std::nullopt;
    const auto [original, fingerprint] = row->get<append_outcome, std::string_view>();
    const bool is_same = fingerprint.empty()
                             ? matches_stored(tx.database(), stream.row, original.first, publish)
                             : fingerprint == publish.fingerprint;
    if (!is_same) throw idempotency_conflict();
    return original;
}

void promote(write_transaction& tx, cached_stream& stream) {
    if (!std::exchange(stream.may_be_copy, false)) return;
    if (!find_attribute(tx.database(), stream.row.id, mirrored_attribute)) return;
    tx.database().run("INSERT INTO streamld_promote VALUES (?1)", stream.row.id);
    stream.row = find_stream(tx.database(), stream.row.info.stream).value();
}

/// Must precede the publish.
void schedule_expiry(
    write_transaction& tx, const cached_stream& stream, const append_request& request
) {
    expiry_row row{stream.row.id, {}, stream.head(), tx.now_ms() + request.ttl.count()};
    for (const new_event& event : request.events) {
        row.key = event.key.value();
        ++row.offset;
        row.owner = event.on_expiry ? owner_with_payload(tx.now_ms(), *event.on_expiry)
                                    : std::to_string(request.lease_owner);
        save_expiry(tx.database(), row);
    }
}

} // namespace

append_outcome append_events(write_transaction& tx, const checked_append& publish) {
    const append_request& request = publish.request;
    tx.bypass_cache_for_user_triggers();
    cached_stream* found = tx.streams().find(request.stream);
    if (found != nullptr && !request.idempotency_key.empty())
        if (const auto original = find_original(tx, *found, publish)) return *original;
    if (request.expected_head) require_head(found, *request.expected_head);
    const offset_t head = found == nullptr
                              ? find_deletion(tx.database(), request.stream).info.bounds.head
                              : found->head();
    const offset_t count = std::ssize(request.events);
    if (count > 0 && found != nullptr && found->is_closed()) throw stream_closed(head);
    if (count > stream_offset_max - head) throw no_numbers_left();

    cached_stream& stream = found == nullptr ? tx.streams().create(request.stream) : *found;
    const bool closes = request.closes && !stream.is_closed();
    if (count > 0 || closes) {
        promote(tx, stream);
        if (request.ttl.count() > 0) schedule_expiry(tx, stream, request);
        tx.streams().add(stream, publish);
    }
    if (count > 0)
        tx.news().add({
            .stream = stream.row.info.stream,
            .epoch = stream.row.info.bounds.epoch,
            .content_type = request.content_type,
            .events = request.events,
            .first = head + 1,
            .created_at = tx.now(),
            .millisecond = static_cast<std::int16_t>(tx.now_ms() % 1000),
        });
    if (closes) tx.news().add_end(request.stream, head + count);
    tx.bypass_cache_for_user_triggers();
    return {.first = head + 1, .last = head + count, .created_at = tx.now()};
}

created_stream ensure_stream(write_transaction& tx, const std::string& stream) {
    const bool is_new = tx.streams().find(stream) == nullptr;
    return {(is_new ? tx.streams().create(stream) : tx.flushed(stream)).row.info, is_new};
}

stream_info
amend_stream(write_transaction& tx, const checked_append& publish, const amend_request& request) {
    const std::string& name = publish.request.stream;
    const cached_stream* found = tx.streams().find(name);
    if (found == nullptr && !request.expected_epoch.empty()) throw another_epoch(0);
    if (found != nullptr && found->row.info.bounds.epoch != request.expected_epoch)
        throw another_epoch(found->head());
    append_events(tx, publish);
    const cached_stream& stream = tx.existing(name);
    save_attributes(tx.database(), stream.row.id, request.attributes);
    if (auto rule = request.rule) {
        rule->scope = {name, false};
        save_rule(tx.database(), *rule);
    }
    // A flush here would split the group, and keep its events from being staged.
    stream_info info = stream.row.info;
    info.bounds.head = stream.head();
    info.bounds.is_closed = stream.is_closed();
    if (stream.pending_events > 0) info.last_event_at = tx.now();
    return info;
}

void save_expiry(connection& db, const expiry_row& row) {
    constexpr const char* sql = R"(
        INSERT OR REPLACE INTO streamld_key_expiry (stream, key, sequence, expires_at, owner)
        VALUES (?1, ?2, ?3, ?4, nullif(?5, '0')))";
    db.run(sql, row.stream_id, row.key, row.offset, row.expires_at, row.owner);
}

} // namespace streamld::store::sqlite
