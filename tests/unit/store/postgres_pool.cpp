// engines: postgres

#include "store/postgres/libpq/pool.hpp"
#include "support/postgres_server.hpp"
#include "unit/store/postgres_session.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/test/unit_test.hpp>

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace asio = boost::asio;
using std::chrono::milliseconds;
using std::chrono::seconds;
using std::chrono::steady_clock;
using streamld::store::errc;
using streamld::store::error;
using streamld::store::postgres::ask;
using streamld::store::postgres::dsn;
using streamld::store::postgres::fault_of;
using streamld::store::postgres::lease;
using streamld::store::postgres::pool;
using streamld::store::postgres::pool_limits;
using streamld::store::postgres::postgres_fault;
using streamld::store::postgres::query;
using streamld::store::postgres::result;
using streamld::store::postgres::workload;
using streamld::tests::expect_backend_gone;
using streamld::tests::plain_postgres;
using streamld::tests::run_loop;
using streamld::tests::soon;
using streamld::tests::within;

namespace {

class pool_of {
public:
    explicit pool_of(std::size_t connections_max) : pool_of(pool_limits{connections_max}) {}

    explicit pool_of(pool_limits limits)
        : where_(dsn::parse(streamld::tests::postgres_server_url())),
          connections(loop.context().get_executor(), where_, limits) {}

    lease acquire(streamld::store::deadline_t deadline = soon()) {
        return loop.await(connections.acquire(workload::history, deadline));
    }

    /// Takes `count` connections, and checks that the workload gets no further one.
    std::vector<lease> take_all(workload kind, std::size_t count) {
        std::vector<lease> taken;
        while (taken.size() < count)
            taken.push_back(loop.await(connections.acquire(kind, soon())));
        BOOST_CHECK_THROW(loop.await(connections.acquire(kind, within(milliseconds(200)))), error);
        return taken;
    }

    errc fault_of_acquire(streamld::store::deadline_t deadline = soon()) {
        try {
            acquire(deadline);
        } catch (const error& fault) {
            return fault.which();
        }
        return {};
    }

    run_loop loop;

private:
    dsn where_;

public:
    pool connections;
};

} // namespace

BOOST_AUTO_TEST_SUITE(store_postgres_pool)

BOOST_AUTO_TEST_CASE(connection_that_came_back_is_lent_again) {
    pool_of one(1);
    lease first = one.acquire();
    const int pid = first->backend_pid();
    first.give_back();

    const lease second = one.acquire();

    BOOST_TEST(second->backend_pid() == pid);
    BOOST_TEST(one.connections.open_connections() == 1U);
    BOOST_TEST(!first);
}

BOOST_AUTO_TEST_CASE(no_more_connections_than_allowed) {
    pool_of two(2);
    const lease first = two.acquire();
    const lease second = two.acquire();

    const errc fault = two.fault_of_acquire(within(milliseconds(20)));

    BOOST_TEST((fault == errc::busy));
    BOOST_TEST(two.connections.open_connections() == 2U);
    BOOST_TEST(first->backend_pid() != second->backend_pid());
}

BOOST_AUTO_TEST_CASE(who_waited_first_is_served_first) {
    pool_of one(1);
    lease taken = one.acquire();
    std::vector<int> served;
    int waiting = 0;
    const auto wait = [&](int number) -> asio::awaitable<void> {
        ++waiting;
        const lease own = co_await one.connections.acquire(workload::history, soon());
        served.push_back(number);
        query what("SELECT 1");
        const result row = co_await ask(*own, std::move(what), soon());
    };
    for (int number = 0; number < 5; ++number)
        one.loop.start(wait(number));
    one.loop.until([&] { return waiting == 5; });

    taken.give_back();
    // Who comes now stands behind them.
    one.loop.start(wait(5));
    one.loop.join();

    const std::vector<int> expected{0, 1, 2, 3, 4, 5};
    BOOST_TEST(served == expected, boost::test_tools::per_element());
    BOOST_TEST(one.connections.open_connections() == 1U);
}

