#include "server/service_list.hpp"

#include "server/threaded_service.hpp"
#include "support/gateway/shard_loop.hpp"

#include <boost/test/unit_test.hpp>

BOOST_AUTO_TEST_SUITE(server_service_list)

using streamld::metrics_filter;
using streamld::app::service_list;

/// Sleeps until it is stopped, and then sets `has_ended`.
struct sleeping_job {
    sleeping_job(std::string name, bool& ended) : stream(std::move(name)), has_ended(ended) {}

    void run(const std::stop_token& stop) {
        has_ended = !streamld::app::sleep_unless_stopped(stop, std::chrono::minutes(1));
    }

    [[nodiscard]] std::string metrics(const metrics_filter& is_visible) const {
        return is_visible(stream) ? stream + '\n' : "";
    }

    std::string stream;
    bool& has_ended;
};

using sleeper = streamld::app::threaded_service<sleeping_job>;

struct three_services {
    streamld::tests::shard_loop shard;
    bool has_reader_ended = false;
    bool has_writer_ended = false;
    bool has_last_ended = false;
    service_list list;
    sleeper& reader = list.add<sleeper>({}, "reader", has_reader_ended);
    sleeper& writer = list.add<sleeper>({.writes = true}, "writer", has_writer_ended);
    sleeper& last = list.add<sleeper>({.runs_in_drain = true}, "last", has_last_ended);
};

BOOST_FIXTURE_TEST_CASE(a_drain_stops_only_the_services_that_it_does_not_need, three_services) {
    list.start(false);
    list.begin_drain();
    shard.run(reader.join());
    shard.run(writer.join());
    BOOST_TEST((has_reader_ended && has_writer_ended && last.is_running()));

    list.stop();
    shard.run(list.join());
    BOOST_TEST(has_last_ended);
}

BOOST_FIXTURE_TEST_CASE(a_replica_starts_no_writer_but_reports_its_metrics, three_services) {
    list.start(true);
    const auto hides_reader = [](std::string_view stream) { return stream != "reader"; };
    BOOST_TEST(list.metrics(hides_reader) == "writer\nlast\n");

    list.stop();
    shard.run(list.join());
    BOOST_TEST((has_reader_ended && !has_writer_ended));
}

BOOST_FIXTURE_TEST_CASE(threads_end_if_the_list_is_destroyed_without_a_join, three_services) {
    list.start(false);
    list = {};
    BOOST_TEST((has_reader_ended && has_writer_ended && has_last_ended));
}

BOOST_AUTO_TEST_SUITE_END()
