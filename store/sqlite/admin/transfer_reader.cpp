#include "store/sqlite/admin/transfer_reader.hpp"

#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/read/event_table.hpp"

namespace streamld::store::sqlite {

namespace {

constexpr const char* select_exported_streams = R"(
    SELECT name, TRUE, epoch, head, horizon, is_closed, iif(kept_after < horizon, kept_after, NULL), purged_through,
        has_trimmed_snapshot, close_reason IS NOT NULL, created_at, last_published_at,
        CASE WHEN kept_after < horizon THEN (
            SELECT count(*)
            FROM streamld_event AS e
            WHERE e.id > (s.id << 40) + kept_after AND e.id <= (s.id << 40) + horizon AND e.key IS NOT NULL
                AND (e.id > (s.id << 40) + purged_through
                    OR e.content_type IS NOT 'application/vnd.streamld.tombstone+json')
                AND NOT EXISTS (
                    SELECT 1
                    FROM streamld_event AS n
                    WHERE n.id >> 40 = e.id >> 40 AND n.key = e.key AND n.id > e.id AND n.id <= (s.id << 40) + horizon))
        END
    FROM streamld_stream AS s
    WHERE name >= ?1 AND name < ?2
    ORDER BY name)";

constexpr const char* add_staged_keys = R"(
    UNION ALL
    SELECT name, token, fingerprint, first, id - (stream << 40), created_at
    FROM streamld_staged
    WHERE name >= ?1 AND name < ?2 AND token IS NOT NULL)";

std::string select_safeguards(connection& db) {
    std::string keys = R"(
        SELECT key FROM streamld_meta WHERE key GLOB 'protected_stream:*' OR key GLOB 'filtered_capture:*')";
    if (db.has_table("streamld_capture_condition"))
        keys += " UNION ALL SELECT 'filtered_capture:' || stream FROM streamld_capture_condition";
    return "SELECT key FROM (" + keys + ") WHERE key >= ?1 AND key < ?2";
}

std::string select_exported(connection& db, export_table table) {
    switch (table) {
    case export_table::streams:
        return select_exported_streams;
    case export_table::journal:
        return R"(
            SELECT stream, kind, position, previous, head
            FROM streamld_journal AS j
            WHERE stream >= ?1 AND stream < ?2 AND kind <> 2
                AND position > coalesce((SELECT position FROM streamld_deleted WHERE name = j.stream), 0)
            ORDER BY stream, kind DESC, position)";
    case export_table::consumers:
        return R"(
            SELECT s.name, c.name, c.saved
            FROM streamld_stream AS s
            CROSS JOIN streamld_consumer AS c ON c.stream = s.id
            WHERE s.name >= ?1 AND s.name < ?2
            ORDER BY 1, 2)";
    case export_table::idempotency_keys:
        return R"(
            SELECT s.name, i.token, i.fingerprint, i.first, i.last, i.created_at
            FROM streamld_stream AS s
            CROSS JOIN streamld_idempotency AS i ON i.stream = s.id
            WHERE s.name >= ?1 AND s.name < ?2)" +
               std::string(
                   db.integer("SELECT 1 FROM streamld_staged_event") ? add_staged_keys : ""
               ) +
               " ORDER BY 1, 2";
    case export_table::attributes:
        return R"(
            SELECT s.name, a.name, a.value
            FROM streamld_stream AS s
            CROSS JOIN streamld_attribute AS a ON a.stream = s.id
            WHERE s.name >= ?1 AND s.name < ?2 AND a.name NOT IN ('streamld.mirrored', 'streamld.previous_epoch')
            ORDER BY 1, 2)";
    case export_table::expiries:
        return R"(
            SELECT s.name, x.key, x.sequence, x.expires_at, coalesce(substr(x.owner, nullif(instr(x.owner, ' '), 0) + 1), '')
            FROM streamld_stream AS s
            CROSS JOIN streamld_key_expiry AS x ON x.stream = s.id
            WHERE s.name >= ?1 AND s.name < ?2 AND NOT s.is_closed
            ORDER BY 1, 2)";
    case export_table::pattern_consumers:
        return "SELECT pattern, name, position FROM streamld_pattern_consumer WHERE pattern >= ?1 "
               "AND pattern < ?2 ORDER BY 1, 2";
    case export_table::deletions:
        return R"(
            SELECT name, head, position, EXISTS (SELECT 1 FROM streamld_stream WHERE name = d.name)
            FROM streamld_deleted AS d
            WHERE name >= ?1 AND name < ?2
            ORDER BY name)";
    case export_table::rules:
        return R"(
            SELECT name, is_prefix, count, age, bytes, expire_after, expire_at, guard_consumers, keep_latest,
                keep_from_snapshot, tombstone_age, close_after
            FROM streamld_rule
            WHERE name >= ?1 AND name < ?2
            ORDER BY is_prefix, name)";
    case export_table::safeguards:
        return select_safeguards(db);
    case export_table::schemas:
        break;
    }
    return R"(
        SELECT name, is_prefix, schema, is_enforced
        FROM streamld_schema_rule
        WHERE name >= ?1 AND name < ?2
        ORDER BY name, is_prefix)";
}

