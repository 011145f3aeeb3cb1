// Commits on the thread of a lone publisher (append_request::may_commit_inline).

#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/test/unit_test.hpp>

#include <future>
#include <thread>

using boost::asio::awaitable;
using streamld::store::offset_t;
using streamld::tests::plain_sqlite;
using streamld::tests::store_fixture;

namespace {

struct lone_publisher {
    explicit lone_publisher(std::chrono::milliseconds fast_commit_max = std::chrono::minutes(1))
        : store(
              "sqlite:" + path,
              {.poll_interval = std::chrono::minutes(5), .fast_commit_max = fast_commit_max}
          ) {}

    awaitable<void> publish(int times, std::string payload = "1") {
        for (int i = 0; i < times; ++i) {
            auto request = streamld::tests::one_event("a", payload);
            request.may_commit_inline = true;
            co_await store.engine().append(std::move(request), streamld::tests::in_time());
        }
    }

    [[nodiscard]] bool was_inline() const {
        return store.observer.last_commit_thread() == std::this_thread::get_id();
    }

    void publish_until_inline() {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(2);
        do {
            BOOST_REQUIRE(std::chrono::steady_clock::now() < deadline);
            store.loop.await(publish(1));
            ++head;
        } while (!was_inline());
    }

    streamld::tests::temp_dir directory;
    std::string path = directory.file("store.db");
    store_fixture store;
    plain_sqlite client{path};
    offset_t head = 0;
};

/// Can only finish if the publish that started before it does not block the thread.
awaitable<void> commit_after_other_tasks(plain_sqlite& client) {
    const auto executor = co_await boost::asio::this_coro::executor;
    for (int i = 0; i < 10; ++i)
        co_await boost::asio::post(executor, boost::asio::use_awaitable);
    client.run("COMMIT");
}

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_inline_commit, lone_publisher)

BOOST_AUTO_TEST_CASE(the_store_closes_and_keeps_inline_commits) {
    publish_until_inline();
    store.reopen();
    BOOST_TEST(store.publish("a", "1") == head + 1);
}

BOOST_AUTO_TEST_CASE(other_writes_use_the_writers_thread) {
    publish_until_inline();
    store.publish("a", "1");
    BOOST_TEST(!was_inline());
    publish_until_inline();
    store.loop.await(publish(1, std::string(20'000, '1')));
    BOOST_TEST(!was_inline());
    publish_until_inline();
    store.trim("a", 1);
    BOOST_TEST(store.read_all("a").bounds.horizon == 1);
}

BOOST_AUTO_TEST_CASE(slow_commits_are_never_inline) {
    lone_publisher slow{std::chrono::milliseconds(0)};
    for (int i = 0; i < 50; ++i) {
        slow.store.loop.await(slow.publish(1));
        BOOST_REQUIRE(!slow.was_inline());
    }
}

BOOST_AUTO_TEST_CASE(a_lock_of_another_program_does_not_block_the_publishers_thread) {
    publish_until_inline();
    client.run("BEGIN IMMEDIATE");
    store.loop.start(publish(1));
    store.loop.start(commit_after_other_tasks(client));
    store.loop.join();
    BOOST_TEST(store.read_all("a").bounds.head == head + 1);
}

BOOST_AUTO_TEST_CASE(a_commit_of_another_program_is_reported_afterward) {
    publish_until_inline();
    client.run("INSERT INTO streamld_publish (stream, payload) VALUES ('b', '1')");
    const auto is_reported = [this] { return store.observer.grown_head("b") == 1; };
    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), is_reported));
}

BOOST_AUTO_TEST_CASE(a_second_thread_can_publish_at_any_moment) {
    for (int round = 0; round < 10; ++round) {
        publish_until_inline();
        auto other = std::async(std::launch::async, [this] {
            streamld::tests::run_loop().await(publish(3));
        });
        store.loop.await(publish(5));
        other.get();
        head += 8;
    }
    offset_t reported = 0;
    for (const auto& commit : store.observer.commits())
        BOOST_REQUIRE(commit.first == ++reported);
    BOOST_TEST(reported == head);
}

BOOST_AUTO_TEST_SUITE_END()
