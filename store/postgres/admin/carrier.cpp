#include "store/postgres/admin/carrier.hpp"

#include "store/common/expiry_batch.hpp"
#include "store/common/refusals.hpp"
#include "store/options.hpp"
#include "store/postgres/admin/transfer_reader.hpp"
#include "store/postgres/append/event_columns.hpp"
#include "store/postgres/rule_tables.hpp"
#include "store/postgres/schema/schema.hpp"
#include "store/postgres/stream_table.hpp"

namespace streamld::store::postgres {

namespace {

namespace transfer_sql {

// The statistics of a table that an import is filling are always out of date.
constexpr const char* prefer_indexes = R"(
SELECT set_config(name, 'off', true)
FROM unnest(ARRAY['enable_seqscan', 'enable_bitmapscan', 'enable_hashjoin', 'enable_mergejoin', 'jit']) AS name)";

// Returns a found_stream for each name.
std::string find_streams(const std::string& locking) {
    return R"(
SELECT u.name, i.epoch, coalesce(h.head, d.head), coalesce(h.horizon, d.head), h.is_closed, coalesce(h.floor, d.head),
    h.purged_through, h.has_trimmed_snapshot, h.close_reason, i.created_at, h.last_event_at,
    i.id, h.head IS NOT NULL, d.head IS NOT NULL,
    i.xmin = pg_current_xact_id_if_assigned()::xid AND i.id > coalesce(d.stream_id, 0)
FROM unnest($1::text[]) AS u (name)
LEFT JOIN LATERAL (SELECT *, xmin FROM streamld.stream_identity WHERE name = u.name LIMIT 1) AS i ON true
LEFT JOIN LATERAL (SELECT * FROM streamld.deleted_stream WHERE name = u.name LIMIT 1) AS d ON true
LEFT JOIN LATERAL (
    SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1 )" +
           locking + ") AS h ON true";
}

// The lock is that of streamld.lock_or_create().
constexpr const char* insert_names = R"(
INSERT INTO streamld.stream_identity (name, epoch, created_at)
SELECT *
FROM unnest($1::text[], $2::text[], $3::bigint[]) AS u (name)
WHERE CASE WHEN (SELECT id FROM streamld.stream_identity WHERE name = u.name) IS NULL
    THEN pg_advisory_xact_lock_shared(1400130628, hashtext(u.name COLLATE "C") & 1023) IS NOT NULL END
ON CONFLICT (name) DO NOTHING)";

constexpr const char* update_epochs = R"(
UPDATE streamld.stream_identity AS i
SET epoch = u.epoch, created_at = u.created_at
FROM unnest($1::bigint[], $2::text[], $3::bigint[]) AS u (id, epoch, created_at)
WHERE i.id = u.id)";

constexpr const char* insert_heads = R"(
INSERT INTO streamld.stream_head (stream_id, head, last_event_at, is_closed, generation)
SELECT *, head / 32
FROM unnest($1::bigint[], $2::bigint[], $3::bigint[], $4::boolean[]) AS u (id, head))";

constexpr const char* update_heads = R"(
UPDATE streamld.stream_head AS h
SET head = u.head, generation = u.head / 32, last_event_at = u.last_event_at, is_closed = u.is_closed,
    horizon = u.horizon, floor = u.floor, purged_through = u.purged_through, has_trimmed_snapshot = u.has_trimmed_snapshot
FROM unnest($1::bigint[], $2::bigint[], $3::bigint[], $4::boolean[], $5::bigint[], $6::bigint[], $7::bigint[], $8::boolean[])
    AS u (id, head, last_event_at, is_closed, horizon, floor, purged_through, has_trimmed_snapshot)
CROSS JOIN LATERAL (SELECT ctid FROM streamld.stream_head WHERE stream_id = u.id ORDER BY generation DESC LIMIT 1) AS newest
WHERE h.ctid = newest.ctid)";

constexpr const char* delete_events = R"(
DELETE FROM streamld.event
USING unnest($1::bigint[], $2::bigint[], $3::bigint[]) AS u (id, after, through)
WHERE stream_id = u.id AND sequence > u.after AND sequence <= u.through)";

// unnest() is in the select list, because in FROM it would copy the payloads to a file.
constexpr const char* insert_events = R"(
INSERT INTO streamld.event
    (stream_id, sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, attributes, payload,
    has_json_wrapper)
SELECT id, sequence, ms / 1000, ms % 1000, is_snapshot, is_validated, nullif(content_type, 'application/json'),
    nullif(key, ''), attributes, payload, has_json_wrapper
FROM (
    SELECT unnest($1::bigint[]), unnest($2::bigint[]), unnest($3::bigint[]), unnest($4::boolean[]), unnest($5::boolean[]),
        unnest($6::text[]), unnest($7::text[]), unnest($8::bytea[]), unnest($9::text[]), unnest($10::boolean[])
) AS u (id, sequence, ms, is_snapshot, is_validated, key, content_type, payload, attributes, has_json_wrapper))";

