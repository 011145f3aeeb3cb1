#include "store/sqlite/retention/inspection.hpp"

#include "store/sqlite/capture/state.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/rule_tables.hpp"

#include <algorithm>
#include <charconv>

namespace streamld::store::sqlite {

namespace {

void find_old_events(
    connection& db,
    const stream_row& stream,
    const ruled_stream& wanted,
    std::int64_t cutoff,
    retention_state& state
) {
    constexpr const char* sql = R"(
        SELECT id
        FROM streamld_event
        WHERE id > ?1 AND id <= ?2 AND (created_at * 1000 + millisecond >= ?3 OR id - ?1 > ?4)
        ORDER BY id
        LIMIT 1)";
    const offset_t head = stream.info.bounds.head;
    const offset_t after = std::clamp(wanted.old_through, stream.info.bounds.horizon, head);
    const auto id =
        db.integer(sql, stream.event_id(after), stream.event_id(head), cutoff, wanted.age_scan_max);
    state.old_through = id ? offset_of(*id) - 1 : head;
    if (!id) {
        const event_page staged = staged_events(db, stream, after);
        const auto next = std::ranges::find_if(staged.events, [&](const event_view& event) {
            return event.created_at_ms() >= cutoff || event.offset - after > wanted.age_scan_max;
        });
        if (next == staged.events.end()) return;
        state.old_through = next->offset - 1;
    }
    state.next_event_at = time_of_event(db, stream, state.old_through + 1);
}

void find_oldest_tombstone(connection& db, const stream_row& stream, retention_state& state) {
    constexpr const char* sql = R"(
        SELECT id
        FROM streamld_event
        WHERE content_type = 'application/vnd.streamld.tombstone+json'
            AND id >> 40 = ?1 >> 40 AND id > ?1 AND id <= ?2
        ORDER BY id
        LIMIT 1)";
    const stream_bounds& bounds = stream.info.bounds;
    const auto after = std::max(bounds.floor(), bounds.purged_through);
    if (const auto id = db.integer(sql, stream.event_id(after), stream.event_id(bounds.head))) {
        state.tombstone = offset_of(*id);
    } else {
        const event_page staged = staged_events(db, stream, 0);
        const auto found =
            std::ranges::find(staged.events, tombstone_content_type, &event_view::content_type);
        if (found == staged.events.end()) return;
        state.tombstone = found->offset;
    }
    state.tombstone_at = time_of_event(db, stream, state.tombstone);
}

/// A capture always needs its single stream, but that of a tenant only while it has rows.
bool is_needed_by_capture(connection& db, const stream_row& stream) {
    constexpr const char* find_row = R"(
        SELECT 1
        FROM streamld_event AS e
        WHERE id > ?1 AND id <= ?2 AND key IS NOT NULL AND content_type IS NULL
            AND NOT EXISTS (SELECT 1 FROM streamld_event AS n WHERE n.id >> 40 = ?1 >> 40 AND n.key = e.key AND n.id > e.id)
        ORDER BY id DESC)";
    const stream_bounds& bounds = stream.info.bounds;
    const auto capture = find_owning_capture(db, stream.info.stream);
    return capture &&
           (capture == stream.info.stream ||
            db.integer(find_row, stream.event_id(bounds.floor()), stream.event_id(bounds.head)));
}

retention_state inspect_stream(connection& db, const ruled_stream& wanted, std::int64_t now) {
    constexpr const char* slowest_consumer =
        "SELECT name, min(saved) FROM streamld_consumer WHERE stream = ?1 GROUP BY stream";
    const auto stream = find_stream(db, wanted.name);
    if (!stream) return {.info = {.stream = wanted.name}};
    const retention_rule& rule = wanted.rule;
    retention_state state{stream->info, find_rule(db, wanted.name)};
    if (rule.age) find_old_events(db, *stream, wanted, now - *rule.age * 1000, state);
    state.is_protected = !find_meta(db, protected_stream_prefix + wanted.name).empty();
    state.is_captured = may_delete_rows(rule) && find_owning_capture(db, wanted.name);
    if (rule.keep_latest || state.is_captured) find_oldest_tombstone(db, *stream, state);
    if (auto slowest = db.first<consumer_offset>(slowest_consumer, stream->id)) {
        state.handled_through = slowest->offset;
        state.slowest_consumer = std::move(slowest->consumer);
    }
    if (rule.keep_from_snapshot)
        if (const auto snapshot = newest_snapshot(db, *stream, state.info.bounds.head, {}))
            state.before_snapshot = *snapshot - 1;
    if (rule.expire_after)
        if (const auto text = find_attribute(db, stream->id, occupied_attribute))
            std::from_chars(text->data(), text->data() + text->size(), state.occupied_at);
    state.is_needed_by_capture =
        may_have_expired(rule, state.info, now) && is_needed_by_capture(db, *stream);
    return state;
}

} // namespace

std::vector<retention_state>
inspect_streams(connection& db, const std::vector<ruled_stream>& streams, std::int64_t now) {
    std::vector<retention_state> states;
    states.reserve(streams.size());
    const bool has_pattern_consumers =
        db.integer("SELECT 1 FROM streamld_pattern_consumer").has_value();
    for (const ruled_stream& stream : streams)
        states.emplace_back(inspect_stream(db, stream, now)).has_pattern_consumers =
            has_pattern_consumers;
    return states;
}

size_lists read_size_lists(connection& db, const std::vector<size_request>& ranges) {
    size_lists lists;
    for (const size_request& range : ranges) {
        auto& sizes = lists.emplace_back();
        if (const auto stream = find_stream(db, range.stream))
            sizes = payload_sizes(db, *stream, range.after, range.through);
    }
    return lists;
}

lifetime_lists read_lifetime_lists(connection& db, const std::vector<lifetime_request>& ranges) {
    constexpr const char* sql = R"(
        SELECT id & 1099511627775, created_at * 1000 + millisecond,
            iif(key IS NULL OR content_type IS 'application/vnd.streamld.tombstone+json', 0, coalesce((
                SELECT n.id & 1099511627775
                FROM streamld_event AS n
                WHERE n.id >> 40 = ?1 >> 40 AND n.key = e.key AND n.id > e.id
                ORDER BY n.id
                LIMIT 1), ?4))
        FROM streamld_event AS e
        WHERE id > ?1 AND id <= ?2
        ORDER BY id
        LIMIT ?3)";
    lifetime_lists lists;
    for (const lifetime_request& range : ranges) {
        auto& events = lists.emplace_back();
        const auto stream = find_stream(db, range.stream);
        if (!stream) continue;
        const std::int64_t last = stream->event_id(stream->info.bounds.head);
        events =
            db.all<row_lifetime>(sql, stream->event_id(range.after), last, range.limit, offset_max);
    }
    return lists;
}

std::vector<std::string> list_protected_streams(connection& db) {
    constexpr const char* sql = R"(
        SELECT substr(key, length(?1) + 1) FROM streamld_meta WHERE key > ?1 AND key < ?1 || x'FF' ORDER BY key LIMIT 100)";
    return db.all<std::string>(sql, std::string_view(protected_stream_prefix));
}

} // namespace streamld::store::sqlite
