#include "store/postgres/write_transaction.hpp"

namespace streamld::store::postgres {

using boost::asio::awaitable;

std::vector<query> begin_write(deadline_t deadline) {
    query check(
        "SELECT set_config('lock_timeout', $1, true), streamld.require_schema()",
        std::to_string(time_limits::until(deadline).lock_wait.count())
    );
    return pipeline_of(begin_sql, std::move(check.allow_prepare()));
}

awaitable<result>
commit_with(connection& db, std::vector<query> opening, query statement, deadline_t deadline) {
    const std::size_t index = opening.size();
    opening.push_back(std::move(statement));
    opening.emplace_back("COMMIT");
    std::vector<result> results = co_await db.exchange(std::move(opening), deadline);
    co_return std::move(results.at(index));
}

awaitable<result> write_durably(connection& db, query statement, deadline_t deadline) {
    return commit_with(db, begin_write(deadline), std::move(statement), deadline);
}

awaitable<result> write_locally(connection& db, query statement, deadline_t deadline) {
    query local("SELECT set_config('synchronous_commit', 'local', true)");
    auto opening = pipeline_of(begin_sql, std::move(local.allow_prepare()));
    return commit_with(db, std::move(opening), std::move(statement), deadline);
}

} // namespace streamld::store::postgres