constexpr const char* upsert_consumers = R"(
INSERT INTO streamld.consumer AS c (stream_id, name, saved)
SELECT * FROM unnest($1::bigint[], $2::text[], $3::bigint[])
ON CONFLICT (stream_id, name) DO UPDATE SET saved = excluded.saved WHERE c.saved < excluded.saved)";

constexpr const char* insert_idempotency_keys = R"(
INSERT INTO streamld.idempotency (stream_id, token, fingerprint, first, last, created_at)
SELECT * FROM unnest($1::bigint[], $2::text[], $3::bytea[], $4::bigint[], $5::bigint[], $6::bigint[])
ON CONFLICT (stream_id, token) DO NOTHING)";

constexpr const char* upsert_attributes = R"(
INSERT INTO streamld.attribute AS a (stream_id, name, value)
SELECT * FROM unnest($1::bigint[], $2::text[], $3::text[])
ON CONFLICT (stream_id, name) DO UPDATE SET value = excluded.value WHERE a.value <> excluded.value)";

constexpr const char* upsert_expiries = R"(
INSERT INTO streamld.key_expiry (stream_id, key, sequence, expires_at, owner)
SELECT * FROM unnest($1::bigint[], $2::text[], $3::bigint[], $4::bigint[], $5::text[])
ON CONFLICT (stream_id, key) DO UPDATE SET sequence = excluded.sequence, expires_at = excluded.expires_at, owner = excluded.owner)";

constexpr const char* upsert_pattern_consumers = R"(
INSERT INTO streamld.pattern_consumer (pattern, name, position)
SELECT * FROM unnest($1::text[], $2::text[], $3::text[])
ON CONFLICT (pattern, name) DO UPDATE SET position = excluded.position)";

constexpr const char* find_attribute = R"(
SELECT value
FROM streamld.attribute
WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name = $1) AND name = $2)";

constexpr const char* upsert_note = R"(
INSERT INTO streamld.meta (key, value)
VALUES ($1, $2)
ON CONFLICT (key) DO UPDATE SET value = excluded.value)";

// notify_gateways() turns the 65th hint of a transaction into `*`, and ignores the rest.
constexpr const char* notify =
    "SELECT streamld.notify_gateways(hint) FROM unnest(($1::text[])[1:65]) AS hint";

} // namespace transfer_sql

struct found_stream {
    std::string name;
    stream_row stream;
    std::int64_t id = 0;
    bool has_head = false;
    bool was_deleted = false;
    bool is_inserted = false; // This transaction has inserted the name.
};

/// Collects the rows of many pieces, so that each table needs only one statement.
class piece_rows {
public:
    /// Returns the new state of the stream, which must be locked.
    stream_info add(const stream_piece& piece, stream_info current, std::int64_t id, bool is_new) {
        const std::string old_epoch = current.bounds.epoch;
        if (const auto record = adopt_epoch(piece, current))
            attributes_.add_row(id, previous_epoch_attribute, *record);
        const auto changed = state_after(piece, current);
        stream_info next = changed.value_or(current);
        const stream_bounds& bounds = next.bounds;
        if (bounds.epoch != old_epoch) epochs_.add_row(id, bounds.epoch, next.created_at);
        if (is_new) new_heads_.add_row(id, bounds.head, next.last_event_at, bounds.is_closed);
        // A new stream gets its horizon by an update, whose trigger informs the sweeper.
        if (is_new ? bounds.horizon > 0 : changed.has_value())
            heads_.add_row(
                id,
                bounds.head,
                next.last_event_at,
                bounds.is_closed,
                bounds.horizon,
                bounds.floor(),
                bounds.purged_through,
                bounds.has_trimmed_snapshot
            );
        if (bounds.is_abandoned && !current.bounds.is_abandoned) abandoned_.push_back(next.stream);
        add_contents(piece, id);
        return next;
    }

    [[nodiscard]] std::vector<query> take_queries() {
        std::vector<query> queries;
        const auto add = [&](const char* sql, const auto& rows) {
            if (!rows.empty()) queries.emplace_back(sql, rows);
        };
        // The trigger renew_journal must see the new attributes and the old heads.
        add(transfer_sql::upsert_attributes, attributes_);
        add(transfer_sql::update_epochs, epochs_);
        add(transfer_sql::insert_heads, new_heads_);
        add(transfer_sql::update_heads, heads_);
        add(transfer_sql::delete_events, replaced_);
        contents_.move_to(queries.emplace_back(transfer_sql::insert_events, events_));
        add(transfer_sql::upsert_consumers, consumers_);
        add(transfer_sql::insert_idempotency_keys, keys_);
        add(transfer_sql::upsert_expiries, expiries_);
        if (!abandoned_.empty()) queries.push_back(mark_abandoned_query(abandoned_));
        return queries;
    }

private:
    using int8 = std::int64_t;
    using text = std::string_view;

