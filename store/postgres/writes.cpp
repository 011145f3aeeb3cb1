#include "store/postgres/writes.hpp"

#include "store/common/refusals.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/retention/expiry_table.hpp"

#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

query trim_query(const trim_request& request) {
    query call(queries::trim);
    call.text(request.stream).integer(request.through).boolean(request.dry_run);
    call.boolean(request.guard_consumers).integer_or_null(request.expected_head);
    call.boolean(request.keep_latest).integer(request.tombstone_age);
    return call;
}

} // namespace

std::vector<query> begin_write(deadline_t deadline) {
    std::vector<query> pipeline;
    pipeline.emplace_back(queries::begin);
    pipeline.emplace_back("SELECT set_config('lock_timeout', $1, true), streamld.require_schema()")
        .text(std::to_string(time_limits::until(deadline).lock_wait.count()))
        .allow_prepare();
    return pipeline;
}

awaitable<result> write_durably(connection& db, query what, deadline_t deadline) {
    std::vector<query> pipeline = begin_write(deadline);
    pipeline.push_back(std::move(what));
    pipeline.emplace_back(queries::commit);
    std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);
    co_return std::move(results.at(2));
}

awaitable<result> write_locally(connection& db, query rows, deadline_t until) {
    std::vector<query> pipeline;
    pipeline.emplace_back(queries::begin);
    pipeline.emplace_back(queries::commit_locally).allow_prepare();
    pipeline.push_back(std::move(rows));
    pipeline.emplace_back(queries::commit);
    std::vector<result> results = co_await db.exchange(std::move(pipeline), until);
    co_return std::move(results.at(2));
}

query save_offset_query(const std::string& stream, const std::string& consumer, offset_t offset) {
    query call(queries::save_consumer);
    call.text(stream).text(consumer).integer(offset);
    return call;
}

save_outcome save_outcome_of(const result& rows) {
    switch (rows.integer(0, 0)) {
    case 1:
        throw unknown_stream();
    case 2:
        throw beyond_head(rows.integer(0, 3));
    default:
        break;
    }
    save_outcome outcome;
    outcome.offset = rows.integer(0, 1);
    outcome.advanced = rows.boolean(0, 2);
    return outcome;
}

awaitable<engine::created> create_stream(connection& db, std::string stream, deadline_t deadline) {
    query call(queries::create_stream);
    call.text(stream);
    const result rows = co_await write_durably(db, std::move(call), deadline);
    engine::created created;
    created.is_new = rows.boolean(0, 0);
    created.info.stream = std::move(stream);
    fill_info(created.info, rows, 0, 1);
    co_return created;
}

awaitable<save_outcome> save_offset(
    connection& db, std::string stream, std::string consumer, offset_t offset, deadline_t deadline
) {
    query call = save_offset_query(stream, consumer, offset);
    const result rows = co_await write_durably(db, std::move(call), deadline);
    co_return save_outcome_of(rows);
}

awaitable<nothing>
forget_consumer(connection& db, std::string stream, std::string consumer, deadline_t deadline) {
    query call(queries::forget_consumer);
    call.text(stream).text(consumer);
    const result rows = co_await write_durably(db, std::move(call), deadline);
    if (rows.integer(0, 0) == 0) throw unknown_stream();
    co_return nothing{};
}

awaitable<trim_outcome> trim(connection& db, trim_request request, deadline_t deadline) {
    query behind(queries::consumers_below);
    behind.text(request.stream).integer(request.through);
    std::vector<query> pipeline = begin_write(deadline);
    if (!request.dry_run) delete_superseded_expiries(pipeline, request);
    const std::size_t trim_index = pipeline.size();
    pipeline.push_back(trim_query(request));
    pipeline.push_back(std::move(behind));
    pipeline.emplace_back(queries::commit);
    const std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);
    const result& moved = results.at(trim_index);
    if (moved.integer(0, 0) == 1) throw unknown_stream();
    trim_outcome outcome;
    outcome.removed = moved.integer(0, 1);
    outcome.info.stream = std::move(request.stream);
    fill_info(outcome.info, moved, 0, 2);
    const offset_t head = outcome.info.bounds.head;
    if (moved.integer(0, 0) == 3) throw another_head(head);
    if (moved.integer(0, 0) == 2) throw consumers_behind(head);
    const result& consumers = results.at(trim_index + 1);
    for (int row = 0; row < consumers.rows(); ++row) {
        consumer_offset& added = outcome.consumers_behind.emplace_back();
        added.consumer = consumers.text(row, 0);
        added.offset = consumers.integer(row, 1);
    }
    co_return outcome;
}

awaitable<nothing> touch_probe(connection& db, deadline_t deadline) {
    query touch(queries::touch_probe);
    co_await write_durably(db, std::move(touch), deadline);
    co_return nothing{};
}

} // namespace streamld::store::postgres
