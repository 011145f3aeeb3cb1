#include "store/backend/incident_list.hpp"

#include "support/store_fixture.hpp"

#include <boost/test/unit_test.hpp>

namespace streamld::store::incident_tests {

struct timeline {
    tests::recording_observer observer;
    incident_list list{observer};
    const work_item work{work_kind::write};
    const error timeout{errc::busy, "timeout"};

    static deadline_t at(int second) { return deadline_t(std::chrono::seconds(1000 + second)); }

    void fail(int second) { list.note_failure(work, timeout, at(second)); }

    void fail_check(int second) {
        list.note_check(
            work,
            {classified_error(failure_cause::lock_timeout), lock_holder{7, "", ""}},
            at(second)
        );
    }

    void pass_check(int second) { list.note_check(work, {}, at(second)); }

    void fail_job(work_kind job, failure_cause cause, int second) {
        list.job_failed({job}, classified_error(cause), "failed", at(second));
    }

    [[nodiscard]] std::string state(int second = 0) const {
        const std::vector<incident> all = list.current(at(second));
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
    BOOST_TEST((cause.failure.value().cause() == failure_cause::lock_timeout));
    BOOST_TEST(cause.blocker.value().pid == 7);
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

BOOST_AUTO_TEST_CASE(a_job_is_logged_at_once_and_reported_if_it_does_not_recover) {
    list.job_succeeded({work_kind::listen}, "recovered");
    for (const int second : {0, 1, 60})
        fail_job(work_kind::listen, failure_cause::unreachable, second);
    BOOST_TEST(observer.troubles().size() == 1U);
    BOOST_TEST(state(4) == "open");
    BOOST_TEST(state(5) == "reported");

    for (int attempt = 0; attempt < 2; ++attempt)
        list.job_succeeded({work_kind::listen}, "recovered");

    BOOST_TEST(state(61) == "none");
    BOOST_TEST_REQUIRE(observer.troubles().size() == 2U);
    BOOST_TEST((observer.troubles().front() == errc::unavailable));
    BOOST_TEST(!observer.troubles().back());
}

BOOST_AUTO_TEST_CASE(a_failing_poll_is_logged_every_five_seconds_and_when_its_code_changes) {
    for (int second = 0; second <= 11; ++second)
        fail_job(work_kind::poll, failure_cause::unreachable, second);
    BOOST_TEST(observer.troubles().size() == 3U);
    fail_job(work_kind::poll, failure_cause::lock_timeout, 11);
    BOOST_TEST(observer.troubles().size() == 4U);
}

BOOST_AUTO_TEST_CASE(a_pooler_without_notifications_is_not_reported_even_if_it_reconnects) {
    fail_job(work_kind::listen, failure_cause::pooled_listener, 0);
    BOOST_TEST(state(9) == "open");
    fail_job(work_kind::listen, failure_cause::unreachable, 9);
    BOOST_TEST(state(11) == "open");
    BOOST_TEST(state(14) == "reported");
    fail_job(work_kind::listen, failure_cause::pooled_listener, 15);
    BOOST_TEST(state(15) == "open");
}

BOOST_AUTO_TEST_CASE(the_readiness_probe_gets_the_result_of_the_last_commit_if_it_is_recent) {
    const auto repeat = [this] { return list.has_just_succeeded(work_kind::commit); };
    const auto now = incident_list::clock::now();
    BOOST_TEST(!repeat());
    list.job_failed({work_kind::commit}, error(errc::full), "", now - std::chrono::seconds(2));
    BOOST_TEST(!repeat());
    list.job_failed({work_kind::commit}, error(errc::full), "", now + std::chrono::hours(1));
    BOOST_TEST(tests::fails_with(errc::full, repeat));
    list.job_succeeded({work_kind::commit});
    BOOST_TEST(!tests::fails_with(errc::full, repeat));
}

BOOST_AUTO_TEST_CASE(an_error_without_a_cause_gets_that_of_its_code) {
    BOOST_TEST((classify(timeout).cause() == failure_cause::overloaded));
    BOOST_TEST(classify(timeout).detail() == "timeout");
    BOOST_TEST((classify(error(errc::full)).cause() == failure_cause::disk_full));
    BOOST_TEST((classify(error(errc::too_large)).cause() == failure_cause::unknown));
    BOOST_TEST((classify(error(errc::closed)).cause() == failure_cause::unknown));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::store::incident_tests
