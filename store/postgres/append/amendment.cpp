#include "store/postgres/append/amendment.hpp"

#include "store/common/json_text.hpp"
#include "store/common/refusals.hpp"
#include "store/postgres/deletion.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/rule_tables.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/writes.hpp"

#include <exception>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr const char* set_attributes_statement = R"(
INSERT INTO streamld.attribute (stream_id, name, value)
SELECT i.id, u.name, u.value
FROM streamld.stream_identity AS i
CROSS JOIN unnest($2, $3) AS u (name, value)
WHERE i.name = $1
ON CONFLICT (stream_id, name) DO UPDATE
SET value = excluded.value)";

// Each is true where the stream is ours afterwards.
constexpr const char* claim_new = "SELECT is_new FROM streamld.create_stream($1)";
constexpr const char* claim_known = "SELECT id IS NOT NULL FROM streamld.lock_stream($1)";

awaitable<void> take_back(connection& db, std::exception_ptr refusal, deadline_t deadline) {
    query back("ROLLBACK");
    co_await ask(db, std::move(back), deadline);
    std::rethrow_exception(refusal);
}

/// Begins the transaction, and makes or holds the stream.
awaitable<void> claim_stream(connection& db, const amend_request& request, deadline_t deadline) {
    const bool is_new = request.expected_epoch.empty();
    std::vector<query> pipeline = begin_write(deadline);
    pipeline.emplace_back(is_new ? claim_new : claim_known).text(request.append.stream);
    pipeline.emplace_back(queries::find_stream).text(request.append.stream);
    const std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);
    stream_info there;
    if (results.at(3).rows() > 0) fill_info(there, results.at(3), 0, 0);
    const bool is_ours = results.at(2).boolean(0, 0);
    if (is_ours && (is_new || there.bounds.epoch == request.expected_epoch)) co_return;
    const auto refusal = std::make_exception_ptr(another_epoch(there.bounds.head));
    co_await take_back(db, refusal, deadline);
}

/// What follows the publish; the last but one answers with the stream.
std::vector<query> end_of_amending(const std::string& stream, amend_request request) {
    std::vector<query> pipeline;
    if (!request.attributes.empty())
        pipeline.push_back(set_attributes_query(stream, request.attributes));
    if (request.rule) {
        request.rule->scope = {stream, false};
        pipeline.push_back(set_rule_query(*request.rule));
    }
    pipeline.emplace_back(queries::find_stream).text(stream);
    pipeline.emplace_back(queries::commit);
    return pipeline;
}

} // namespace

query set_attributes_query(const std::string& stream, const stream_attributes& attributes) {
    array_builder names(type_oid::text);
    array_builder values(type_oid::text);
    for (const auto& [name, value] : attributes) {
        names.add(name);
        values.add(value);
    }
    query insert(set_attributes_statement);
    insert.text(stream).array(std::move(names)).array(std::move(values));
    return insert;
}

awaitable<described_stream> describe_stream(
    connection& db, std::string stream, std::vector<std::string> names, deadline_t deadline
) {
    described_stream found;
    found.info.stream = stream;
    array_builder wanted(type_oid::text);
    for (const std::string& name : names)
        if (is_utf8(name) && name.find('\0') == std::string::npos) wanted.add(name);
    query what(query_file("describe_stream"));
    what.text(stream).array(std::move(wanted));
    const result rows = co_await ask(db, std::move(what), deadline);
    if (rows.is_null(0, 0)) {
        found.info.bounds = co_await bounds_of_missing(db, stream, deadline);
    } else {
        fill_info(found.info, rows, 0, 0);
    }
    for (int row = 0; row < rows.rows(); ++row)
        if (!rows.is_null(row, info_columns))
            found.attributes.emplace(
                rows.text(row, info_columns), rows.text(row, info_columns + 1)
            );
    if (!rows.is_null(0, info_columns + 2)) found.rule = rule_in(rows, 0, info_columns + 2);
    co_return found;
}

awaitable<stream_info> amend_stream(
    connection& db, group_commit::actions tell, amend_request request, deadline_t deadline
) {
    co_await claim_stream(db, request, deadline);
    checked_append publish;
    publish.request = std::move(request.append);
    publish.request.idempotency_key.clear();
    const std::vector<const checked_append*> alone(1, &publish);
    query append = append_query(alone, std::chrono::milliseconds(0));
    const result appended = co_await ask(db, std::move(append), deadline);
    const append_answer answer = answers_of(appended).at(0);
    const auto refusal = refusal_of(answer);
    if (refusal) co_await take_back(db, refusal, deadline);

    stream_info info;
    info.stream = publish.request.stream;
    auto pipeline = end_of_amending(info.stream, std::move(request));
    const std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);
    fill_info(info, results.at(results.size() - 2), 0, 0);
    stored_publishes stored;
    stored.add(publish, answer);
    if (!stored.empty()) tell.committed(stored.appends, std::move(stored.ended));
    co_return info;
}

} // namespace streamld::store::postgres
