#include "store/incident_list.hpp"

#include <boost/test/unit_test.hpp>

namespace streamld::store::incident_tests {

struct timeline {
    incident_list list;
    const work_item work{work_kind::write};
    const error timeout{errc::busy, "timeout"};

    static deadline_t at(int second) { return deadline_t(std::chrono::seconds(1000 + second)); }

    void fail(int second) { list.note_failure(work, timeout, at(second)); }

    void fail_check(int second) {
        list.note_check(work, {error(errc::busy, "locked"), "process 7"}, at(second));
    }

    void pass_check(int second) { list.note_check(work, {}, at(second)); }

    [[nodiscard]] std::string state() const {
        const std::vector<incident> all = list.current();
        if (all.empty()) return "none";
        return all.front().is_reported ? "reported" : "open";
    }
};

BOOST_FIXTURE_TEST_SUITE(store_incident_list, timeline)

BOOST_AUTO_TEST_CASE(a_short_outage_is_not_reported) {
    for (int request = 0; request < 1000; ++request)
        fail(0);
    fail_check(3);
    BOOST_TEST(state() == "open");
    pass_check(4);
    BOOST_TEST(state() == "none");
}

BOOST_AUTO_TEST_CASE(the_error_of_a_request_opens_no_incident) {
    for (const errc code :
         {errc::invalid_payload, errc::precondition, errc::statement, errc::closed})
        list.note_failure(work, error(code));
    BOOST_TEST(state() == "none");
}

BOOST_AUTO_TEST_CASE(failing_checks_keep_an_incident_without_clients) {
    fail(0);
    fail_check(5);
    BOOST_TEST(state() == "reported");
    fail_check(3600);
    BOOST_TEST(state() == "reported");
    pass_check(3601);
    BOOST_TEST(state() == "none");
}

BOOST_AUTO_TEST_CASE(passing_checks_do_not_hide_failing_requests) {
    for (const int second : {0, 10, 20, 30}) {
        fail(second);
        pass_check(second + 9);
        BOOST_TEST(state() == (second < 20 ? "open" : "reported"));
    }
    pass_check(45);
    BOOST_TEST(state() == "none");
}

BOOST_AUTO_TEST_CASE(the_cause_comes_from_the_check) {
    fail(0);
    fail_check(1);
    fail(2);
    const diagnosis cause = list.current().at(0).cause;
    BOOST_TEST(cause.failure.value().detail() == "locked");
    BOOST_TEST(cause.blocker == "process 7");
}

BOOST_AUTO_TEST_CASE(requests_for_a_check_report_nothing_by_themselves) {
    for (int second = 0; second < 60; ++second)
        list.request_check(work, at(second));
    BOOST_TEST(state() == "open");
    pass_check(60);
    BOOST_TEST(state() == "none");
}

BOOST_AUTO_TEST_CASE(many_locked_streams_leave_room_for_other_incidents) {
    for (int stream = 0; stream < 10'000; ++stream)
        list.request_check({work_kind::stream_lock, std::to_string(stream)});
    fail(0);
    BOOST_TEST(list.current().size() == 101U);
    BOOST_TEST((list.current().back().work == work));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::store::incident_tests
