// When an event was stored, to the millisecond, and finding one by that.

#include "contract/contract_case.hpp"
#include "store/open/open_store.hpp"
#include "support/plain_postgres.hpp"
#include "support/plain_sqlite.hpp"

#include <chrono>

using boost::test_tools::per_element;
using streamld::store::found_moments;
using streamld::store::offset_t;
using streamld::store::start_kind;
using streamld::tests::engines;
using streamld::tests::in_time;
using streamld::tests::store_fixture;
using moments = std::vector<std::int64_t>;
using offsets = std::vector<offset_t>;

namespace {

std::int64_t now() {
    const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count();
}

/// A stream `a` whose events were stored at these times.
struct dated_stream {
    dated_stream(const streamld::tests::engine_under_test& engine, const moments& times)
        : storage(engine.make_storage()), store(storage->url()) {
        store.publish_many("a", static_cast<int>(times.size()));
        for (std::size_t i = 0; i < times.size(); ++i)
            date(std::to_string(i + 1), times[i]);
    }

    void date(const std::string& number, std::int64_t time) const {
        const std::string url = storage->url();
        const std::string second = std::to_string(time / 1000);
        if (streamld::store::is_postgres_url(url)) {
            streamld::tests::plain_postgres(url).run(
                "UPDATE streamld.event SET created_at = " + second +
                ", millisecond = " + std::to_string(time % 1000) + " WHERE sequence = " + number
            );
        } else {
            streamld::tests::plain_sqlite(streamld::store::sqlite_path(url))
                .run(
                    "UPDATE streamld_event SET created_at = " + second + ", millisecond = " +
                    std::to_string(time % 1000) + " WHERE id & 0xFFFFFFFFFF = " + number
                );
        }
    }

    found_moments find(moments wanted) {
        return store.loop.await(store.engine().find_moments({"a"}, std::move(wanted), in_time()))
            .at(0);
    }

    std::unique_ptr<streamld::tests::test_storage> storage;
    store_fixture store;
};

} // namespace

BOOST_AUTO_TEST_SUITE(contract_moment)

CONTRACT_CASE(event_has_the_millisecond_in_which_it_was_stored) {
    const std::int64_t before = now();
    store.publish_many("a", 20); // As many as need both statements of SQLite.
    const std::int64_t after = now();

    const auto page = store.read_all("a");

    BOOST_TEST_REQUIRE(page.events.size() == 20U);
    const std::int64_t stored = page.events.front().created_at_ms;
    BOOST_TEST(stored >= before);
    BOOST_TEST(stored <= after);
    for (const auto& event : page.events) {
        BOOST_TEST(event.created_at_ms == stored);
        BOOST_TEST(event.created_at == stored / 1000);
    }
    BOOST_TEST(store.observer.commits().front().created_at_ms == stored);
}

BOOST_DATA_TEST_CASE(moment_leads_to_the_first_event_that_is_not_older, engines(), engine) {
    dated_stream stream(engine, {5001, 5002, 5002, 9000});

    const auto found = stream.find({0, 5001, 5002, 5003, 9000, 9001});

    BOOST_TEST(found.offsets == (offsets{1, 1, 2, 4, 4, 5}), per_element());
    BOOST_TEST(found.bounds.head == 4);
}

BOOST_DATA_TEST_CASE(reader_begins_at_the_first_event_that_is_not_older, engines(), engine) {
    dated_stream stream(engine, {5001, 5002, 5002, 9000});
    const auto begin = [&](std::int64_t moment) {
        return stream.store.locate("a", start_kind::moment, moment).after;
    };

    BOOST_TEST(begin(0) == 0);
    BOOST_TEST(begin(5002) == 1);
    BOOST_TEST(begin(9001) == 4);
    stream.store.trim("a", 2);
    BOOST_TEST(begin(0) == 2);
    BOOST_TEST(stream.store.locate("nowhere", start_kind::moment, 5002).after == 0);
}

BOOST_DATA_TEST_CASE(trimmed_events_are_not_found, engines(), engine) {
    dated_stream stream(engine, {1000, 2000, 3000, 4000});
    stream.store.trim("a", 2);

    BOOST_TEST(stream.find({0, 3000, 3001}).offsets == (offsets{3, 3, 4}), per_element());
    stream.store.trim("a", 4);
    BOOST_TEST(stream.find({0, 5000}).offsets == (offsets{5, 5}), per_element());
}

BOOST_DATA_TEST_CASE(clock_that_was_set_back_misleads_nobody_far, engines(), engine) {
    dated_stream stream(engine, {1000, 2000, 3000, 2500, 2600, 4000, 5000});

    const auto found = stream.find({0, 1500, 2550, 2700, 3500, 4500, 6000});

    BOOST_TEST(found.offsets == (offsets{1, 2, 5, 6, 6, 7, 8}), per_element());
}

CONTRACT_CASE(stream_that_does_not_exist_has_no_moments) {
    const auto ask = [&](moments wanted) {
        return store.loop.await(store.engine().find_moments({"a"}, std::move(wanted), in_time()))
            .at(0);
    };

    BOOST_TEST(!ask({1}).bounds.exists);
    store.loop.await(store.engine().create("a", in_time()));
    BOOST_TEST(ask({}).bounds.exists);
    BOOST_TEST(ask({1}).offsets == (offsets{1}), per_element());
}

BOOST_DATA_TEST_CASE(moment_is_found_in_each_of_several_streams, engines(), engine) {
    dated_stream stream(engine, {1000, 2000, 3000});
    stream.store.publish_many("b", 2);
    stream.store.trim("b", 1);
    const auto ask = [&](std::vector<std::string> names) {
        auto& log = stream.store.engine();
        return stream.store.loop.await(log.find_moments(std::move(names), {2500}, in_time()));
    };

    const auto found = ask({"b", "missing", "a"});

    BOOST_TEST_REQUIRE(found.size() == 3U);
    BOOST_TEST(found[0].offsets == (offsets{2}), per_element());
    BOOST_TEST(found[0].bounds.horizon == 1);
    BOOST_TEST(!found[1].bounds.exists);
    BOOST_TEST(found[2].offsets == (offsets{3}), per_element());
    BOOST_TEST(ask({}).empty());
}

BOOST_AUTO_TEST_SUITE_END()
