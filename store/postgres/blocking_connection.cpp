#include "store/postgres/blocking_connection.hpp"

#include <boost/asio/co_spawn.hpp>

namespace streamld::store::postgres {

blocking_connection::blocking_connection(const std::string& url, std::chrono::seconds silence_max)
    : where_(dsn::parse(url)), silence_max_(silence_max) {
    constexpr std::chrono::seconds patience{15};
    const deadline_t until = std::chrono::steady_clock::now() + patience;
    raw_ = wait_for(connection::open(loop_.get_executor(), where_, until));
}

blocking_connection::~blocking_connection() = default;

std::vector<result> blocking_connection::ask(std::vector<query> queries) {
    return wait_for(raw_->exchange(std::move(queries), deadline()));
}

result blocking_connection::ask(query what) {
    return wait_for(postgres::ask(*raw_, std::move(what), deadline()));
}

void blocking_connection::begin(const std::string& mode) {
    std::vector<query> queries;
    queries.emplace_back("BEGIN " + mode);
    queries.emplace_back("SELECT set_config('idle_in_transaction_session_timeout', $1, true), "
                         "set_config('statement_timeout', '0', true), "
                         "set_config('lock_timeout', '30s', true)");
    queries.back().text(std::to_string(silence_max_.count()) + 's');
    constexpr int has_transaction_timeout = 170000;
    if (raw_->server_version() >= has_transaction_timeout)
        queries.emplace_back("SET LOCAL transaction_timeout = 0");
    ask(std::move(queries));
}

void blocking_connection::run_to_end(boost::asio::awaitable<void> work) {
    std::exception_ptr fault;
    boost::asio::co_spawn(loop_, std::move(work), [&fault](std::exception_ptr thrown) {
        fault = std::move(thrown);
    });
    loop_.restart();
    loop_.run();
    if (fault) rethrow(fault);
}

void blocking_connection::rethrow(const std::exception_ptr& fault) const {
    try {
        std::rethrow_exception(fault);
    } catch (const postgres_fault& known) {
        std::string words = known.words();
        if (known.which() == errc::foreign)
            words = "some or all of streamld's tables are missing (" + words + ")";
        throw error(known.which(), "the database at " + where_.place() + ": " + words);
    }
}

} // namespace streamld::store::postgres
