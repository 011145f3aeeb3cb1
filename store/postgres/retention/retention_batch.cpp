#include "store/postgres/retention/retention_batch.hpp"

#include "store/common/refusals.hpp"
#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/retention/expiry_table.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/stream_table.hpp"
#include "store/postgres/write_transaction.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

// The limit for locks that cannot be skipped, such as that of a deleted stream's rule.
constexpr std::chrono::milliseconds batch_lock_timeout{100};

namespace retention_sql {

// Precedes each of the following statements. It selects the actions whose streams are locked.
constexpr const char* with_actions = R"(
WITH action AS MATERIALIZED (
    SELECT *
    FROM unnest(current_setting('streamld.locked_ids')::bigint[], $1, $2, $3, $4, $5, $6, $7, $8, $9) WITH ORDINALITY
        AS u (id, name, head, through, has_guard, keep_latest, tombstone_age, occupied_at, closes, deletes, place)
    WHERE id IS NOT NULL
))";

constexpr const char* trim = R"(
SELECT place - 1, removed, horizon
FROM streamld.trim_streams(current_setting('streamld.locked_ids')::bigint[], $3, $4, $5, $6))";

constexpr const char* remove = R"(
SELECT a.place - 1, r.head - r.horizon, r.id
FROM (SELECT * FROM action WHERE deletes OFFSET 0) AS a
CROSS JOIN streamld.remove_stream(a.name, a.head, NULL, a.has_guard, false) AS r
WHERE r.status = 0)";

constexpr const char* occupy = R"(
INSERT INTO streamld.attribute (stream_id, name, value)
SELECT id, $10, occupied_at::text
FROM action
WHERE occupied_at IS NOT NULL
ON CONFLICT (stream_id, name) DO UPDATE
SET value = excluded.value)";

// Precedes the next two statements. A mirror's copy gets its end from upstream.
constexpr const char* with_silent = R"(, silent AS MATERIALIZED (
    SELECT a.place, a.name, h.head_row
    FROM action AS a
    CROSS JOIN LATERAL (
        SELECT ctid AS head_row, * FROM streamld.stream_head WHERE stream_id = a.id ORDER BY generation DESC LIMIT 1
    ) AS h
    WHERE a.closes AND h.head = a.head AND NOT h.is_closed
        AND (SELECT true FROM streamld.attribute WHERE stream_id = a.id AND name = 'streamld.mirrored') IS NULL
))";

constexpr const char* set_close_reason = R"(
UPDATE streamld.stream_head
SET close_reason = 'abandoned'
WHERE ctid = ANY (ARRAY(SELECT head_row FROM silent)))";

constexpr const char* close = " SELECT place - 1, streamld.end_stream(name) FROM silent";

constexpr const char* protect = R"(
INSERT INTO streamld.meta (key, value)
SELECT $1, '1'
FROM streamld.require_schema()
ON CONFLICT (key) DO NOTHING)";

} // namespace retention_sql

std::optional<offset_t> trimmed_through(const retention_action& action) {
    return action.trim ? std::optional(action.trim->through) : std::nullopt;
}

/// The arguments of retention_sql::with_actions.
auto action_columns(const std::vector<retention_action>& actions) {
    column_arrays<
        std::string_view,
        offset_t,
        offset_t,
        bool,
        bool,
        std::int64_t,
        std::int64_t,
        bool,
        bool>
        rows;
    for (const retention_action& action : actions) {
        const auto& trim = action.trim;
        rows.add_row(
            action.expected.stream,
            action.expected.bounds.head,
            trimmed_through(action),
            trim ? trim->guard_consumers : action.guards_deletion,
            trim && trim->keep_latest,
            trim ? trim->tombstone_age : default_tombstone_age,
            action.occupied_at,
            action.closes,
            action.deletes
        );
    }
    return rows;
}

/// A transaction, and the indexes of the statements that return rows. An omitted statement has the
/// index of BEGIN, which is 0.
struct batch_pipeline {
    std::vector<query> statements;
    std::size_t skipped = 0;
    std::size_t closed = 0;
    std::size_t trimmed = 0;
    std::size_t deleted = 0;
};

batch_pipeline
begin_batch(const std::vector<retention_action>& actions, lock_policy locks, deadline_t deadline) {
    const bool waits = locks == lock_policy::wait;
    auto statements =
        begin_write(waits ? deadline : std::chrono::steady_clock::now() + batch_lock_timeout);
    statements.push_back(index_plans_query());
    column_arrays<std::string_view, std::string_view> streams;
    for (const retention_action& action : actions) {
        const stream_info& stream = action.expected;
        streams.add_row(stream.stream, stream.bounds.epoch);
        if (waits) statements.emplace_back("SELECT FROM streamld.lock_stream($1)", stream.stream);
    }
    const auto skipped = statements.size();
    statements.emplace_back(query_file("retention/lock_streams"), streams);
    return {std::move(statements), skipped};
}

void add_changes(batch_pipeline& pipeline, const std::vector<retention_action>& actions) {
    const auto columns = action_columns(actions);
    const auto add = [&](const std::string& sql) {
        pipeline.statements.emplace_back(retention_sql::with_actions + sql, columns);
        return pipeline.statements.size() - 1;
    };
    const auto has_any = [&](auto member) {
        return std::ranges::any_of(actions, [&](const retention_action& action) {
            return static_cast<bool>(action.*member);
        });
    };
    if (has_any(&retention_action::occupied_at)) {
        add(retention_sql::occupy);
        pipeline.statements.back().bind(occupied_attribute);
    }
    if (has_any(&retention_action::closes)) {
        add(std::string(retention_sql::with_silent) + retention_sql::set_close_reason);
        pipeline.closed = add(std::string(retention_sql::with_silent) + retention_sql::close);
    }
    if (has_any(&retention_action::trim)) {
        column_arrays<offset_t, bool> trims;
        for (const retention_action& action : actions)
            trims.add_row(trimmed_through(action), action.trim && action.trim->keep_latest);
        pipeline.statements.push_back(superseded_expiries_query(trims));
        pipeline.trimmed = add(retention_sql::trim);
    }
    if (has_any(&retention_action::deletes)) pipeline.deleted = add(retention_sql::remove);
}

