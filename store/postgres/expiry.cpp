#include "store/postgres/expiry.hpp"

#include "store/common/expiry_batch.hpp"
#include "store/postgres/libpq/column_arrays.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/writes.hpp"

#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

namespace expiry_sql {

constexpr const char* lease_stream = R"(
INSERT INTO streamld.key_expiry (stream_id, key, sequence, expires_at, owner)
SELECT id, '', 0, date_part('epoch', clock_timestamp()) * 1000 + $3, nullif($2, 0)
FROM streamld.lock_or_create($1)
ON CONFLICT (stream_id, key) DO UPDATE
SET expires_at = excluded.expires_at, owner = excluded.owner)";

// A locked row is being replaced or deleted, and waiting for it could deadlock.
constexpr const char* renew_leases = R"(
UPDATE streamld.key_expiry AS x
SET expires_at = date_part('epoch', now()) * 1000 + u.remaining
FROM unnest($1, $2, $3, $4) AS u (stream, key, owner, remaining)
CROSS JOIN LATERAL (
    SELECT ctid
    FROM streamld.key_expiry
    WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name = u.stream)
        AND key = u.key AND (owner = u.owner::text OR key = '' AND expires_at < date_part('epoch', now()) * 1000 + u.remaining)
    FOR UPDATE SKIP LOCKED
) AS owned
WHERE x.ctid = owned.ctid)";

constexpr const char* lock_for_trim =
    "SELECT set_config('jit', 'off', true) FROM streamld.lock_stream($1)";

// The rows to delete for the trim `t`.
constexpr const char* superseded_rows = R"(
    SELECT CASE
        WHEN (SELECT max(key) FROM streamld.key_expiry WHERE stream_id = s.id AND key > '') IS NULL THEN NULL
        WHEN t.keep_latest OR least(t.through, s.head) - s.floor <= scan_events_max THEN ARRAY(
            SELECT (SELECT ctid FROM streamld.key_expiry WHERE stream_id = s.id AND key = e.key AND sequence < e.sequence)
            FROM (
                SELECT key, sequence
                FROM streamld.event
                WHERE NOT t.keep_latest AND stream_id = s.id AND sequence > s.floor AND sequence <= t.through
                UNION ALL
                SELECT key, sequence
                FROM streamld.event
                WHERE t.keep_latest AND stream_id = s.id AND sequence > s.horizon AND sequence <= t.through
                    AND content_type = 'application/vnd.streamld.tombstone+json'
            ) AS e)
        ELSE ARRAY(
            SELECT ctid
            FROM streamld.key_expiry
            WHERE stream_id = s.id AND sequence < t.through AND streamld.is_superseded(s.id, key, sequence, s.head))
    END
    FROM )" STREAMLD_STREAMS R"( AS s
    WHERE s.name = t.name)";

// The choice is random, so that a stream that stays locked does not block the others.
constexpr const char* pick_due_stream = R"(
SELECT name
FROM (
    SELECT (SELECT name FROM streamld.stream_identity WHERE id = stream_id)
    FROM streamld.key_expiry
    WHERE expires_at <= (date_part('epoch', now()) * 1000)::bigint AND NOT current_setting('transaction_read_only')::boolean
    ORDER BY expires_at
    LIMIT 1000
) AS due
ORDER BY random()
LIMIT 1)";

// Also returns the ids of deleted streams, so that their rows are removed. OFFSET 0 makes the
// sort precede the locking, so that the limit also limits the locks.
constexpr const char* lock_due_streams = R"(
SELECT ARRAY(
    SELECT stream_id
    FROM (
        SELECT stream_id
        FROM streamld.key_expiry
        WHERE expires_at <= (date_part('epoch', now()) * 1000)::bigint
        ORDER BY expires_at
        OFFSET 0
    ) AS x
    WHERE coalesce(
        (SELECT true FROM streamld.stream_head WHERE stream_id = x.stream_id
         ORDER BY generation DESC LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED),
        (SELECT id FROM streamld.stream_identity WHERE id = x.stream_id) IS NULL)
    LIMIT $1)::text)";

// The next two statements return a stream, a key, and whether the expiry applies. They must start
// after the streams are locked, so that they see all events. A write would promote a mirror's copy,
// which gets its tombstones and its end from upstream.
constexpr const char* take_due = R"(
WITH due AS (
    DELETE FROM streamld.key_expiry
    WHERE ctid = ANY (ARRAY(
        SELECT ctid
        FROM streamld.key_expiry
        WHERE expires_at <= (date_part('epoch', now()) * 1000)::bigint AND stream_id = ANY ($1::bigint[])
        ORDER BY expires_at
        LIMIT $2
        FOR UPDATE SKIP LOCKED))
    RETURNING *
)
SELECT s.name, due.key, NOT s.is_closed AND NOT streamld.is_superseded(s.id, due.key, due.sequence, s.head)
    AND NOT EXISTS (SELECT 1 FROM streamld.attribute WHERE stream_id = s.id AND name = 'streamld.mirrored')
