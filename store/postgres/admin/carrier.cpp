#include "store/postgres/admin/carrier.hpp"

#include "store/common/refusals.hpp"
#include "store/common/silent_observer.hpp"
#include "store/options.hpp"
#include "store/postgres/admin/carried_copies.hpp"
#include "store/postgres/admin/carried_lives.hpp"
#include "store/postgres/attributes.hpp"
#include "store/postgres/blocking_connection.hpp"
#include "store/postgres/deletion.hpp"
#include "store/postgres/event_columns.hpp"
#include "store/postgres/pages.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/rules.hpp"
#include "store/postgres/schema.hpp"

#include <algorithm>

namespace streamld::store::postgres {

namespace {

constexpr std::int64_t rows_a_list = 1000;
constexpr std::size_t events_a_page = 2000;

constexpr const char* carried_consumers = R"(
SELECT c.name, c.saved
FROM streamld.stream_identity AS i
JOIN streamld.consumer AS c ON c.stream_id = i.id
WHERE i.name = $1 AND c.name > $2
ORDER BY c.name
LIMIT $3)";

constexpr const char* carried_idempotency = R"(
SELECT t.token, t.fingerprint, t.first, t.last, t.created_at
FROM streamld.stream_identity AS i
JOIN streamld.idempotency AS t ON t.stream_id = i.id
WHERE i.name = $1 AND t.token > $2
ORDER BY t.token
LIMIT $3)";

// A stream that has had no event takes the epoch that its numbers come with.
constexpr const char* take_identity = R"(
UPDATE streamld.stream_identity AS i
SET epoch = $2, created_at = least(i.created_at, $3)
FROM streamld.stream AS s
WHERE s.name = $1 AND i.id = s.id AND s.last_event_at IS NULL AND s.head = s.horizon AND i.epoch <> $2)";

constexpr const char* lock_stream = "SELECT id, head FROM streamld.lock_stream($1)";

constexpr const char* carry_events = R"(
INSERT INTO streamld.event
    (stream_id, sequence, created_at, is_snapshot, is_validated, key, millisecond, content_type, payload, attributes)
SELECT $1, u.*
FROM unnest($2, $3, $4, $5, $6, $7, $8, $9, $10) AS u)";

constexpr const char* raise_stream = R"(
WITH queued AS (
    INSERT INTO streamld.journal_queue (stream_ids, afters, throughs, kind)
    SELECT ARRAY[id], ARRAY[head], ARRAY[$2], 0
    FROM streamld.stream
    WHERE id = $1 AND head < $2
)
UPDATE streamld.stream_head
SET head = greatest(head, $2), generation = greatest(head, $2) / 32, horizon = greatest(horizon, $3),
    floor = greatest(floor, $3), last_event_at = greatest(last_event_at, $4)
WHERE stream_id = $1)";

constexpr const char* close_stream =
    "SELECT streamld.end_stream($1), streamld.notify_gateways('*')";

// As streamld.notify_gateways(), which the role of a gateway may not call.
constexpr std::size_t named_hints_max = 64;
constexpr const char* notify_gateways = R"(
SELECT pg_notify('streamld', $1)
WHERE current_setting('streamld.notify', true) IS DISTINCT FROM 'off')";

constexpr const char* carry_consumers = R"(
INSERT INTO streamld.consumer AS c (stream_id, name, saved)
SELECT $1, u.name, u.saved
FROM unnest($2::text[], $3::bigint[]) AS u (name, saved)
ON CONFLICT (stream_id, name) DO UPDATE
SET saved = greatest(c.saved, excluded.saved))";

constexpr const char* carry_idempotency = R"(
INSERT INTO streamld.idempotency (stream_id, token, fingerprint, first, last, created_at)
SELECT $1, u.*
FROM unnest($2::text[], $3::bytea[], $4::bigint[], $5::bigint[], $6::bigint[]) AS u
ON CONFLICT (stream_id, token) DO NOTHING)";

query events_query(std::int64_t id, const std::vector<carried_event>& events) {
    array_builder offsets(type_oid::int8);
    array_builder times(type_oid::int8);
    array_builder snapshots(type_oid::boolean);
    array_builder checks(type_oid::boolean);
    content_columns contents;
    array_builder keys(type_oid::text);
    array_builder milliseconds(type_oid::int4);
    for (const carried_event& event : events) {
        offsets.add(event.offset);
        times.add(event.created_at);
        snapshots.add(event.is_snapshot);
        checks.add(event.is_checked);
        keys.add_unless(event.key, {});
        contents.add(event.content_type, event.payload);
        milliseconds.add(std::int32_t{event.millisecond});
    }
    query insert(carry_events);
    insert.integer(id).array(std::move(offsets)).array(std::move(times));
    insert.array(std::move(snapshots)).array(std::move(checks));
    insert.array(std::move(keys)).array(std::move(milliseconds));
    contents.move_to(insert);
    return insert;
}

