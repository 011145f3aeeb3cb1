#include "store/postgres/append/amendment.hpp"

#include "store/common/refusals.hpp"
#include "store/postgres/append/append_group.hpp"
#include "store/postgres/rule_tables.hpp"
#include "store/postgres/stream_table.hpp"
#include "store/postgres/write_transaction.hpp"

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

awaitable<void>
roll_back_and_throw(connection& db, std::exception_ptr refusal, deadline_t deadline) {
    co_await ask(db, query("ROLLBACK"), deadline);
    std::rethrow_exception(refusal);
}

/// Begins the transaction, and creates or locks the stream.
awaitable<void> claim_stream(connection& db, const amend_request& request, deadline_t deadline) {
    const bool is_new = request.expected_epoch.empty();
    const char* claim = is_new ? "SELECT is_new FROM streamld.create_stream($1)"
                               : "SELECT id IS NOT NULL FROM streamld.lock_stream($1)";
    std::vector<query> pipeline = begin_write(deadline);
    pipeline.emplace_back(claim, request.append.stream);
    pipeline.push_back(find_stream_query(request.append.stream));
    const std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);
    const bounds_row found = results.at(3).first<stream_row>().value_or(stream_row()).bounds;
    if (results.at(2).one<bool>() && (is_new || found.epoch == request.expected_epoch)) co_return;
    const auto refusal = std::make_exception_ptr(another_epoch(found.head));
    co_await roll_back_and_throw(db, refusal, deadline);
}

query set_attributes_query(const std::string& stream, const stream_attributes& attributes) {
    constexpr const char* sql = R"(
        INSERT INTO streamld.attribute (stream_id, name, value)
        SELECT i.id, u.name, u.value
        FROM streamld.stream_identity AS i
        CROSS JOIN unnest($2, $3) AS u (name, value)
        WHERE i.name = $1
        ON CONFLICT (stream_id, name) DO UPDATE
        SET value = excluded.value)";
    column_arrays<std::string_view, std::string_view> rows;
    for (const auto& [name, value] : attributes)
        rows.add_row(name, value);
    return query(sql, stream, rows);
}

} // namespace

awaitable<stream_info> amend_stream(
    connection& db, const commit_hooks& hooks, amend_request request, deadline_t deadline
) {
    co_await claim_stream(db, request, deadline);
    checked_append publish;
    publish.request = std::move(request.append);
    publish.request.idempotency_key.clear();
    const std::string& stream = publish.request.stream;
    const std::vector<const checked_append*> alone(1, &publish);
    query append = append_query(alone, std::chrono::milliseconds(0));
    const result appended = co_await ask(db, std::move(append), deadline);
    const append_answer answer = answers_of(appended).at(0);
    const auto refusal = refusal_of(answer);
    if (refusal) co_await roll_back_and_throw(db, refusal, deadline);

    std::vector<query> changes;
    if (!request.attributes.empty())
        changes.push_back(set_attributes_query(stream, request.attributes));
    if (request.rule) {
        request.rule->scope = {stream, false};
        changes.push_back(set_rule_query(*request.rule));
    }
    const result amended =
        co_await commit_with(db, std::move(changes), find_stream_query(stream), deadline);
    stored_publishes stored;
    stored.add(publish, answer);
    if (!stored.empty()) hooks.committed(stored.appends, std::move(stored.ended));
    co_return amended.one<stream_row>().to_info(stream);
}

} // namespace streamld::store::postgres
