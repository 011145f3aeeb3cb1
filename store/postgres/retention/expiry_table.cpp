#include "store/postgres/retention/expiry_table.hpp"

#include "store/common/expiry_batch.hpp"
#include "store/postgres/libpq/column_arrays.hpp"
#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/sql_files.hpp"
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

constexpr const char* lock_for_trim = R"(
SELECT set_config('streamld.locked_ids', ARRAY[id]::text, true)
FROM streamld.lock_stream($1))";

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

} // namespace expiry_sql

/// Publishes the result of take_due_expiries.sql, and commits.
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
    return rows.to_query(query_file("retention/renew_leases"));
}

void delete_superseded_expiries(std::vector<query>& pipeline, const trim_request& trim) {
    pipeline.push_back(index_plans_query());
    pipeline.emplace_back(expiry_sql::lock_for_trim).text(trim.stream);
    column_arrays single{type_oid::int8, type_oid::boolean};
    single.add_row(trim.through, trim.keep_latest);
    pipeline.push_back(superseded_expiries_query(single));
}

query superseded_expiries_query(const column_arrays& trims) {
    query deletion = trims.to_query(query_file("retention/delete_superseded_expiries"));
    return deletion.integer(trim_scan_events_max).allow_prepare();
}

awaitable<expiry_outcome>
expire_due(connection& db, group_commit::actions tell, std::size_t limit, deadline_t deadline) {
    query pick(expiry_sql::pick_due_stream);
    const result picked = co_await ask_with_index_plans(db, std::move(pick), deadline);
    if (picked.rows() == 0) co_return expiry_outcome();

    // A busy stream is nearly always locked, so skipping locked streams is not enough. Waiting
    // for only the first one cannot deadlock.
    constexpr const char* wait_ms = "200";
    std::vector<query> pipeline;
    pipeline.emplace_back(queries::begin);
    pipeline.emplace_back(queries::set_awaited_stream).text(wait_ms).text(picked.bytes(0, 0));
    pipeline.emplace_back(queries::await_stream);
    pipeline.emplace_back(query_file("retention/lock_due_streams")).integer(as_limit(limit));
    const std::vector<result> locked = co_await db.exchange(std::move(pipeline), deadline);
    query take(query_file("retention/take_due_expiries"));
    take.text(locked.back().bytes(0, 0)).integer(as_limit(limit));
    const result due = co_await ask(db, std::move(take), deadline);
    co_return co_await commit_expired(db, tell, due, deadline);
}

} // namespace streamld::store::postgres