/// A gateway must notice a server that hangs, and the server must free what the gateway has locked.
std::chrono::seconds silence_max_for(carrier_use use) {
    return std::chrono::seconds(use == carrier_use::beside_engine ? 15 : 0);
}

query consumers_query(std::int64_t id, const std::vector<consumer_offset>& consumers) {
    array_builder names(type_oid::text);
    array_builder offsets(type_oid::int8);
    for (const consumer_offset& consumer : consumers) {
        names.add(std::string_view(consumer.consumer));
        offsets.add(consumer.offset);
    }
    query insert(carry_consumers);
    insert.integer(id).array(std::move(names)).array(std::move(offsets));
    return insert;
}

query idempotency_query(std::int64_t id, const std::vector<idempotency_record>& records) {
    array_builder keys(type_oid::text);
    array_builder fingerprints(type_oid::bytes);
    array_builder firsts(type_oid::int8);
    array_builder lasts(type_oid::int8);
    array_builder times(type_oid::int8);
    for (const idempotency_record& record : records) {
        keys.add(std::string_view(record.key));
        fingerprints.add(std::string_view(record.fingerprint));
        firsts.add(record.first);
        lasts.add(record.last);
        times.add(record.created_at);
    }
    query insert(carry_idempotency);
    insert.integer(id).array(std::move(keys)).array(std::move(fingerprints));
    insert.array(std::move(firsts)).array(std::move(lasts)).array(std::move(times));
    return insert;
}

class postgres_carrier final : public carrier {
public:
    postgres_carrier(const std::string& url, carrier_use use) : db_(url, silence_max_for(use)) {
        if (use == carrier_use::reading) {
            db_.begin("ISOLATION LEVEL REPEATABLE READ READ ONLY");
        }
    }

    std::vector<stream_info> streams(const std::string& prefix, const std::string& after) override {
        return db_.wait_for(list_streams(
            db_.raw(), prefix, after, static_cast<std::size_t>(rows_a_list), db_.deadline()
        ));
    }

    std::optional<stream_info> find(const std::string& stream) override {
        return db_.wait_for(read_info(db_.raw(), stream, db_.deadline()));
    }

    event_page events(const std::string& stream, offset_t after, offset_t through) override {
        read_request request;
        request.stream = stream;
        request.after = after;
        request.through = through;
        request.events_max = events_a_page;
        return db_.wait_for(read_page(db_.raw(), std::move(request), db_.deadline()));
    }

    std::vector<consumer_offset>
    consumers(const std::string& stream, const std::string& after) override {
        query list(carried_consumers);
        list.text(stream).text(after).integer(rows_a_list);
        const result rows = db_.ask(std::move(list));
        std::vector<consumer_offset> found;
        for (int row = 0; row < rows.rows(); ++row) {
            consumer_offset& added = found.emplace_back();
            added.consumer = rows.text(row, 0);
            added.offset = rows.integer(row, 1);
        }
        return found;
    }

    std::vector<idempotency_record>
    idempotency_keys(const std::string& stream, const std::string& after) override {
        query list(carried_idempotency);
        list.text(stream).text(after).integer(rows_a_list);
        const result rows = db_.ask(std::move(list));
        std::vector<idempotency_record> found;
        for (int row = 0; row < rows.rows(); ++row) {
            idempotency_record& added = found.emplace_back();
            added.key = rows.text(row, 0);
            added.fingerprint = rows.text(row, 1);
            added.first = rows.integer(row, 2);
            added.last = rows.integer(row, 3);
            added.created_at = rows.integer(row, 4);
        }
        return found;
    }

    void write(std::span<const stream_piece> pieces) override {
        db_.begin("ISOLATION LEVEL READ COMMITTED");
        try {
            for (const stream_piece& piece : pieces)
                write(piece, pieces.size() > named_hints_max);
        } catch (...) {
            if (!db_.raw().is_broken() && db_.raw().is_in_transaction()) db_.ask(query("ROLLBACK"));
            throw;
        }
        db_.ask(query(queries::commit));
    }

    std::vector<deleted_stream> deleted_streams(const std::string& from) override {
        return list_deleted_streams(db_, from);
    }

    std::vector<retention_rule> rules(bool of_prefixes, const std::string& from) override {
        const retention_scope first{from, of_prefixes};
        return db_.wait_for(list_rules(db_.raw(), first, rows_a_list, db_.deadline()));
    }

