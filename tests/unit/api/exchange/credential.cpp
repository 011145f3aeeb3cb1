#include "api/exchange/credential.hpp"

#include "api/http/problem.hpp"
#include "support/gateway/arrived_request.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <fstream>
#include <string>
#include <string_view>
#include <vector>

using streamld::tests::arrived_request;

namespace {

const std::string cookie = "Cookie: theme=dark; session=reader-token-0001; b=c\r\n";
const std::string same_origin = "Sec-Fetch-Site: same-origin\r\n";

struct cookie_gateway {
    streamld::tests::temp_dir folder;
    std::vector<std::string> allowed_origins;

    /// The slug of why it is refused, or empty.
    [[nodiscard]] std::string refusal_of(std::string_view line, const std::string& headers) const {
        std::ofstream{folder.file("tokens")}
            << "reader-token-0001 {\"subscribe\":[\"*\"],\"publish\":[\"*\"]}\n"
            << "with+and/in-base64== {\"subscribe\":[\"*\"]}\n";
        streamld::auth::settings files;
        files.tokens = folder.file("tokens");
        arrived_request arrived(line, headers, files);
        arrived.limits.token_cookie = "session";
        arrived.limits.allowed_origins = allowed_origins;
        try {
            arrived.admit();
        } catch (const streamld::api::problem& refused) {
            return std::string(refused.slug());
        }
        return {};
    }
};

std::string cache_rule(std::string_view line, const std::string& rule) {
    arrived_request arrived(line, cookie);
    arrived.limits.token_cookie = "session";
    arrived.admit();
    streamld::net::response answer;
    if (!rule.empty()) answer.set("Cache-Control", rule);
    arrived.request.add_common_headers(answer);
    return answer.headers;
}

} // namespace

BOOST_AUTO_TEST_SUITE(api_exchange_credential)

BOOST_FIXTURE_TEST_CASE(a_page_of_the_same_server_may_use_the_cookie, cookie_gateway) {
    BOOST_TEST(refusal_of("GET /streams/a", cookie + same_origin) == "");
    BOOST_TEST(refusal_of("HEAD /streams/a", cookie + same_origin) == "");
    const std::string own_page = "Origin: http://localhost\r\n";
    BOOST_TEST(refusal_of("GET /streams/a", cookie + own_page) == "");
    BOOST_TEST(refusal_of("POST /streams/a/events", cookie + own_page) == "");
}

BOOST_FIXTURE_TEST_CASE(a_request_that_any_site_can_cause_has_no_cookie, cookie_gateway) {
    for (const char* site : {"", "cross-site", "same-site", "none", "Same-Origin"})
        BOOST_TEST(
            refusal_of("GET /streams/a", cookie + "Sec-Fetch-Site: " + site + "\r\n") ==
                "unauthorized",
            site
        );
    BOOST_TEST(refusal_of("GET /streams/a", cookie) == "unauthorized");
    BOOST_TEST(refusal_of("POST /streams/a/events", cookie + same_origin) == "unauthorized");
    // It takes any Origin, and so must look at it.
    const std::string foreign = "Origin: https://foreign.example\r\n";
    BOOST_TEST(refusal_of("GET /metrics", cookie + foreign + same_origin) == "unauthorized");
}

BOOST_FIXTURE_TEST_CASE(another_origin_must_be_listed_by_name, cookie_gateway) {
    const std::string app = cookie + "Origin: https://app.example\r\n";
    BOOST_TEST(refusal_of("GET /streams/a", app) == "forbidden");

    allowed_origins = {"https://app.example"};
    BOOST_TEST(refusal_of("GET /streams/a", app) == "");
    BOOST_TEST(refusal_of("POST /streams/a/events", app) == "");

    allowed_origins = {"*"};
    BOOST_TEST(refusal_of("GET /streams/a", app) == "unauthorized");
    BOOST_TEST(refusal_of("POST /streams/a/events", app) == "unauthorized");
}

BOOST_FIXTURE_TEST_CASE(what_is_shown_on_purpose_counts_before_a_cookie, cookie_gateway) {
    const std::string old_cookie = "Cookie: session=a-token-of-last-year\r\n" + same_origin;
    const std::string token = "Authorization: Bearer reader-token-0001\r\n";

    BOOST_TEST(refusal_of("GET /streams/a", old_cookie) == "unauthorized");
    BOOST_TEST(refusal_of("GET /streams/a", old_cookie + token) == "");
    BOOST_TEST(refusal_of("GET /streams/a?access_token=reader-token-0001", old_cookie) == "");
    BOOST_TEST(
        refusal_of("GET /streams/a?access_token=wrong", cookie + same_origin) == "unauthorized"
    );
}

BOOST_FIXTURE_TEST_CASE(a_cookie_is_read_as_programs_write_it, cookie_gateway) {
    for (const char* value :
         {"with+and/in-base64==", "with%2Band%2Fin-base64%3D%3D", "\"with+and/in-base64==\""})
        for (const char* before : {"", "xsession=x; ", "session2=y;", "a; ; "})
            BOOST_TEST(
                refusal_of(
                    "GET /streams/a",
                    std::string{"Cookie: "} + before + "session=" + value + "\r\n" + same_origin
                ) == "",
                before << value
            );
}

BOOST_AUTO_TEST_CASE(an_answer_for_one_caller_stays_out_of_shared_caches) {
    const std::string line = "GET /streams?access%5Ftoken=x";

    BOOST_TEST(cache_rule(line, "no-cache") == "Cache-Control: private, no-cache\r\n");
    BOOST_TEST(cache_rule(line, "no-store") == "Cache-Control: no-store\r\n");
    BOOST_TEST(
        cache_rule(line, "public, max-age=3600") == "Cache-Control: private, max-age=3600\r\n"
    );
    BOOST_TEST(cache_rule("GET /streams?ticket=", "") == "Cache-Control: private\r\n");
    BOOST_TEST(cache_rule("GET /streams", "no-cache") == "Cache-Control: private, no-cache\r\n");
}

BOOST_AUTO_TEST_SUITE_END()