    void add_contents(const stream_piece& piece, std::int64_t id) {
        if (piece.replaced_through > 0)
            replaced_.add_row(id, piece.replaced_after, piece.replaced_through);
        for (const transfer_event& event : piece.events) {
            events_.add_row(
                id,
                event.offset,
                event.created_at_ms(),
                event.is_snapshot,
                event.is_checked,
                event.key
            );
            contents_.add(event.content_type, event.payload);
        }
        for (const consumer_offset& consumer : piece.consumers)
            consumers_.add_row(id, consumer.consumer, consumer.offset);
        for (const idempotency_record& key : piece.idempotency_keys)
            keys_.add_row(id, key.key, bytea{key.fingerprint}, key.first, key.last, key.created_at);
        for (const auto& [name, value] : piece.attributes)
            attributes_.add_row(id, name, value);
        for (const auto& [key, offset, expires_at, payload] : piece.expiries) {
            const std::string owner = payload.empty() ? "" : owner_with_payload(0, payload);
            expiries_.add_row(id, key, offset, expires_at, null_if(owner, ""));
        }
    }

    column_arrays<int8, text, int8> epochs_;
    column_arrays<int8, int8, int8, bool> new_heads_;
    column_arrays<int8, int8, int8, bool, int8, int8, int8, bool> heads_;
    column_arrays<int8, int8, int8> replaced_;
    column_arrays<int8, int8, int8, bool, bool, text> events_;
    content_columns contents_;
    column_arrays<int8, text, int8> consumers_;
    column_arrays<int8, text, bytea, int8, int8, int8> keys_;
    column_arrays<int8, text, text> attributes_;
    column_arrays<int8, text, int8, int8, text> expiries_;
    std::vector<std::string> abandoned_;
};

class postgres_carrier final : public carrier {
public:
    // A gateway must notice a server that hangs, and the server must release a hung gateway's
    // locks.
    postgres_carrier(const std::string& url, carrier_use use)
        : db_(url, std::chrono::seconds(use == carrier_use::beside_engine ? 15 : 0)), use_(use) {
        if (use == carrier_use::reading) reader_.begin_snapshot(url);
    }

    std::unique_ptr<row_cursor> scan(export_table table, const std::string& prefix) override {
        return reader_.scan(table, prefix);
    }

    std::unique_ptr<event_cursor> scan_events(const std::string& prefix) override {
        return reader_.scan_events(prefix);
    }

    std::unique_ptr<event_cursor> events(std::vector<event_range> ranges) override {
        return reader_.events(ranges);
    }

    journal_page journal() override {
        if (use_ != carrier_use::reading && db_.has_open_transaction())
            db_.ask(
                {query("SELECT pg_advisory_xact_lock(1400130628, -3)"),
                 query("SELECT streamld.assign_positions(2147483647, true)")}
            );
        return reader_.journal();
    }

    std::vector<stream_state> find(std::span<const std::string> streams) override {
        std::vector<stream_state> found;
        if (streams.empty()) return found;
        const std::vector<std::string> names(streams.begin(), streams.end());
        const auto results = db_.ask(
            {query(transfer_sql::prefer_indexes), query(transfer_sql::find_streams(""), names)}
        );
        for (const found_stream& row : results.back().all<found_stream>())
            found.push_back({row.stream.to_info(row.name), !row.has_head && !row.was_deleted});
        return found;
    }

    std::optional<std::string>
    attribute(const std::string& stream, const std::string& name) override {
        return db_.ask(transfer_sql::find_attribute, stream, name).first<std::string>();
    }

    std::string note(const std::string& key) override {
        return db_.ask("SELECT value FROM streamld.meta WHERE key = $1", key)
            .first<std::string>()
            .value_or("");
    }

    void write_note(const std::string& key, const std::string& value) override {
        db_.ask(transfer_sql::upsert_note, key, value);
    }

    void begin() override {
        stream_ids_.clear();
        db_.begin("ISOLATION LEVEL READ COMMITTED");
    }

