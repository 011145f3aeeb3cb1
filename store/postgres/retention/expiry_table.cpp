#include "store/postgres/retention/expiry_table.hpp"

#include "store/common/expiry_batch.hpp"
#include "store/postgres/append/append_group.hpp"
#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/stream_table.hpp"
#include "store/postgres/write_transaction.hpp"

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

} // namespace expiry_sql

/// Publishes the result of take_due_expiries.sql, and commits.
awaitable<expiry_outcome>
commit_expired(connection& db, const commit_hooks& hooks, const result& due, deadline_t deadline) {
    expiry_batch batch;
    batch.outcome.processed = static_cast<std::size_t>(due.rows());
    std::size_t bytes = 0;
    for (const auto& [stream, key, owner, applies] :
         due.all<std::string, std::string_view, std::string_view, bool>()) {
        bytes += owner.size();
        if (applies) batch.add(stream, key, owner);
    }
    batch.outcome.has_more = bytes >= expiry_batch_bytes;

    std::vector<const checked_append*> group;
    std::vector<std::string> closed;
    for (const auto& [place, publish] : batch.publishes) {
        group.push_back(&publish);
        if (publish.request.closes) closed.push_back(place.first);
    }
    std::vector<query> pipeline;
    if (!group.empty()) pipeline.push_back(append_query(group, std::chrono::milliseconds(0)));
    if (!closed.empty()) pipeline.push_back(mark_abandoned_query(closed));
    pipeline.emplace_back("COMMIT");
    const std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);

    const std::vector<append_answer> answers = answers_for(group, results.front());
    stored_publishes stored;
    for (std::size_t i = 0; i < group.size(); ++i)
        if (answers[i].verdict == append_verdict::stored) stored.add(*group[i], answers[i]);
    if (!stored.empty()) hooks.committed(stored.appends, std::move(stored.ended));
    co_return batch.outcome;
}

} // namespace

query lease_stream_query(const lease_request& request) {
    return query(
        expiry_sql::lease_stream, request.stream, request.owner, request.remaining.count()
    );
}

query renew_leases_query(const std::vector<lease_request>& requests) {
    column_arrays<std::string_view, std::string_view, std::int64_t, std::int64_t> leases;
    for (const lease_request& request : requests)
        leases.add_row(request.stream, request.key, request.owner, request.remaining.count());
    return query(query_file("retention/renew_leases"), leases);
}

query superseded_expiries_query(const column_arrays<offset_t, bool>& trims) {
    query deletion(query_file("retention/delete_superseded_expiries"), trims, trim_scan_events_max);
    return deletion.allow_prepare();
}

awaitable<expiry_outcome>
expire_due(connection& db, const commit_hooks& hooks, expiry_request request, deadline_t deadline) {
    std::optional<std::int64_t> since_outage;
    if (request.since_outage) since_outage = request.since_outage->count();
    query pick(query_file("retention/pick_due_stream"), since_outage);
    const result picked = co_await ask_with_index_plans(db, std::move(pick), deadline);
    const auto [stream, is_read_only] = picked.one<std::optional<std::string>, bool>();
    if (!stream || is_read_only) co_return expiry_outcome{.is_read_only = is_read_only};

    // A busy stream is nearly always locked, so skipping locked streams is not enough. Waiting
    // for only the first one cannot deadlock.
    std::vector<query> pipeline = await_stream_queries(*stream, std::chrono::milliseconds(200));
    pipeline.emplace(pipeline.begin(), begin_sql);
    pipeline.emplace_back(query_file("retention/lock_due_streams"), since_outage, request.limit);
    const std::vector<result> locked = co_await db.exchange(std::move(pipeline), deadline);
    query take(
        query_file("retention/take_due_expiries"),
        since_outage,
        locked.back().one<std::string>(),
        request.limit,
        expiry_batch_bytes
    );
    const result due = co_await ask(db, std::move(take), deadline);
    auto outcome = co_await commit_expired(db, hooks, due, deadline);
    outcome.has_more |= outcome.processed == request.limit;
    co_return outcome;
}

} // namespace streamld::store::postgres
