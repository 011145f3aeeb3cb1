#include "store/sqlite/read/event_table.hpp"

#include "store/sqlite/read/page_builder.hpp"
#include "store/sqlite/staging.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <limits>

namespace streamld::store::sqlite {

namespace {

std::string select_events(const char* clauses) {
    return std::string(R"(
        SELECT id, created_at, millisecond, is_snapshot, is_validated, content_type, key,
            attributes, payload
        FROM streamld_event )") +
           clauses;
}

/// Fills one page. It reads up to page.scanned, and lowers that if the page fills up earlier.
class page_reader {
public:
    page_reader(
        connection& db, const stream_row& stream, const read_request& request, event_page& page
    )
        : db_(db), stream_(stream), request_(request), page_(page), build_(page) {}

    void read_range(offset_t after) {
        static const std::string all = select_events("WHERE id > ?1 AND id <= ?2 ORDER BY id");
        static const std::string of_key = select_events(
            "WHERE id >> 40 = ?1 >> 40 AND key = ?3 AND id > ?1 AND id <= ?2 ORDER BY id"
        );
        const auto first = stream_.event_id(after);
        const auto last = stream_.event_id(page_.scanned);
        const auto row = request_.key.empty()
                             ? db_.query(all.c_str(), first, last)
                             : db_.query(of_key.c_str(), first, last, request_.key);
        while (row->step() && !stop_if_full())
            add_if_visible(*row);
    }

    void read_offsets(offset_t after) {
        static const std::string one = select_events("WHERE id = ?1");
        for (const offset_t offset : request_.offsets) {
            if (offset <= after) continue;
            if (offset > page_.scanned || stop_if_full()) return;
            const auto row = db_.query(one.c_str(), stream_.event_id(offset));
            if (row->step()) add_if_visible(*row);
        }
    }

    void read_staged(offset_t after) {
        const event_page staged = staged_events(db_, stream_, after, page_.scanned);
        const auto& offsets = request_.offsets;
        for (const event_view& event : staged.events) {
            const bool matches =
                offsets.empty() ? request_.key.empty() || event.key == request_.key
                                : std::binary_search(offsets.begin(), offsets.end(), event.offset);
            if (!matches) continue;
            if (stop_if_full()) return;
            build_.add(event);
        }
    }

private:
    bool stop_if_full() {
        const bool is_full = !page_.events.empty() && (page_.events.size() >= request_.events_max ||
                                                       build_.size() >= request_.bytes_max);
        if (is_full) page_.scanned = page_.events.back().offset;
        return is_full;
    }

    void add_if_visible(const statement& row) {
        if (!request_.includes_kept || is_visible(row)) build_.add(row);
    }

    // Below the horizon, the table can still have rows that the sweeper will delete.
    bool is_visible(const statement& row) {
        const std::int64_t id = row.integer(0);
        const stream_bounds& bounds = page_.bounds;
        if (offset_of(id) > bounds.horizon) return true;
        const bool is_purged =
            offset_of(id) <= bounds.purged_through && row.bytes(5) == tombstone_content_type;
        return !is_purged && !row.is_null(6) &&
               !newest_of_key(db_, row.bytes(6), id, stream_.event_id(bounds.horizon));
    }

    connection& db_;
    const stream_row& stream_;
    const read_request& request_;
    event_page& page_;
    page_builder build_;
};

} // namespace

std::int64_t time_of_event(connection& db, const stream_row& stream, offset_t offset) {
    if (offset > stream.merged_head())
        return staged_events(db, stream, offset - 1, offset).events.front().created_at_ms();
    constexpr const char* sql =
        "SELECT created_at * 1000 + millisecond FROM streamld_event WHERE id = ?1";
    return db.integer(sql, stream.event_id(offset))
        .value_or(std::numeric_limits<std::int64_t>::min());
}

event_page read_events(connection& db, const stream_row& stream, const read_request& request) {
    event_page page;
    page.bounds = stream.info.bounds;
    page.scanned = std::max(request.after, std::min(request.through, page.bounds.head));
    const offset_t after =
        std::max(request.after, request.includes_kept ? page.bounds.floor() : page.bounds.horizon);
    if (after >= page.scanned) return page;
    if (request.events_max == 0) {
        page.scanned = request.after;
        return page;
    }
    const auto candidates = request.offsets.empty() ? static_cast<std::size_t>(page.scanned - after)
                                                    : request.offsets.size();
    page.events.reserve(std::min(request.events_max, candidates));
    page_reader reader(db, stream, request, page);
    if (!request.offsets.empty())
        reader.read_offsets(after);
    else if (after < stream.merged_head())
        reader.read_range(after);
    reader.read_staged(after);
    return page;
}

row_scope query_sizes(connection& db, std::int64_t after, std::int64_t through) {
    // octet_length() does not read the payload, but the system's SQLite may lack it. The numbers
    // are the lengths of the punctuation in the two wrappers of store/common/attributed.hpp.
    static const std::string size = sqlite3_libversion_number() >= 3'043'000
                                        ? "octet_length(payload)"
                                        : "length(CAST(payload AS BLOB))";
    static const std::string sql = "SELECT id, " + size + R"( + iif(attributes IS NULL, 0,
            length(CAST(coalesce(content_type, 'application/json') || attributes AS BLOB))
                + iif(typeof(payload) = 'text', 28, 21))
        FROM streamld_event
        WHERE id > ?1 AND id <= ?2
        ORDER BY id)";
    return db.query(sql.c_str(), after, through);
}

