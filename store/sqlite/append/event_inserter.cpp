#include "store/sqlite/append/event_inserter.hpp"

#include "store/common/attributed.hpp"
#include "store/sqlite/file/bulk_insert.hpp"

#include <sqlite3.h>

namespace streamld::store::sqlite {

namespace {

constexpr std::size_t buffered_events_max = 4096;

std::optional<std::string_view> null_if(std::string_view text, std::string_view absent = {}) {
    return text == absent ? std::nullopt : std::optional(text);
}

/// A plain event has the default in every optional column, so a shorter statement can insert it.
bool is_plain_event(const event_view& event) noexcept {
    return event.key.empty() && !event.is_snapshot && event.is_checked &&
           event.content_type == default_content_type;
}

/// Binds content_type, key, attributes and payload.
void bind_content(statement& insert, int first, const event_view& event) {
    // The payload's storage class also records which form of the wrapper it had.
    const bool is_json = is_json_type(event.content_type);
    published_content content = as_published(event.content_type, event.payload);
    if (!content.attributes.empty()) {
        const wrapped_content again = wrap(content, is_json);
        if (again.content_type != event.content_type || again.payload != event.payload)
            content = {event.content_type, event.payload};
    }
    insert.bind_from(first, null_if(content.content_type, default_content_type));
    insert.bind_from(first + 1, null_if(event.key), null_if(content.attributes));
    if (is_json)
        insert.bind_text(first + 3, content.payload);
    else
        insert.bind_blob(first + 3, content.payload);
}

/// SQLite appends without a search if it chooses the row ids. Other rows already link to the ids
/// that it is expected to choose.
void require_last_row_id(connection& db, std::int64_t expected) {
    if (sqlite3_last_insert_rowid(db.raw()) != expected) db.fail(SQLITE_CONSTRAINT_ROWID);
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
    if (staged_.empty()) last_slot_ = db_.integer(sql).value_or(0);
    staged_.push_back({stream.event_id(event.offset), event, key, stream.last_staged});
    stream.last_staged = ++last_slot_;
    ++stream.staged_count;
}

void event_inserter::add_entry(stream_row& stream, journal_kind kind, offset_t after) {
    constexpr const char* sql = "SELECT max(position) FROM streamld_journal";
    if (!last_position_) last_position_ = db_.integer(sql).value_or(0);
    const auto previous = std::exchange(stream.last_position, ++*last_position_);
    const stream_info& info = stream.info;
    entries_.push_back({info.stream, after, info.bounds.head, static_cast<int>(kind), previous});
}

void event_inserter::flush() {
    if (!events_.empty()) {
        insert_events();
        insert_keys();
    }
    if (!staged_.empty()) insert_staged();
    if (!entries_.empty()) insert_entries();
    events_.clear();
    staged_.clear();
    entries_.clear();
}

void event_inserter::clear() noexcept {
    events_.clear();
    staged_.clear();
    entries_.clear();
    last_position_.reset();
}

void event_inserter::insert_events() {
    constexpr const char* plain_target = "streamld_event (created_at, millisecond, id, payload)";
    static const bulk_insert simultaneous(plain_target, "(?1, ?2, ?, ?)");
    static const bulk_insert plain(plain_target, "(?, ?, ?, ?)");
    static const bulk_insert general(
        "streamld_event (id, created_at, millisecond, is_snapshot, is_validated, content_type, "
        "key, attributes, payload)",
        "(?, ?, ?, ?, ?, ?, ?, ?, ?)"
    );
    const event_view& front = events_.front().event;
    const auto is_plain = [](const event_row& row) { return is_plain_event(row.event); };
    const auto is_simultaneous = [&front](const event_row& row) {
        return row.event.created_at == front.created_at &&
               row.event.millisecond == front.millisecond;
    };
    if (!std::all_of(events_.begin(), events_.end(), is_plain)) {
        general.run(db_, events_, [](statement& insert, int first, const event_row& row) {
            insert.bind_from(first, row.id, row.event.created_at, row.event.millisecond);
            insert.bind_from(first + 3, row.event.is_snapshot, row.event.is_checked);
            bind_content(insert, first + 5, row.event);
        });
    } else if (std::all_of(events_.begin(), events_.end(), is_simultaneous)) {
        const auto bind = [](statement& insert, int first, const event_row& row) {
            insert.bind_from(first, row.id, row.event.payload);
        };
        simultaneous.run(db_, events_, bind, front.created_at, front.millisecond);
    } else {
        plain.run(db_, events_, [](statement& insert, int first, const event_row& row) {
            const event_view& event = row.event;
            insert.bind_from(first, event.created_at, event.millisecond, row.id, event.payload);
        });
    }
}

void event_inserter::insert_keys() {
    static const bulk_insert keys(
        "streamld_idempotency (stream, token, fingerprint, first, last, created_at)",
        "(?, ?, ?, ?, ?, ?)"
    );
    std::erase_if(events_, [](const event_row& row) { return row.key.token.empty(); });
    keys.run(db_, events_, [](statement& insert, int first, const event_row& row) {
        insert.bind_from(first, row.id >> offset_bits, row.key.token, blob{row.key.fingerprint});
        insert.bind_from(first + 3, row.key.first, row.event.offset, row.event.created_at);
    });
}

void event_inserter::insert_staged() {
    static const bulk_insert plain(
        "streamld_staged_event (created_at, millisecond, previous_slot, id, is_snapshot, payload)",
        "(?1, ?2, ?, ?, 0, ?)"
    );
    static const bulk_insert general(
        "streamld_staged_event (created_at, millisecond, previous_slot, id, is_snapshot, token, "
        "fingerprint, first, content_type, key, attributes, payload)",
        "(?1, ?2, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)"
    );
    const auto is_plain = [](const event_row& row) {
        return row.key.token.empty() && is_plain_event(row.event);
    };
    const auto bind_plain = [](statement& insert, int first, const event_row& row) {
        insert.bind_from(first, row.previous_slot, row.id, row.event.payload);
    };
    const auto bind_general = [](statement& insert, int first, const event_row& row) {
        const publish_key& key = row.key;
        insert.bind_from(first, row.previous_slot, row.id, row.event.is_snapshot);
        insert.bind_from(first + 3, null_if(key.token), blob{key.fingerprint}, key.first);
        bind_content(insert, first + 6, row.event);
    };
    const event_view& front = staged_.front().event;
    if (std::all_of(staged_.begin(), staged_.end(), is_plain))
        plain.run(db_, staged_, bind_plain, front.created_at, front.millisecond);
    else
        general.run(db_, staged_, bind_general, front.created_at, front.millisecond);
    require_last_row_id(db_, last_slot_);
}

void event_inserter::insert_entries() {
    constexpr const char* target =
        "streamld_journal (stream, previous, head, previous_position, kind)";
    static const bulk_insert plain(target, "(?, ?, ?, ?, 0)");
    static const bulk_insert general(target, "(?, ?, ?, ?, ?)");
    const auto is_plain = [](const entry_row& row) { return row.kind == 0; };
    const auto bind_plain = [](statement& insert, int first, const entry_row& row) {
        insert.bind_from(first, row.stream, row.after, row.through, row.previous_position);
    };
    const auto bind_general = [&](statement& insert, int first, const entry_row& row) {
        bind_plain(insert, first, row);
        insert.bind(first + 4, row.kind);
    };
    if (std::all_of(entries_.begin(), entries_.end(), is_plain))
        plain.run(db_, entries_, bind_plain);
    else
        general.run(db_, entries_, bind_general);
    require_last_row_id(db_, *last_position_);
}

} // namespace streamld::store::sqlite
