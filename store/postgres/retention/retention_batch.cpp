#include "store/postgres/retention/retention_batch.hpp"

#include "store/postgres/libpq/column_arrays.hpp"
#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/retention/expiry_table.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/writes.hpp"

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

// The same for a store that lacks the current functions.
constexpr const char* trim_each = R"(
SELECT a.place - 1, t.removed, t.horizon
FROM (SELECT * FROM action WHERE through IS NOT NULL OFFSET 0) AS a
CROSS JOIN streamld.trim_stream(a.name, a.through, false, a.has_guard, NULL, a.keep_latest, a.tombstone_age) AS t
WHERE t.status = 0)";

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

column_arrays action_columns(const std::vector<retention_action>& actions) {
    constexpr auto number = type_oid::int8;
    constexpr auto flag = type_oid::boolean;
    column_arrays rows{type_oid::text, number, number, flag, flag, number, number, flag, flag};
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
/// index of BEGIN, which returns none.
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
    column_arrays streams{type_oid::text, type_oid::text};
    for (const retention_action& action : actions) {
        const stream_info& stream = action.expected;
        streams.add_row(stream.stream, stream.bounds.epoch);
        if (waits)
            statements.emplace_back("SELECT FROM streamld.lock_stream($1)").text(stream.stream);
    }
    const auto skipped = statements.size();
    statements.push_back(streams.to_query(query_file("retention/lock_streams")));
    return {std::move(statements), skipped};
}

void add_changes(
    batch_pipeline& pipeline,
    const std::vector<retention_action>& actions,
    bool has_current_functions
) {
    const auto columns = action_columns(actions);
    const auto add = [&](const std::string& sql) {
        pipeline.statements.push_back(columns.to_query(retention_sql::with_actions + sql));
        return pipeline.statements.size() - 1;
    };
    const auto has_any = [&](auto member) {
        return std::ranges::any_of(actions, [&](const retention_action& action) {
            return static_cast<bool>(action.*member);
        });
    };
    if (has_any(&retention_action::occupied_at)) {
        add(retention_sql::occupy);
        pipeline.statements.back().text(occupied_attribute);
    }
    if (has_any(&retention_action::closes)) {
        add(std::string(retention_sql::with_silent) + retention_sql::set_close_reason);
        pipeline.closed = add(std::string(retention_sql::with_silent) + retention_sql::close);
    }
    if (has_any(&retention_action::trim)) {
        column_arrays trims{type_oid::int8, type_oid::boolean};
        for (const retention_action& action : actions)
            trims.add_row(trimmed_through(action), action.trim && action.trim->keep_latest);
        pipeline.statements.push_back(superseded_expiries_query(trims));
        pipeline.trimmed =
            add(has_current_functions ? retention_sql::trim : retention_sql::trim_each);
    }
    if (has_any(&retention_action::deletes)) pipeline.deleted = add(retention_sql::remove);
}

applied_batch collect_results(
    const batch_pipeline& pipeline,
    const std::vector<result>& results,
    const std::vector<retention_action>& actions
) {
    applied_batch batch;
    batch.results.resize(actions.size());
    const auto for_each_row = [&](std::size_t statement, const auto& use) {
        const result& rows = results.at(statement);
        for (int row = 0; row < rows.rows(); ++row)
            use(static_cast<std::size_t>(rows.integer(row, 0)), rows, row);
    };
    for_each_row(pipeline.skipped, [&](std::size_t i, const result&, int) {
        batch.results[i].is_skipped = true;
    });
    for_each_row(pipeline.closed, [&](std::size_t i, const result&, int) {
        batch.results[i].is_closed = true;
        const stream_info& stream = actions[i].expected;
        batch.closed.push_back({stream.stream, stream.bounds.head, true});
    });
    for_each_row(pipeline.trimmed, [&](std::size_t i, const result& rows, int row) {
        batch.results[i].removed_events = rows.integer(row, 1);
        batch.results[i].horizon = rows.integer(row, 2);
    });
    for_each_row(pipeline.deleted, [&](std::size_t i, const result& rows, int row) {
        batch.results[i].removed_events = rows.integer(row, 1);
        batch.results[i].is_deleted = true;
        batch.deleted.push_back({rows.integer(row, 2), actions[i].expected});
    });
    return batch;
}

} // namespace

awaitable<applied_batch> apply_retention(
    connection& db,
    std::vector<retention_action> actions,
    lock_policy locks,
    bool has_current_functions,
    deadline_t deadline
) {
    batch_pipeline pipeline = begin_batch(actions, locks, deadline);
    add_changes(pipeline, actions, has_current_functions);
    pipeline.statements.emplace_back(queries::commit);
    for (query& statement : pipeline.statements)
        statement.allow_prepare();
    const auto results = co_await db.exchange(std::move(pipeline.statements), deadline);
    co_return collect_results(pipeline, results, actions);
}

query protect_stream_query(const std::string& stream) {
    query insert(retention_sql::protect);
    insert.text(protected_stream_prefix + stream);
    return insert;
}

awaitable<bool> claim_retention_lease(connection& db, leader_claim claim, deadline_t deadline) {
    std::vector<query> pipeline;
    pipeline.emplace_back(queries::begin);
    query& upsert = pipeline.emplace_back(query_file("retention/claim_lease"));
    upsert.text("retention_leader:" + claim.group)
        .text(claim.owner)
        .integer(claim.duration.count())
        .allow_prepare();
    pipeline.emplace_back(queries::commit);
    const auto results = co_await db.exchange(std::move(pipeline), deadline);
    co_return results.at(1).affected() > 0;
}

} // namespace streamld::store::postgres