BOOST_AUTO_TEST_CASE(late_waiter_leaves_its_place_to_the_next) {
    pool_of one(1);
    lease taken = one.acquire();
    std::optional<errc> late;
    bool is_served = false;
    const auto impatient = [&]() -> asio::awaitable<void> {
        try {
            const lease own =
                co_await one.connections.acquire(workload::history, within(milliseconds(20)));
        } catch (const error& fault) {
            late = fault.which();
        }
    };
    const auto patient = [&]() -> asio::awaitable<void> {
        const lease own = co_await one.connections.acquire(workload::history, soon());
        is_served = true;
    };
    one.loop.start(impatient());
    one.loop.start(patient());
    one.loop.until([&] { return late.has_value(); });

    taken.give_back();
    one.loop.join();

    BOOST_TEST((late == errc::busy));
    BOOST_TEST(is_served);
}

BOOST_AUTO_TEST_CASE(open_transaction_closes_the_connection) {
    pool_of one(1);
    lease first = one.acquire();
    const int pid = first->backend_pid();
    one.loop.await(ask(*first, query("BEGIN"), soon()));
    first.give_back();

    const lease second = one.acquire();

    BOOST_TEST(second->backend_pid() != pid);
    BOOST_TEST(!second->is_in_transaction());
}

BOOST_AUTO_TEST_CASE(connection_that_ended_while_idle_is_not_lent) {
    pool_of one(1);
    plain_postgres observer(streamld::tests::postgres_server_url());
    lease first = one.acquire();
    const int pid = first->backend_pid();
    first.give_back();
    observer.run("SELECT pg_terminate_backend(" + std::to_string(pid) + ")");
    expect_backend_gone(one.loop, observer, pid);

    const lease second = one.acquire();

    BOOST_TEST(second->backend_pid() != pid);
    BOOST_TEST(one.loop.await(ask(*second, query("SELECT 1"), soon())).integer(0, 0) == 1);
}

BOOST_AUTO_TEST_CASE(renewal_replaces_idle_and_lent_connections) {
    pool_of two(2);
    lease lent = two.acquire();
    lease idle = two.acquire();
    const int lent_pid = lent->backend_pid();
    const int idle_pid = idle->backend_pid();
    idle.give_back();

    two.connections.renew_after(fault_of("57P01", ""));
    BOOST_TEST(two.connections.open_connections() == 1U);
    lent.give_back();
    BOOST_TEST(two.connections.open_connections() == 0U);
    const lease first = two.acquire();
    const lease second = two.acquire();

    for (const int pid : {first->backend_pid(), second->backend_pid()}) {
        BOOST_TEST(pid != lent_pid);
        BOOST_TEST(pid != idle_pid);
    }
}

BOOST_AUTO_TEST_CASE(read_only_server_causes_one_renewal_for_many_faults) {
    pool_of one(1);
    std::set<int> sessions;

    for (int write = 0; write < 200; ++write) {
        sessions.insert(one.acquire()->backend_pid());
        one.connections.renew_after(fault_of("25006", ""));
    }

    BOOST_TEST(sessions.size() >= 2U);
    BOOST_TEST(sessions.size() < 20U);
}

BOOST_AUTO_TEST_CASE(workloads_take_turns) {
    pool_of one(1);
    lease taken = one.acquire();
    std::string served;
    int waiting = 0;
    const auto wait = [&](workload kind, char name) -> asio::awaitable<void> {
        ++waiting;
        const lease own = co_await one.connections.acquire(kind, soon());
        served += name;
    };
    for (int read = 0; read < 3; ++read)
        one.loop.start(wait(workload::history, 'h'));
    one.loop.start(wait(workload::live, 'l'));
    one.loop.start(wait(workload::live, 'l'));
    one.loop.start(wait(workload::write, 'w'));
    one.loop.until([&] { return waiting == 6; });

    taken.give_back();
    one.loop.join();

    BOOST_TEST(served == "lwhlhh");
}

BOOST_AUTO_TEST_CASE(one_workload_leaves_connections_for_the_others) {
    pool_of eight(8);

    const auto history = eight.take_all(workload::history, 6);
    const auto live = eight.take_all(workload::live, 1);
    const auto watch = eight.take_all(workload::watch, 1);

    BOOST_TEST(eight.connections.open_connections() == 8U);
}

