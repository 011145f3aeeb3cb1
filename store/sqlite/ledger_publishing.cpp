#include "store/common/fingerprint.hpp"
#include "store/common/refusals.hpp"
#include "store/sqlite/ledger_statements.hpp"

namespace streamld::store::sqlite {

append_outcome ledger::append(const checked_append& publish) {
    const append_request& request = publish.request;
    row* found = find(request.stream);
    if (const auto earlier = replayed(found, publish)) return *earlier;
    if (request.expected_head) require_head(found, *request.expected_head);
    const offset_t head = found == nullptr ? lives_.deletion_of(request.stream).head : found->head;
    const auto count = static_cast<offset_t>(request.events.size());
    if (count > 0 && found != nullptr && found->is_closed) throw stream_closed(head);
    if (count > stream_offset_max - head) throw no_numbers_left();

    row& stream = found == nullptr ? obtain(request.stream) : *found;
    const bool ends = request.closes && !stream.is_closed;
    if (found != nullptr && (count > 0 || ends)) promote(stream);
    if (count > 0) grow(stream, request);
    if (ends) end(stream);

    append_outcome outcome;
    outcome.first = head + 1;
    outcome.last = stream.head;
    outcome.created_at = now_;
    save_idempotency(stream, publish, outcome);
    return outcome;
}

void ledger::require_head(const row* stream, offset_t expected) {
    const offset_t head = stream == nullptr ? 0 : stream->head;
    const bool is_fresh = stream == nullptr || !stream->last_event_at;
    if (expected != head && !(expected == 0 && is_fresh)) throw another_head(head);
}

stream_info ledger::amend(const checked_append& publish, const amend_request& request) {
    const std::string& name = publish.request.stream;
    const row* found = find(name);
    if (found == nullptr && !request.expected_epoch.empty()) throw another_epoch(0);
    if (found != nullptr && found->epoch != request.expected_epoch)
        throw another_epoch(found->head);
    append(publish);
    const row& stream = known(name);
    lives_.set_attributes(stream.id, request.attributes);
    if (request.rule) lives_.set_rule({name, false}, *request.rule);
    return info_of(stream);
}

void ledger::promote(row& stream) {
    if (!std::exchange(stream.may_be_copy, false)) return;
    if (auto epoch = sql_->past.copies.promote(stream.id, stream.epoch))
        stream.epoch = std::move(*epoch);
}

void ledger::grow(row& stream, const append_request& request) {
    sql_->insert_events.add(request, packed_id(stream.id, stream.head));
    store_observer::committed_append report;
    report.stream = stream.name;
    report.epoch = stream.epoch;
    report.content_type = request.content_type;
    report.events = request.events;
    report.first = stream.head + 1;
    report.created_at = now_;
    report.millisecond = millisecond_;
    news_.add(report);

    mark(stream);
    stream.has_new_head = true;
    stream.head += static_cast<offset_t>(request.events.size());
    stream.last_event_at = now_;
}

void ledger::end(row& stream) {
    mark(stream);
    stream.has_new_end = true;
    stream.is_closed = true;
    news_.add_end(stream.name, stream.head);
}

std::optional<append_outcome> ledger::replayed(const row* stream, const checked_append& publish) {
    if (stream == nullptr || publish.request.idempotency_key.empty()) return std::nullopt;
    auto& query = sql_->find_idempotency;
    query.bind(1, stream->id).bind_text(2, publish.request.idempotency_key);
    const row_scope scope(query);
    if (!query.step()) return std::nullopt;
    append_outcome outcome;
    outcome.first = query.integer(1);
    outcome.last = query.integer(2);
    outcome.created_at = query.integer(3);
    outcome.replayed = true;
    const std::string_view fingerprint = query.bytes(0);
    const bool is_same = fingerprint.empty() ? is_stored(*stream, outcome.first, publish)
                                             : fingerprint == publish.fingerprint;
    if (!is_same) throw idempotency_conflict();
    return outcome;
}

// Plain SQL cannot make a fingerprint, so what it published is compared. A trimmed event is taken
// for the same.
bool ledger::is_stored(const row& stream, offset_t offset, const checked_append& publish) {
    statement query(*db_, queries::find_event);
    query.bind(1, packed_id(stream.id, offset));
    if (!query.step()) return true;
    append_request stored;
    if (!query.is_null(0)) stored.content_type = query.bytes(0);
    new_event& event = stored.events.emplace_back(std::string(query.bytes(2)));
    if (!query.is_null(1)) event.key = query.bytes(1);
    event.is_snapshot = query.integer(3) != 0;
    return fingerprint_of(stored) == publish.fingerprint;
}

void ledger::save_idempotency(
    const row& stream, const checked_append& publish, const append_outcome& outcome
) {
    // Without events it only ends the stream, which gives the same answer whenever it is repeated.
    if (publish.request.idempotency_key.empty() || publish.request.events.empty()) return;
    auto& save = sql_->save_idempotency;
    save.bind(1, stream.id)
        .bind_text(2, publish.request.idempotency_key)
        .bind_blob(3, publish.fingerprint);
    save.bind(4, outcome.first).bind(5, outcome.last).bind(6, now_).run();
}

} // namespace streamld::store::sqlite
