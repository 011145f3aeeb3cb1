#include "auth/origin.hpp"

#include <boost/test/unit_test.hpp>

#include <optional>
#include <string>
#include <vector>

using streamld::auth::access_rules;
using streamld::auth::is_origin_rule;
using streamld::auth::origin_verdict;

namespace {

struct guarded_server {
    std::string public_url = "https://events.example";
    std::vector<std::string> allowed{"https://app.example", "http://localhost:3000"};
    bool is_loopback = true;

    [[nodiscard]] access_rules rules() const {
        return access_rules{public_url, allowed, is_loopback};
    }

    [[nodiscard]] bool takes_host(std::optional<std::string_view> host) const {
        return streamld::auth::is_host_allowed(host, rules());
    }

    [[nodiscard]] origin_verdict
    judge(std::string_view origin, std::string_view host = "localhost:8080") const {
        return streamld::auth::judge_origin(origin, host, rules());
    }
};

} // namespace

BOOST_TEST_DONT_PRINT_LOG_VALUE(origin_verdict)

BOOST_AUTO_TEST_SUITE(auth_origin)

BOOST_AUTO_TEST_CASE(loopback_names_pass_with_any_port) {
    const guarded_server server;

    for (const auto* host :
         {"localhost",
          "LocalHost:1",
          "127.0.0.1:8080",
          "[::1]",
          "[::1]:9",
          "localhost.:8080",
          "events.example",
          "events.example:8443"})
        BOOST_TEST(server.takes_host(host), host);
    BOOST_TEST(server.takes_host(std::nullopt));
}

BOOST_AUTO_TEST_CASE(a_name_pointed_at_loopback_does_not) {
    const guarded_server server;

    for (const auto* host :
         {"evil.example",
          "localhost.evil.example",
          "127.0.0.1.nip.io",
          "localhost:8080@evil",
          "127.0.0.2",
          "[::2]",
          "[::1"})
        BOOST_TEST(!server.takes_host(host), host);
}

BOOST_AUTO_TEST_CASE(a_server_opened_on_purpose_takes_any_host) {
    guarded_server server;
    server.is_loopback = false;
    server.public_url = "";

    BOOST_TEST(server.takes_host("anything.example"));
}

BOOST_AUTO_TEST_CASE(one_that_knows_its_public_name_takes_no_other_public_name) {
    guarded_server server;
    server.is_loopback = false;

    for (const auto* host :
         {"events.example", "localhost:8080", "gateway:8080", "172.18.0.3:8080", "[fd00::3]:8080"})
        BOOST_TEST(server.takes_host(host), host);
    for (const auto* host : {"evil.example", "localhost.evil.example:8080", "172.18.0.3.nip.io"})
        BOOST_TEST(!server.takes_host(host), host);
}

BOOST_AUTO_TEST_CASE(same_origin_is_host_or_public_url) {
    const guarded_server server;

    BOOST_TEST((server.judge("http://localhost:8080") == origin_verdict::same_origin));
    BOOST_TEST((server.judge("https://events.example") == origin_verdict::same_origin));
    BOOST_TEST(
        (server.judge("https://events.example", "events.example") == origin_verdict::same_origin)
    );
    BOOST_TEST((server.judge("http://127.0.0.1", "127.0.0.1:80") == origin_verdict::same_origin));
}

// Anybody on the way can write a page that comes without TLS.
BOOST_AUTO_TEST_CASE(a_page_without_tls_is_not_the_public_urls) {
    guarded_server server;
    for (const auto* port : {"", ":8443"}) {
        server.public_url = std::string{"https://events.example"} + port;
        const std::string page = std::string{"http://events.example"} + port;

        BOOST_TEST((server.judge(page, "events.example") == origin_verdict::refused));
        BOOST_TEST((server.judge(page, page.substr(7)) == origin_verdict::refused));
        BOOST_TEST((server.judge(server.public_url, page.substr(7)) == origin_verdict::same_origin)
        );
    }
    // Its own port, without the proxy.
    BOOST_TEST(
        (server.judge("http://events.example:8080", "events.example:8080") ==
         origin_verdict::same_origin)
    );
}

