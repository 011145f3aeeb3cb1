#include "store/postgres/libpq/index_plans.hpp"

#include <utility>

namespace streamld::store::postgres {

query index_plans_query() {
    query settings(R"(
SELECT set_config('plan_cache_mode', 'force_generic_plan', true), set_config('jit', 'off', true),
    set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
    set_config('enable_sort', 'off', true), set_config('enable_tidscan', 'on', true))");
    settings.allow_prepare();
    return settings;
}

/// A pipeline is one transaction, so the settings end with it, also behind a pooler.
boost::asio::awaitable<result>
ask_with_index_plans(connection& db, query what, deadline_t deadline) {
    std::vector<query> both(1, index_plans_query());
    both.push_back(std::move(what.allow_prepare()));
    std::vector<result> results = co_await db.exchange(std::move(both), deadline);
    co_return std::move(results.back());
}

} // namespace streamld::store::postgres
