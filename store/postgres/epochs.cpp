#include "store/postgres/epochs.hpp"

#include "store/common/epoch.hpp"
#include "store/common/silent_observer.hpp"
#include "store/postgres/libpq/blocking_connection.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/sql_files.hpp"

#include <utility>
#include <vector>

namespace streamld::store::postgres {

namespace {

constexpr const char* later_than_any = "18446744073709551615"; // The greatest transaction number.

} // namespace

std::int64_t renew_epochs(const std::string& url, std::chrono::milliseconds patience) {
    silent_observer nobody;
    blocking_connection db(dsn::parse(url), patience, nobody);
    db.ask(queries::begin);
    db.run_script(queries::lock_epochs);
    const std::string prefix(renewed_epoch_prefix);
    const result count = db.ask(query_file("renew_epochs"), {later_than_any, prefix});
    db.run_script(queries::commit);
    return count.integer(0, 0);
}

boost::asio::awaitable<void>
renew_epochs_once(connection& db, std::string known, deadline_t until) {
    std::vector<query> pipeline;
    pipeline.emplace_back(queries::begin);
    pipeline.emplace_back(queries::lock_epochs);
    pipeline.emplace_back(query_file("renew_epochs"))
        .text(known.empty() ? "0" : known)
        .text(renewed_epoch_prefix);
    pipeline.emplace_back(queries::commit);
    co_await db.exchange(std::move(pipeline), until);
}

} // namespace streamld::store::postgres