BOOST_AUTO_TEST_CASE(an_origin_may_be_typed_in_other_ways) {
    guarded_server server;
    for (const auto* typed :
         {"https://app.example",
          "https://app.example/",
          "https://app.example.",
          "HTTPS://App.Example:443",
          "https://app.example:0443/",
          "https://app.example:"}) {
        server.allowed = {typed};

        BOOST_TEST(is_origin_rule(typed), typed);
        BOOST_TEST((server.judge("https://app.example") == origin_verdict::listed), typed);
        BOOST_TEST((server.judge("http://app.example") == origin_verdict::refused), typed);
    }
}

BOOST_AUTO_TEST_CASE(what_no_page_can_come_from_is_no_origin) {
    for (const auto* typed :
         {"",
          "app.example",
          "https://",
          "https://*",
          "https://*.",
          "https://app*.example",
          "https://app.*",
          "https://app.example/path",
          "https://me@app.example",
          "https://app.example:99999",
          "ftp://app.example",
          "wss://app.example",
          "capacitor://localhost/index.html"})
        BOOST_TEST(!is_origin_rule(typed), typed);
}

BOOST_AUTO_TEST_CASE(a_star_in_front_stands_for_every_name_below) {
    guarded_server server;
    for (const auto* typed : {"https://*.app.example", "https://*.APP.example.:443/"}) {
        server.allowed = {typed};

        BOOST_TEST(is_origin_rule(typed), typed);
        for (const auto* origin : {"https://a.app.example", "https://a.b.app.example"})
            BOOST_TEST((server.judge(origin) == origin_verdict::listed), origin);
        for (const auto* origin :
             {"https://app.example",
              "https://myapp.example",
              "https://.app.example",
              "http://a.app.example",
              "https://a.app.example:8443",
              "https://a.app.example.org",
              "https://a.app.exampl"})
            BOOST_TEST((server.judge(origin) == origin_verdict::refused), origin);
    }
}

BOOST_AUTO_TEST_CASE(a_star_behind_stands_for_every_port) {
    guarded_server server;
    server.allowed = {"http://localhost:*"};

    BOOST_TEST(is_origin_rule("http://localhost:*"));
    BOOST_TEST((server.judge("http://localhost:5173") == origin_verdict::listed));
    BOOST_TEST((server.judge("http://localhost") == origin_verdict::listed));
    BOOST_TEST((server.judge("https://localhost:5173") == origin_verdict::refused));
    BOOST_TEST((server.judge("http://localhost.example:5173") == origin_verdict::refused));
}

BOOST_AUTO_TEST_CASE(apps_and_extensions_have_origins_too) {
    for (const auto* origin :
         {"capacitor://localhost",
          "tauri://localhost",
          "chrome-extension://abcdefghijklmnopabcdefghijklmnop",
          "moz-extension://1b4e28ba-2fa1-11d2-883f-0016d3cca427",
          "app://.",
          "file://",
          "null"}) {
        guarded_server server;
        BOOST_TEST((server.judge(origin, "localhost") == origin_verdict::refused), origin);

        server.allowed = {origin};

        BOOST_TEST(is_origin_rule(origin), origin);
        BOOST_TEST((server.judge(origin) == origin_verdict::listed), origin);
        BOOST_TEST((server.judge("capacitor://other") == origin_verdict::refused), origin);
        BOOST_TEST((server.judge("https://any.example") == origin_verdict::refused), origin);
    }
}

BOOST_AUTO_TEST_CASE(names_are_written_as_browsers_send_them) {
    using streamld::auth::to_ascii_url;
    const std::string expected = "https://xn--bcher-kva.example:8443/a";

    BOOST_TEST(to_ascii_url("https://bücher.example:8443/a").value() == expected);
    BOOST_TEST(to_ascii_url("https://BÜCHER.example:8443/a").value() == expected);
    // As macOS writes it: a u, and two dots for the letter before.
    BOOST_TEST(
        to_ascii_url("https://bu\xcc\x88"
                     "cher.example:8443/a")
            .value() == expected
    );
    BOOST_TEST(to_ascii_url("https://my_app.example/").value() == "https://my_app.example/");
    BOOST_TEST(!to_ascii_url("https://b\xfc"
                             "cher.example")); // Latin-1.
}

