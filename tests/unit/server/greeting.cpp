#include "server/greeting.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <vector>

using streamld::app::greeting;
using streamld::app::greeting_facts;
using streamld::net::listen_address;
using streamld::net::parse_listen_address;

namespace {

std::string greeting_at(const std::vector<std::string>& addresses, greeting_facts facts = {}) {
    std::vector<listen_address> all;
    for (const std::string& each : addresses)
        all.push_back(parse_listen_address(each).value());
    facts.addresses = all;
    return greeting(facts);
}

bool has(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

} // namespace

BOOST_AUTO_TEST_SUITE(server_greeting)

BOOST_AUTO_TEST_CASE(an_open_gateway_says_nothing_of_tokens) {
    const std::string text = greeting_at({"127.0.0.1:8080"});

    BOOST_TEST(text.starts_with("listening on http://127.0.0.1:8080\n"));
    BOOST_TEST(has(text, "ws://127.0.0.1:8080/replication"));
    BOOST_TEST(!has(text, "TOKEN"));
}

BOOST_AUTO_TEST_CASE(a_mirror_suggests_no_publish_command) {
    const std::string text = greeting_at({"127.0.0.1:8080"}, {.is_mirror = true});

    BOOST_TEST(has(text, "publish to the upstream"));
    BOOST_TEST(!has(text, "--json"));
}

BOOST_AUTO_TEST_CASE(each_command_shows_where_a_token_goes) {
    const std::string text = greeting_at({"127.0.0.1:8080"}, {.asks_for_tokens = true});

    const std::string header = "-H 'Authorization: Bearer TOKEN'";
    BOOST_TEST(has(text, "curl " + header + " --json"));
    BOOST_TEST(has(text, "curl " + header + " -N"));
    BOOST_TEST(has(text, "wscat " + header));
}

BOOST_AUTO_TEST_CASE(an_address_that_stands_for_all_is_no_link) {
    BOOST_TEST(greeting_at({"0.0.0.0:80"}).starts_with("listening on http://127.0.0.1:80\n"));
    BOOST_TEST(greeting_at({"[::]:80"}).starts_with("listening on http://[::1]:80\n"));
}

BOOST_AUTO_TEST_CASE(commands_ask_where_clients_reach_it) {
    const std::string behind_proxy =
        greeting_at({"127.0.0.1:8080"}, {.public_url = "https://example.com/events"});
    const std::string with_tls = greeting_at({"unix:/s", "127.0.0.1:443"}, {.is_secure = true});
    const std::string socket_only = greeting_at({"unix:/run/s.sock"});

    BOOST_TEST(has(behind_proxy, "'wss://example.com/events/replication?"));
    BOOST_TEST(with_tls.starts_with("listening on unix:/s\nlistening on https://127.0.0.1:443\n"));
    BOOST_TEST(has(with_tls, "dashboard: https://127.0.0.1:443/\n"));
    BOOST_TEST(has(socket_only, "curl --unix-socket /run/s.sock -N"));
    BOOST_TEST(!has(socket_only, "dashboard"));
}

BOOST_AUTO_TEST_CASE(a_container_says_what_its_host_needs) {
    const std::string plain = greeting_at({"127.0.0.1:8080"}, {.is_in_container = true});
    const std::string published = greeting_at({"0.0.0.0:8080"}, {.is_in_container = true});

    BOOST_TEST(has(plain, "serve --listen 0.0.0.0:8080 --insecure-open"));
    BOOST_TEST(has(published, "--public-url"));
    BOOST_TEST(!has(published, "--insecure-open"));
    BOOST_TEST(!has(greeting_at({"127.0.0.1:8080"}), "container"));
}

BOOST_AUTO_TEST_SUITE_END()
