#include "api/http/problem.hpp"

#include "store/common/json_text.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

using streamld::api::kind;
using streamld::api::problem;
using streamld::store::errc;
using streamld::store::error;

namespace {

std::string header(const streamld::net::response& answer, std::string_view name) {
    const auto line = "\r\n" + answer.headers;
    const auto begin = line.find("\r\n" + std::string(name) + ": ");
    if (begin == std::string::npos) return {};
    const auto value = begin + name.size() + 4;
    return line.substr(value, line.find("\r\n", value) - value);
}

} // namespace

BOOST_AUTO_TEST_SUITE(api_http_problem)

BOOST_AUTO_TEST_CASE(a_problem_is_rfc_9457_and_never_cached) {
    const auto answer = problem(kind::unknown_stream, "publish to it first").to_response();

    BOOST_TEST(answer.status == 404);
    BOOST_TEST(header(answer, "Content-Type") == "application/problem+json");
    BOOST_TEST(header(answer, "Cache-Control") == "no-store");
    BOOST_TEST(
        answer.body ==
        R"({"type":"/problems/unknown-stream","title":"Unknown stream","status":404,"detail":"publish to it first"})"
    );
}

BOOST_AUTO_TEST_CASE(every_kind_says_what_is_wrong_and_whether_to_repeat) {
    BOOST_TEST(streamld::api::problem_pages().size() == 25U);
    for (const auto& page : streamld::api::problem_pages()) {
        BOOST_TEST(problem(page.which, "x").to_response().status == page.status);
        BOOST_TEST(streamld::api::find_problem_page(page.slug) == &page);
        BOOST_TEST(!page.title.empty());
        BOOST_TEST(page.explanation.ends_with('.'));
        BOOST_TEST(!page.repeat.empty());
    }
}

BOOST_AUTO_TEST_CASE(what_will_pass_says_when_to_return) {
    BOOST_TEST(!header(problem(kind::store_unavailable, "x").to_response(), "Retry-After").empty());
    BOOST_TEST(!header(problem(kind::too_many_requests, "x").to_response(), "Retry-After").empty());
    BOOST_TEST(header(problem(kind::forbidden, "x").to_response(), "Retry-After").empty());
}

BOOST_AUTO_TEST_CASE(a_challenge_says_what_is_missing) {
    const auto challenge = [](problem told, std::string_view error) {
        told.with_bearer_error(error);
        return header(told.to_response(), "WWW-Authenticate");
    };

    BOOST_TEST(challenge({kind::unauthorized, "x"}, "") == "Bearer realm=\"streamld\"");
    BOOST_TEST(challenge({kind::forbidden, "x"}, "") == "");
    BOOST_TEST(
        challenge({kind::forbidden, "not `\"\xc3\xa9\\`"}, "insufficient_scope") ==
        "Bearer realm=\"streamld\", error=\"insufficient_scope\", error_description=\"not `????`\""
    );
}

BOOST_AUTO_TEST_CASE(a_failed_precondition_tells_the_head) {
    const auto answer = problem(error(errc::precondition, "", 41)).to_response();

    BOOST_TEST(answer.status == 412);
    BOOST_TEST(header(answer, "ETag") == "\"41\"");
    BOOST_TEST(answer.body.find(R"("head":41)") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(store_errors_have_statuses) {
    BOOST_TEST(problem(error(errc::invalid_name)).status() == 400);
    BOOST_TEST(problem(error(errc::invalid_cursor)).status() == 400);
    BOOST_TEST(problem(error(errc::invalid_cursor, "", 9)).status() == 422);
    BOOST_TEST(problem(error(errc::too_large)).status() == 413);
    BOOST_TEST(problem(error(errc::unknown_stream)).status() == 404);
    BOOST_TEST(problem(error(errc::idempotency_conflict)).status() == 422);
    BOOST_TEST(problem(error(errc::consumers_behind)).status() == 409);
    BOOST_TEST(problem(error(errc::busy)).status() == 503);
    BOOST_TEST(problem(error(errc::full)).slug() == "store-unavailable");
    BOOST_TEST(problem(error(errc::closed)).slug() == "shutting-down");
    BOOST_TEST(problem(error(errc::statement)).status() == 500);
}

BOOST_AUTO_TEST_CASE(what_a_client_sent_cannot_break_the_answer) {
    const auto answer = problem(kind::invalid_parameter, "unknown \xff\xfe \"x\"\n").to_response();

    BOOST_TEST(static_cast<bool>(streamld::store::check_json(answer.body, 4)));
}

BOOST_AUTO_TEST_CASE(a_message_echoes_the_ref) {
    BOOST_TEST(
        problem(kind::invalid_name, "no").to_message("\"r\"") ==
        R"({"@type":"Error","type":"invalid-name","detail":"no","ref":"r"})"
    );
}

BOOST_AUTO_TEST_SUITE_END()