std::vector<std::uint32_t>
payload_sizes(connection& db, const stream_row& stream, offset_t after, offset_t through) {
    std::vector<std::uint32_t> sizes;
    after = std::max(after, stream.info.bounds.horizon);
    through = std::min(through, stream.info.bounds.head);
    if (after >= through) return sizes;
    const auto row = query_sizes(db, stream.event_id(after), stream.event_id(through));
    while (row->step())
        sizes.push_back(std::get<1>(row->get<std::int64_t, std::uint32_t>()));
    const event_page staged = staged_events(db, stream, after, through);
    for (const event_view& event : staged.events)
        sizes.push_back(static_cast<std::uint32_t>(event.payload.size()));
    return sizes;
}

// The Postgres engine bisects in the same way, so both agree even if the times are out of order.
offset_t first_since(connection& db, const stream_row& stream, std::int64_t moment) {
    offset_t older = stream.info.bounds.horizon;
    offset_t first = stream.info.bounds.head + 1;
    while (first - older > 1) {
        const offset_t middle = (older + first) / 2;
        (time_of_event(db, stream, middle) < moment ? older : first) = middle;
    }
    return first;
}

std::optional<std::int64_t> newest_of_key(
    connection& db,
    std::string_view key,
    std::int64_t after,
    std::int64_t through,
    std::int64_t skipped
) {
    constexpr const char* sql = R"(
        SELECT id
        FROM streamld_event
        WHERE id >> 40 = ?1 >> 40 AND key = ?3 AND id > ?1 AND id <= ?2
        ORDER BY id DESC
        LIMIT 1 OFFSET ?4)";
    return db.integer(sql, after, through, key, skipped);
}

offset_t
before_last(connection& db, const stream_row& stream, offset_t count, const std::string& key) {
    const stream_bounds& bounds = stream.info.bounds;
    if (count == 0 || key.empty()) return std::max(bounds.horizon, bounds.head - count);
    const event_page staged = staged_events(db, stream, 0);
    for (auto event = staged.events.rbegin(); event != staged.events.rend(); ++event)
        if (event->key == key && --count == 0) return event->offset - 1;
    const auto id = newest_of_key(
        db, key, stream.event_id(bounds.horizon), stream.event_id(bounds.head), count - 1
    );
    return id ? offset_of(*id) - 1 : bounds.horizon;
}

std::optional<offset_t> newest_snapshot(
    connection& db, const stream_row& stream, offset_t through, const std::string& key
) {
    const event_page staged = staged_events(db, stream, 0, through);
    for (auto event = staged.events.rbegin(); event != staged.events.rend(); ++event)
        if (event->is_snapshot && (key.empty() || event->key == key)) return event->offset;
    constexpr const char* any =
        "SELECT max(id) FROM streamld_event WHERE is_snapshot = 1 AND id > ?1 AND id <= ?2";
    constexpr const char* of_key = R"(
        SELECT max(id)
        FROM streamld_event
        WHERE is_snapshot = 1 AND id >> 40 = ?1 >> 40 AND key = ?3 AND id > ?1 AND id <= ?2)";
    const auto first = stream.event_id(stream.info.bounds.horizon);
    const auto last = stream.event_id(through);
    const auto id =
        key.empty() ? db.integer(any, first, last) : db.integer(of_key, first, last, key);
    return id ? std::optional(offset_of(*id)) : std::nullopt;
}

event_page
staged_events(connection& db, const stream_row& stream, offset_t after, offset_t through) {
    event_page page;
    if (through <= stream.merged_head()) return page;
    page_builder build(page);
    walk_staged(db, stream, after, [&](const statement& row) {
        if (offset_of(row.integer(0)) <= through) build.add(row);
    });
    std::reverse(page.events.begin(), page.events.end());
    return page;
}

} // namespace streamld::store::sqlite