BOOST_AUTO_TEST_CASE(writes_leave_an_open_connection_for_reads) {
    pool_of three(3);

    const auto writes = three.take_all(workload::write, 2);
    const auto publishes = three.take_all(workload::publish, 0);

    BOOST_TEST(three.connections.open_connections() == 3U);
    BOOST_TEST(static_cast<bool>(three.acquire()));
}

BOOST_AUTO_TEST_CASE(readers_of_history_leave_an_open_connection_for_a_publish) {
    pool_of eight(8);
    const auto history = eight.take_all(workload::history, 6);

    // This deadline leaves no time for a login.
    const lease db =
        eight.loop.await(eight.connections.acquire(workload::publish, steady_clock::now()));

    BOOST_TEST(static_cast<bool>(db));
}

BOOST_AUTO_TEST_CASE(idle_connections_close_except_for_two) {
    pool_of six(pool_limits{.connections_max = 6, .idle_max = milliseconds(0)});
    six.take_all(workload::history, 5);

    const lease next = six.acquire();

    BOOST_TEST(six.connections.open_connections() == 2U);
}

BOOST_AUTO_TEST_CASE(a_request_does_not_inherit_the_time_limits_of_upkeep) {
    pool_of one(1);
    const auto statement_limit = [&](workload kind, seconds timeout) {
        const lease db = one.loop.await(one.connections.acquire(kind, soon()));
        return one.loop.await(ask(*db, query("SHOW statement_timeout"), within(timeout)))
            .one<std::string>();
    };

    BOOST_TEST(statement_limit(workload::upkeep, seconds(600)) == "10min");
    BOOST_TEST(statement_limit(workload::history, seconds(300)) == "5min");
}

BOOST_AUTO_TEST_CASE(absent_database_is_not_stormed) {
    run_loop loop;
    // Nobody serves in this folder.
    const dsn nowhere = dsn::parse("postgres://u@/d?host=/nonexistent");
    pool connections(loop.context().get_executor(), nowhere, {4});
    const auto attempt = [&] {
        try {
            loop.await(connections.acquire(workload::history, soon()));
        } catch (const postgres_fault& fault) {
            return fault.database_message();
        }
        return std::string();
    };

    const std::string first = attempt();
    const auto began = steady_clock::now();
    for (int i = 0; i < 1000; ++i)
        BOOST_TEST(attempt() == first);

    BOOST_TEST(first.find("/nonexistent") != std::string::npos);
    BOOST_TEST((steady_clock::now() - began < seconds(30)));
    BOOST_TEST(connections.open_connections() == 0U);
}

BOOST_AUTO_TEST_CASE(a_crowd_starts_one_login_and_another_when_that_hangs) {
    run_loop loop;
    asio::ip::tcp::acceptor silent(loop.context(), {asio::ip::address_v4::loopback(), 0});
    const auto port = std::to_string(silent.local_endpoint().port());
    const dsn where = dsn::parse("postgres://u@127.0.0.1:" + port + "/d");
    pool connections(loop.context().get_executor(), where, {16});
    const auto began = steady_clock::now();
    int failed = 0;

    for (const workload kind : {workload::live, workload::history, workload::write})
        asio::co_spawn(
            loop.context(),
            connections.acquire(kind, soon()),
            [&](const std::exception_ptr& fault, const lease&) { failed += fault ? 1 : 0; }
        );
    while (connections.open_connections() < 2)
        loop.context().run_one();

    BOOST_TEST((steady_clock::now() - began >= seconds(1)));
    silent.close();
    while (failed < 3)
        loop.context().run_one();
}

BOOST_AUTO_TEST_CASE(lease_and_waiter_may_outlive_the_pool) {
    const dsn where = dsn::parse(streamld::tests::postgres_server_url());
    run_loop loop;
    std::optional<pool> connections(
        std::in_place, loop.context().get_executor(), where, pool_limits{1}
    );
    lease taken = loop.await(connections->acquire(workload::history, soon()));
    bool is_waiting = false;
    const auto wait = [](pool& from, bool& waiting) -> asio::awaitable<void> {
        waiting = true;
        const lease own = co_await from.acquire(workload::history, soon());
    };
    loop.start(wait(*connections, is_waiting));
    loop.until(is_waiting);

    connections.reset();
    taken.give_back();

    BOOST_TEST(!taken);
}

BOOST_AUTO_TEST_SUITE_END()