FROM due
LEFT JOIN LATERAL (SELECT * FROM )" STREAMLD_STREAMS
                                 R"( AS t WHERE id = due.stream_id LIMIT 1) AS s ON true)";

constexpr const char* check_silent = R"(
SELECT s.name, '', NOT s.is_closed AND s.epoch = $2 AND s.head = $3
    AND NOT EXISTS (SELECT 1 FROM streamld.attribute WHERE stream_id = s.id AND name = 'streamld.mirrored')
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name = $1)";

} // namespace expiry_sql

/// Publishes the result of take_due or check_silent, and commits.
awaitable<expiry_outcome> commit_expired(
    connection& db, const group_commit::actions& tell, const result& due, deadline_t deadline
) {
    expiry_batch batch;
    batch.outcome.processed = static_cast<std::size_t>(due.rows());
    for (int row = 0; row < due.rows(); ++row)
        if (due.boolean(row, 2)) batch.add(due.text(row, 0), due.bytes(row, 1));

    std::vector<const checked_append*> group;
    column_arrays closed{type_oid::text};
    for (const auto& [stream, publish] : batch.publishes) {
        group.push_back(&publish);
        if (publish.request.closes) closed.add_row(stream);
    }
    std::vector<query> pipeline;
    if (!group.empty()) pipeline.push_back(append_query(group, std::chrono::milliseconds(0)));
    closed.append_query(pipeline, queries::mark_abandoned);
    pipeline.emplace_back(queries::commit);
    const std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);

    const std::vector<append_answer> answers = answers_for(group, results.front());
    stored_publishes stored;
    for (std::size_t i = 0; i < group.size(); ++i)
        if (answers[i].verdict == append_verdict::stored) stored.add(*group[i], answers[i]);
    if (!stored.empty()) tell.committed(stored.appends, std::move(stored.ended));
    co_return batch.outcome;
}

} // namespace

query lease_stream_query(const lease_request& request) {
    query upsert(expiry_sql::lease_stream);
    return upsert.text(request.stream).integer(request.owner).integer(request.remaining.count());
}

query renew_leases_query(const std::vector<lease_request>& requests) {
    column_arrays rows{type_oid::text, type_oid::text, type_oid::int8, type_oid::int8};
    for (const lease_request& request : requests)
        rows.add_row(
            request.stream, request.key, request.owner, std::int64_t{request.remaining.count()}
        );
    return rows.to_query(expiry_sql::renew_leases);
}

void delete_superseded_expiries(std::vector<query>& pipeline, const trim_request& trim) {
    pipeline.emplace_back(expiry_sql::lock_for_trim).text(trim.stream);
    constexpr const char* single = "(SELECT $1 AS name, $2 AS through, $3 AS keep_latest)";
    query& deletion = pipeline.emplace_back(delete_superseded_expiries_sql(single));
    deletion.text(trim.stream).integer(trim.through).boolean(trim.keep_latest);
}

std::string delete_superseded_expiries_sql(const std::string& trims) {
    return std::string("\nDELETE FROM streamld.key_expiry WHERE ctid = ANY (ARRAY(SELECT unnest(("
           ) +
           expiry_sql::superseded_rows + ")) FROM " + trims + " AS t, (VALUES (" +
           std::to_string(trim_scan_events_max) + ")) AS limits (scan_events_max)))";
}

awaitable<expiry_outcome>
expire_due(connection& db, group_commit::actions tell, std::size_t limit, deadline_t deadline) {
    query pick(expiry_sql::pick_due_stream);
    const result picked = co_await ask(db, std::move(pick), deadline);
    if (picked.rows() == 0) co_return expiry_outcome();

    // A busy stream is nearly always locked, so skipping locked streams is not enough. Waiting
    // for only the first one cannot deadlock.
    constexpr const char* wait_ms = "200";
    std::vector<query> pipeline;
    pipeline.emplace_back(queries::begin);
    pipeline.emplace_back(queries::set_awaited_stream).text(wait_ms).text(picked.bytes(0, 0));
    pipeline.emplace_back(queries::await_stream);
    pipeline.emplace_back(expiry_sql::lock_due_streams).integer(as_limit(limit));
    const std::vector<result> locked = co_await db.exchange(std::move(pipeline), deadline);
    query take(expiry_sql::take_due);
    take.text(locked.back().bytes(0, 0)).integer(as_limit(limit));
    const result due = co_await ask(db, std::move(take), deadline);
    co_return co_await commit_expired(db, tell, due, deadline);
}

awaitable<bool> abandon_stream(
    connection& db, group_commit::actions tell, stream_info expected, deadline_t deadline
) {
    std::vector<query> pipeline = begin_patiently(deadline);
    pipeline.emplace_back("SELECT FROM streamld.lock_stream($1)").text(expected.stream);
    query& check = pipeline.emplace_back(expiry_sql::check_silent);
    check.text(expected.stream).text(expected.bounds.epoch).integer(expected.bounds.head);
    const std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);
    const expiry_outcome outcome = co_await commit_expired(db, tell, results.back(), deadline);
    co_return outcome.closed_streams > 0;
}

} // namespace streamld::store::postgres