    stream_attributes attributes(const std::string& stream, const std::string& from) override {
        return list_attributes(db_, stream, from);
    }

    offset_t deleted_head(const std::string& stream) override {
        const auto gone = db_.wait_for(bounds_of_missing(db_.raw(), stream, db_.deadline()));
        return gone.head == 0 || find(stream) ? 0 : gone.head;
    }

    void write_deleted(std::span<const deleted_stream> streams) override {
        write_each(streams, carry_deletion_query);
    }

    void write_rules(std::span<const retention_rule> rules) override {
        write_each(rules, set_rule_query);
    }

    std::vector<schema_rule> schemas() override {
        return db_.wait_for(read_schemas(db_.raw(), std::nullopt, db_.deadline()))->rules;
    }

    void write_schemas(std::span<const schema_rule> rules) override {
        write_each(rules, set_schema_query);
    }

    std::string note(const std::string& key) override { return read_note(db_, key); }

    void write_note(const std::string& key, const std::string& value) override {
        save_note(db_, key, value);
    }

private:
    template <class Item>
    void write_each(std::span<const Item> items, query (*query_of)(const Item&)) {
        if (items.empty()) return;
        std::vector<query> changes;
        for (const Item& item : items)
            changes.push_back(query_of(item));
        db_.begin("ISOLATION LEVEL READ COMMITTED");
        db_.ask(std::move(changes));
        db_.ask(query(queries::commit));
    }

    void write(const stream_piece& piece, bool is_among_many) {
        const stream_info& stream = piece.stream;
        if (piece.change) {
            change_epoch(db_, stream, *piece.change);
            query notify(notify_gateways);
            notify.text("*");
            db_.ask(std::move(notify));
            if (!stream.bounds.exists) return;
        }
        std::vector<query> begin;
        begin.emplace_back(queries::create_stream).text(stream.stream);
        begin.emplace_back(take_identity)
            .text(stream.stream)
            .text(stream.bounds.epoch)
            .integer(stream.created_at);
        begin.emplace_back(lock_stream).text(stream.stream);
        begin.emplace_back(queries::find_stream).text(stream.stream);
        const std::vector<result> answers = db_.ask(std::move(begin));
        if (answers[2].is_null(0, 0)) throw somebody_else_publishes(stream.stream); // Just deleted.
        const std::int64_t id = answers[2].integer(0, 0);
        const offset_t head = answers[2].integer(0, 1);
        const offset_t horizon = answers[0].integer(0, 3);
        stream_info there;
        fill_info(there, answers[3], 0, 0);
        if (there.last_event_at && there.bounds.epoch != stream.bounds.epoch)
            throw somebody_else_publishes(stream.stream);

        std::vector<query> changes;
        const bool is_growing = stream.bounds.head > piece.expected_head;
        if (is_growing && head != piece.expected_head) throw somebody_else_publishes(stream.stream);
        if (is_growing && there.bounds.is_closed) throw stream_closed(head);
        if (!piece.events.empty()) changes.push_back(events_query(id, piece.events));
        if (is_growing || stream.bounds.horizon > horizon) {
            query raise(raise_stream);
            raise.integer(id).integer(stream.bounds.head).integer(stream.bounds.horizon);
            if (stream.last_event_at) {
                raise.integer(*stream.last_event_at);
            } else {
                raise.null(type_oid::int8);
            }
            changes.push_back(std::move(raise));
            changes.emplace_back(notify_gateways)
                .text(
                    is_among_many ? "*" : std::to_string(stream.bounds.head) + ' ' + stream.stream
                );
        }
        if (stream.bounds.is_closed && !there.bounds.is_closed) {
            changes.emplace_back(close_stream).text(stream.stream);
        }
        if (!piece.consumers.empty()) changes.push_back(consumers_query(id, piece.consumers));
        if (!piece.idempotency_keys.empty())
            changes.push_back(idempotency_query(id, piece.idempotency_keys));
        if (!piece.attributes.empty()) {
            changes.push_back(set_attributes_query(stream.stream, piece.attributes));
        }
        if (!changes.empty()) db_.ask(std::move(changes));
    }

    blocking_connection db_;
};

} // namespace

std::unique_ptr<carrier> open_carrier(const std::string& url, carrier_use use) {
    if (use == carrier_use::writing) {
        silent_observer nobody;
        open_options options;
        options.may_migrate = false;
        prepare_database(dsn::parse(url), options, nobody);
    }
    return std::make_unique<postgres_carrier>(url, use);
}

} // namespace streamld::store::postgres