BOOST_AUTO_TEST_CASE(listed_origins_are_compared_whole) {
    const guarded_server server;

    BOOST_TEST((server.judge("https://app.example") == origin_verdict::listed));
    BOOST_TEST((server.judge("https://APP.example:443") == origin_verdict::listed));
    BOOST_TEST((server.judge("http://localhost:3000") == origin_verdict::listed));
}

BOOST_AUTO_TEST_CASE(every_other_origin_is_refused) {
    const guarded_server server;

    for (const auto* origin :
         {"null",
          "",
          "https://app.example.evil",
          "http://app.example",
          "https://app.example:8443",
          "http://localhost:8081",
          "http://127.0.0.1:8080",
          "https://app.example/",
          "file://",
          "ftp://app.example"})
        BOOST_TEST((server.judge(origin) == origin_verdict::refused), origin);
}

BOOST_AUTO_TEST_CASE(no_origin_is_no_browser) {
    const guarded_server server;

    const auto verdict = streamld::auth::judge_origin(std::nullopt, "localhost", server.rules());

    BOOST_TEST((verdict == origin_verdict::absent));
}

BOOST_AUTO_TEST_CASE(a_star_lists_every_site_but_not_null_and_no_cookies) {
    guarded_server server;
    server.allowed = {"*"};

    for (const auto* origin : {"https://any.example", "chrome-extension://abcdefghijklmnop"})
        BOOST_TEST((server.judge(origin) == origin_verdict::listed), origin);
    BOOST_TEST((server.judge("null") == origin_verdict::refused));
    for (const auto& [name, value] :
         streamld::auth::cors_headers("https://any.example", server.rules()))
        BOOST_TEST(name != "Access-Control-Allow-Credentials");
}

BOOST_AUTO_TEST_CASE(null_is_anybodys_and_gets_no_cookies) {
    guarded_server server;
    server.allowed = {"null"};

    for (const auto& [name, value] : streamld::auth::cors_headers("null", server.rules()))
        BOOST_TEST(name != "Access-Control-Allow-Credentials");
}

BOOST_AUTO_TEST_CASE(a_preflight_is_answered_with_what_it_asks_for) {
    streamld::auth::preflight asked;
    asked.headers = "baggage,sentry-trace";
    asked.asks_for_private_network = true;
    std::string allowed;
    bool allows_private_network = false;
    for (const auto& [name, value] : streamld::auth::preflight_headers(asked)) {
        if (name == "Access-Control-Allow-Headers") allowed = value;
        if (name == "Access-Control-Allow-Private-Network") allows_private_network = true;
    }

    for (const auto* header :
         {"Authorization",
          "Cache-Control",
          "Content-Type",
          "Idempotency-Key",
          "If-Match",
          "If-None-Match",
          "Last-Event-ID",
          "StreamLD-Key",
          "Accept",
          "baggage",
          "sentry-trace"})
        BOOST_TEST(allowed.find(header) != std::string::npos, header);
    BOOST_TEST(allows_private_network);
}

BOOST_AUTO_TEST_CASE(a_remembered_host_is_checked_again_when_any_input_changes) {
    streamld::auth::host_memo memo;
    const auto passes = [&memo](std::string_view host, const std::string& url, bool is_loopback) {
        return memo.is_allowed(host, {url, {}, is_loopback});
    };

    BOOST_TEST(passes("a.example", "https://a.example", true));
    BOOST_TEST(!passes("b.example", "https://a.example", true));
    BOOST_TEST(!passes("b.example", "https://a.example", true));
    BOOST_TEST(!passes("a.example", "https://b.example", true));
    BOOST_TEST(passes("a.example", "", false));
    BOOST_TEST(!passes("a.example", "", true));
}

BOOST_AUTO_TEST_SUITE_END()