/// Converts the results of a committed batch, and reports its changes.
std::vector<retention_result> report_batch(
    const commit_hooks& hooks,
    const batch_pipeline& pipeline,
    std::vector<result> rows,
    const std::vector<retention_action>& actions
) {
    rows.front() = result(); // Unlike the result of BEGIN, this fits every row type.
    std::vector<retention_result> results(actions.size());
    for (const std::size_t i : rows.at(pipeline.skipped).all<std::size_t>())
        results.at(i).is_skipped = true;
    ended_streams closed;
    for (const std::size_t i : rows.at(pipeline.closed).all<std::size_t>()) {
        results.at(i).is_closed = true;
        closed.push_back({actions[i].expected.stream, actions[i].expected.bounds.head, true});
    }
    if (!closed.empty()) hooks.committed({}, std::move(closed));
    using removal_row = std::tuple<std::size_t, std::int64_t, std::int64_t>;
    for (const auto& [i, removed, horizon] : rows.at(pipeline.trimmed).all<removal_row>()) {
        results.at(i).removed_events = removed;
        results[i].horizon = horizon;
        if (removed > 0) hooks.trimmed(removed);
    }
    for (const auto& [i, removed, id] : rows.at(pipeline.deleted).all<removal_row>()) {
        results.at(i).removed_events = removed;
        results[i].is_deleted = true;
        hooks.deleted({id, actions[i].expected});
    }
    return results;
}

} // namespace

awaitable<trim_outcome>
trim_stream(connection& db, const commit_hooks& hooks, trim_request request, deadline_t deadline) {
    enum class outcome { trimmed, unknown_stream, consumers_behind, precondition };
    constexpr const char* select_consumers_behind = R"(
        SELECT c.name, c.saved
        FROM streamld.stream AS s
        JOIN streamld.consumer AS c ON c.stream_id = s.id
        WHERE s.name = $1 AND c.saved < greatest(s.horizon, least($2, s.head))
        ORDER BY c.name)";
    std::vector<query> pipeline = begin_write(deadline);
    if (!request.dry_run) {
        column_arrays<offset_t, bool> single;
        single.add_row(request.through, request.keep_latest);
        pipeline.push_back(index_plans_query());
        pipeline.emplace_back(
            "SELECT set_config('streamld.locked_ids', ARRAY[id]::text, true) FROM "
            "streamld.lock_stream($1)",
            request.stream
        );
        pipeline.push_back(superseded_expiries_query(single));
    }
    const std::size_t trim_index = pipeline.size();
    pipeline.emplace_back(
        select_stream_from_call(
            ", s.status, s.removed", "streamld.trim_stream($1, $2, $3, $4, $5, $6, $7)"
        ),
        request.stream,
        request.through,
        request.dry_run,
        request.guard_consumers,
        request.expected_head,
        request.keep_latest,
        request.tombstone_age
    );
    pipeline.emplace_back(select_consumers_behind, request.stream, request.through);
    pipeline.emplace_back("COMMIT");
    const std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);
    const auto [row, status, removed] =
        results.at(trim_index).one<stream_row, outcome, std::int64_t>();
    if (status == outcome::unknown_stream) throw unknown_stream();
    if (status == outcome::precondition) throw another_head(row.bounds.head);
    if (status == outcome::consumers_behind) throw consumers_behind(row.bounds.head);
    if (!request.dry_run && removed > 0) hooks.trimmed(removed);
    trim_outcome trimmed{
        removed, row.to_info(request.stream), results.at(trim_index + 1).all<consumer_offset>()};
    co_return trimmed;
}

awaitable<std::vector<retention_result>> apply_retention(
    connection& db,
    const commit_hooks& hooks,
    std::vector<retention_action> actions,
    lock_policy locks,
    deadline_t deadline
) {
    batch_pipeline pipeline = begin_batch(actions, locks, deadline);
    add_changes(pipeline, actions);
    pipeline.statements.emplace_back("COMMIT");
    for (query& statement : pipeline.statements)
        statement.allow_prepare();
    auto rows = co_await db.exchange(std::move(pipeline.statements), deadline);
    co_return report_batch(hooks, pipeline, std::move(rows), actions);
}

query protect_stream_query(const std::string& stream) {
    return query(retention_sql::protect, protected_stream_prefix + stream);
}

awaitable<bool> claim_retention_lease(
    connection& db, const commit_hooks& hooks, leader_claim claim, deadline_t deadline
) {
    query upsert(
        query_file("retention/claim_lease"),
        "retention_leader:" + claim.group,
        claim.owner,
        claim.duration.count(),
        claim.report
    );
    upsert.allow_prepare();
    const result claimed =
        co_await commit_with(db, pipeline_of(begin_sql), std::move(upsert), deadline);
    // The leader must learn of all commits soon, even with a long poll interval.
    if (claimed.affected() > 0) hooks.request_poll();
    co_return claimed.affected() > 0;
}

} // namespace streamld::store::postgres