class statement_cursor final : public row_cursor {
public:
    statement_cursor(connection& db, const std::string& sql, const std::string& prefix)
        : first_name_(prefix), end_name_(prefix + '\xff'), statement_(db, sql) {
        statement_.bind_text(1, first_name_).bind_text(2, end_name_);
    }

    bool next() override { return statement_.step(); }

    [[nodiscard]] bool is_null(int column) const override { return statement_.is_null(column); }

    [[nodiscard]] std::int64_t integer(int column) const override {
        return statement_.integer(column);
    }

    [[nodiscard]] std::string_view bytes(int column) const override {
        return statement_.bytes(column);
    }

private:
    std::string first_name_;
    std::string end_name_;
    statement statement_;
};

/// Reads one stream after the other, page by page.
class paged_events final : public event_cursor {
public:
    /// Sets up the request for the next stream, or returns false.
    using next_request = std::function<bool(read_request&)>;

    paged_events(connection& db, next_request next) : db_(db), next_request_(std::move(next)) {
        if (!db.is_in_transaction()) snapshot_.emplace(db);
    }

    std::optional<named_event> next() override {
        while (next_event_ == page_.events.size()) {
            request_.after = page_.scanned;
            const bool is_done = page_.scanned >= std::min(request_.through, page_.bounds.head);
            if (is_done && !next_request_(request_)) return std::nullopt;
            const auto stream = find_stream(db_, request_.stream);
            page_ = stream ? read_events(db_, *stream, request_) : event_page();
            next_event_ = 0;
        }
        return named_event{request_.stream, copy_event(page_.events[next_event_++])};
    }

private:
    connection& db_;
    next_request next_request_;
    std::optional<held_snapshot> snapshot_;
    read_request request_;
    event_page page_;
    std::size_t next_event_ = 0;
};

} // namespace

std::unique_ptr<row_cursor>
scan_table(connection& db, export_table table, const std::string& prefix) {
    return std::make_unique<statement_cursor>(db, select_exported(db, table), prefix);
}

std::unique_ptr<event_cursor> events_with_prefix(connection& db, const std::string& prefix) {
    const auto names = std::make_shared<statement_cursor>(
        db, "SELECT name FROM streamld_stream WHERE name >= ?1 AND name < ?2 ORDER BY name", prefix
    );
    return std::make_unique<paged_events>(db, [names](read_request& request) {
        if (!names->next()) return false;
        request.stream = names->get<std::string_view>();
        request.after = 0;
        request.includes_kept = true;
        return true;
    });
}

std::unique_ptr<event_cursor> events_in_ranges(connection& db, std::vector<event_range> ranges) {
    auto next = [ranges = std::move(ranges),
                 index = std::size_t{0}](read_request& request) mutable {
        if (index == ranges.size()) return false;
        const event_range& range = ranges[index++];
        request.stream = range.stream;
        request.after = range.after;
        request.through = range.through;
        return true;
    };
    return std::make_unique<paged_events>(db, std::move(next));
}

} // namespace streamld::store::sqlite