    std::vector<journal_entry> write(const transfer_batch& batch) override {
        std::vector<journal_entry> entries = write_deletions(batch.deletions);
        cursor locked(lock_streams(batch.pieces));
        piece_rows rows;
        for (const stream_piece& piece : batch.pieces) {
            if (!piece.stream.bounds.exists) continue;
            const auto row = locked.next_row<found_stream>();
            // Without a head row, the stream is either new or has just been deleted.
            if (!row || (!row->has_head && !row->is_inserted))
                throw somebody_else_publishes(piece.stream.stream);
            const stream_info current = row->stream.to_info(row->name);
            stream_ids_[current.stream] = row->id;
            add_entries(entries, current, rows.add(piece, current, row->id, !row->has_head));
        }
        std::vector<query> queries = rows.take_queries();
        for (const retention_rule& rule : batch.rules)
            queries.push_back(set_rule_query(rule));
        for (const schema_rule& rule : batch.schemas)
            queries.push_back(set_schema_query(rule));
        column_arrays<std::string_view, std::string_view, std::string_view> saved;
        for (const auto& [pattern, consumer, position] : batch.pattern_consumers)
            saved.add_row(pattern, consumer, position);
        if (!saved.empty()) queries.emplace_back(transfer_sql::upsert_pattern_consumers, saved);
        queries.push_back(notification(entries));
        db_.ask(std::move(queries));
        return entries;
    }

    void append_entries(std::span<const journal_entry> entries) override {
        if (entries.empty()) return;
        column_arrays<
            std::int64_t,
            std::int64_t,
            std::string_view,
            std::int64_t,
            offset_t,
            offset_t>
            rows;
        for (const journal_entry& entry : entries)
            rows.add_row(
                entry.position,
                static_cast<std::int64_t>(entry.kind),
                entry.stream,
                stream_ids_[entry.stream],
                entry.after,
                entry.through
            );
        db_.ask("SELECT streamld.import_entries($1, $2, $3, $4, $5, $6)", rows);
    }

    void commit() override { db_.ask("COMMIT"); }

    void roll_back() override {
        if (db_.has_open_transaction()) db_.ask("ROLLBACK");
    }

private:
    static query notification(const std::vector<journal_entry>& entries) {
        column_arrays<std::string_view> hints;
        for (const journal_entry& entry : entries)
            hints.add_row(
                entry.kind == journal_kind::events
                    ? std::to_string(entry.through) + ' ' + entry.stream
                    : "*"
            );
        return query(transfer_sql::notify, hints);
    }

    std::vector<journal_entry> write_deletions(const std::vector<deleted_stream>& deletions) {
        std::vector<journal_entry> entries;
        if (deletions.empty()) return entries;
        column_arrays<std::string_view, offset_t> rows;
        for (const auto& [stream, head, position] : deletions) {
            rows.add_row(stream, head);
            entries.push_back({0, journal_kind::deletion, stream, {}, head, head});
        }
        const result recorded = db_.ask("SELECT streamld.import_deletions($1, $2)", rows);
        if (recorded.one<std::int64_t>() != std::ssize(deletions))
            throw error(
                errc::precondition, "another program has just created or deleted one of the streams"
            );
        return entries;
    }

    /// Returns a row of find_streams() for each piece whose stream is to exist.
    result lock_streams(const std::vector<stream_piece>& pieces) {
        column_arrays<std::string_view, std::string_view, std::int64_t> streams;
        column_arrays<std::string_view> names;
        for (const stream_piece& piece : pieces) {
            const stream_info& stream = piece.stream;
            if (piece.change) db_.ask("SELECT streamld.notify_gateways('*')");
            if (piece.change && !piece.change->keeps_events) rewind(piece, piece.change->before);
            if (!stream.bounds.exists) continue;
            names.add_row(stream.stream);
            // Otherwise the stream has events, so it must exist already.
            if (piece.expected_head <= stream.bounds.horizon)
                streams.add_row(stream.stream, stream.bounds.epoch, stream.created_at);
        }
        auto results = db_.ask({
            query("SELECT streamld.require_schema()"),
            query(transfer_sql::prefer_indexes),
            query(transfer_sql::insert_names, streams),
            query(transfer_sql::find_streams("FOR NO KEY UPDATE"), names),
        });
        return std::move(results.back());
    }

    void rewind(const stream_piece& piece, const stream_bounds& before) {
        const stream_info& stream = piece.stream;
        const offset_t head = stream.bounds.exists ? piece.expected_head : stream.bounds.head;
        constexpr const char* sql = "SELECT streamld.rewind_copy($1, $2, $3, $4)";
        if (!db_.ask(sql, stream.stream, before.epoch, before.head, head).one<bool>())
            throw somebody_else_publishes(stream.stream);
    }

    blocking_connection db_;
    carrier_use use_;
    transfer_reader reader_{db_};
    std::map<std::string, std::int64_t> stream_ids_; // Of the streams that this transaction locks.
};

} // namespace

std::unique_ptr<carrier> open_carrier(const std::string& url, carrier_use use) {
    if (use == carrier_use::writing) {
        open_options options;
        options.may_migrate = false;
        prepare_database(dsn::parse(url), options, null_observer);
    }
    return std::make_unique<postgres_carrier>(url, use);
}

} // namespace streamld::store::postgres
