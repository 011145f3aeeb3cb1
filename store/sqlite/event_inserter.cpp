#include "store/sqlite/event_inserter.hpp"

#include "store/attributed.hpp"
#include "store/sqlite/bulk_insert.hpp"

namespace streamld::store::sqlite {

namespace {

constexpr std::size_t buffered_events_max = 4096;

constexpr int event_column_count = 8;
constexpr const char* event_columns =
    "id, created_at, millisecond, is_snapshot, content_type, key, attributes, payload";

std::optional<std::string_view> null_if(std::string_view text, std::string_view absent = {}) {
    return text == absent ? std::nullopt : std::optional(text);
}

void bind_event(statement& insert, int first, std::int64_t id, const event_view& event) {
    // The payload's storage class also records which form of the wrapper it had.
    const bool is_json = is_json_type(event.content_type);
    published_content content = as_published(event.content_type, event.payload);
    if (!content.attributes.empty()) {
        const wrapped_content again = wrap(content, is_json);
        if (again.content_type != event.content_type || again.payload != event.payload)
            content = {event.content_type, event.payload};
    }
    insert.bind_from(first, id, event.created_at, event.millisecond, event.is_snapshot);
    insert.bind_from(first + 4, null_if(content.content_type, default_content_type));
    insert.bind_from(first + 5, null_if(event.key), null_if(content.attributes));
    if (is_json)
        insert.bind_text(first + 7, content.payload);
    else
        insert.bind_blob(first + 7, content.payload);
}

} // namespace

void event_inserter::add(
    const stream_row& stream, const event_view& event, const publish_key& key
) {
    events_.push_back({stream.event_id(event.offset), event, key});
    if (events_.size() == buffered_events_max) flush();
}

void event_inserter::stage(stream_row& stream, const event_view& event, const publish_key& key) {
    constexpr const char* sql = "SELECT max(slot) FROM streamld_staged_event";
    const auto slot = 1 + (staged_.empty() ? db_.integer(sql).value_or(0) : staged_.back().slot);
    staged_.push_back({stream.event_id(event.offset), event, key, slot, stream.last_staged});
    stream.last_staged = slot;
    ++stream.staged_count;
}

void event_inserter::add_entry(stream_row& stream, journal_kind kind, offset_t after) {
    constexpr const char* sql = "SELECT max(position) FROM streamld_journal";
    const auto last = entries_.empty() ? db_.integer(sql).value_or(0) : entries_.back().position;
    const auto previous = std::exchange(stream.last_position, last + 1);
    const stream_info& info = stream.info;
    entries_.push_back(
        {last + 1, info.stream, after, info.bounds.head, static_cast<int>(kind), previous}
    );
}

void event_inserter::flush() {
    insert_events();
    insert_staged();
    insert_entries();
    clear();
}

void event_inserter::clear() noexcept {
    events_.clear();
    staged_.clear();
    entries_.clear();
}

void event_inserter::insert_events() {
    static const bulk_insert events(
        "streamld_event", event_columns + std::string(", is_validated")
    );
    events.run<event_row>(db_, events_, [](statement& insert, int first, const event_row& row) {
        bind_event(insert, first, row.id, row.event);
        insert.bind_from(first + event_column_count, row.event.is_checked);
    });
    static const bulk_insert keys(
        "streamld_idempotency", "stream, token, fingerprint, first, last, created_at"
    );
    std::erase_if(events_, [](const event_row& row) { return row.key.token.empty(); });
    keys.run<event_row>(db_, events_, [](statement& insert, int first, const event_row& row) {
        insert.bind_from(first, row.id >> offset_bits, row.key.token, blob{row.key.fingerprint});
        insert.bind_from(first + 3, row.key.first, row.event.offset, row.event.created_at);
    });
}

void event_inserter::insert_staged() {
    static const bulk_insert staged(
        "streamld_staged_event",
        event_columns + std::string(", slot, previous_slot, token, fingerprint, first")
    );
    staged.run<event_row>(db_, staged_, [](statement& insert, int first, const event_row& row) {
        bind_event(insert, first, row.id, row.event);
        first += event_column_count;
        insert.bind_from(first, row.slot, row.previous_slot, null_if(row.key.token));
        insert.bind_from(first + 3, blob{row.key.fingerprint}, row.key.first);
    });
}

void event_inserter::insert_entries() {
    static const bulk_insert entries(
        "streamld_journal", "position, stream, previous, head, kind, previous_position"
    );
    entries.run<entry_row>(db_, entries_, [](statement& insert, int first, const entry_row& row) {
        insert.bind_from(
            first, row.position, row.stream, row.after, row.through, row.kind, row.previous_position
        );
    });
}

} // namespace streamld::store::sqlite
