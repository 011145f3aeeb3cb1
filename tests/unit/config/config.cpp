#include "config/config.hpp"

#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <fstream>
#include <initializer_list>
#include <string>
#include <vector>

using streamld::app::config_result;
using streamld::app::read_config;

namespace {

config_result read(std::initializer_list<const char*> words) {
    const std::vector<const char*> all{words};
    return read_config(all);
}

} // namespace

BOOST_AUTO_TEST_SUITE(config_config)

BOOST_AUTO_TEST_CASE(the_defaults_are_sound_and_local) {
    const config_result result = read({});

    BOOST_TEST(result.faults.empty());
    BOOST_TEST(result.value.api.is_loopback);
    BOOST_TEST(to_string(result.value.listen.front()) == "127.0.0.1:8080");
    BOOST_TEST(result.value.shards >= 1U);
    BOOST_TEST(result.value.api.payload_bytes_max == 1048576U);
    BOOST_TEST(result.value.api.heartbeat.count() == 15000);
}

BOOST_AUTO_TEST_CASE(help_is_known_by_its_short_name_too) {
    BOOST_TEST(read({"--help"}).wants_help);
    BOOST_TEST(read({"-h"}).wants_help);
    BOOST_TEST(!read({}).wants_help);
}

BOOST_AUTO_TEST_CASE(every_setting_is_read) {
    const config_result result = read(
        {"--listen",
         "[::1]:0",
         "--store",
         "sqlite:x.db",
         "--shards=3",
         "--heartbeat",
         "1s",
         "--drain",
         "500ms",
         "--max-payload",
         "10",
         "--max-batch",
         "20",
         "--max-body",
         "30",
         "--poll-interval",
         "2m",
         "--public-url",
         "https://e.example/",
         "--insecure-open",
         "--allow-origin",
         "https://a.example",
         "--allow-origin",
         "https://b.example"}
    );

    // 2m is over what the poll interval may be; nothing else is wrong.
    BOOST_REQUIRE(result.faults.size() == 1U);
    BOOST_TEST(result.faults.front().starts_with("--poll-interval"));
    BOOST_TEST(to_string(result.value.listen.front()).starts_with("["));
    BOOST_TEST(result.value.shards == 3U);
    BOOST_TEST(result.value.api.drain.count() == 500);
    BOOST_TEST(result.value.api.body_bytes_max == 30U);
    BOOST_TEST(result.value.api.public_url == "https://e.example");
    BOOST_TEST(result.value.api.allowed_origins.size() == 2U);
}

BOOST_AUTO_TEST_CASE(names_of_hosts_are_kept_as_browsers_send_them) {
    const config_result result = read(
        {"--public-url",
         "https://bücher.example/",
         "--allow-origin=https://käse.example",
         "--insecure-open"}
    );

    BOOST_TEST(result.faults.empty());
    BOOST_TEST(result.value.api.public_url == "https://xn--bcher-kva.example");
    BOOST_TEST(result.value.api.allowed_origins.at(0) == "https://xn--kse-qla.example");
}

BOOST_AUTO_TEST_CASE(all_faults_are_told_at_once) {
    const config_result result = read(
        {"--listen",
         "nowhere",
         "--shards",
         "0",
         "--heartbeat",
         "soon",
         "--max-payload",
         "-1",
         "--log-level",
         "loud"}
    );

    BOOST_TEST(result.faults.size() == 5U);
}

BOOST_AUTO_TEST_CASE(compression_is_off_unless_it_is_asked_for) {
    BOOST_TEST(!read({}).value.api.may_deflate_websockets);
    BOOST_TEST(read({"--websocket-compression", "on"}).value.api.may_deflate_websockets);
    BOOST_TEST(read({"--websocket-compression", "yes"}).faults.size() == 1U);
}

BOOST_AUTO_TEST_CASE(beyond_loopback_it_wants_to_be_told_twice) {
    BOOST_TEST(read({"--listen", "0.0.0.0:80"}).faults.size() == 1U);
    BOOST_TEST(read({"--listen", "0.0.0.0:80", "--insecure-open"}).faults.empty());
    BOOST_TEST(read({"--listen", "0.0.0.0:80", "--insecure-open=true"}).faults.empty());
    BOOST_TEST(read({"--listen", "0.0.0.0:80", "--insecure-open=0"}).faults.size() == 1U);
}

BOOST_AUTO_TEST_CASE(an_open_gateway_accepts_only_a_local_public_url) {
    for (const char* url :
         {"http://localhost:5173/live",
          "https://App.localhost.",
          "http://127.0.0.2",
          "http://[::1]:80"})
        BOOST_TEST(read({"--public-url", url}).faults.empty(), url);
    for (const char* url :
         {"https://e.example",
          "http://localhost.example",
          "http://127.0.0.1.example",
          "http://10.0.0.1"})
        BOOST_TEST(read({"--public-url", url}).faults.size() == 1U, url);
}

BOOST_AUTO_TEST_CASE(with_credentials_it_serves_beyond_loopback) {
    const streamld::tests::temp_dir folder;
    const std::string tokens = folder.file("tokens");
    std::ofstream{tokens} << "3f9a0c27d1e84b56 {}\n";

    const config_result result = read(
        {"--listen",
         "0.0.0.0:80",
         "--tokens",
         tokens.c_str(),
         "--public-url",
         "https://events.example/"}
    );

    BOOST_TEST(result.faults.empty());
    BOOST_TEST(result.value.credentials.are_given());
    const std::vector<std::string> audiences{"https://events.example", "https://events.example/"};
    BOOST_TEST(result.value.credentials.claims.audience.names == audiences);
    BOOST_TEST(!result.value.credentials.claims.audience.is_required);
    const std::string text = streamld::app::describe(result.value);
    BOOST_TEST(text.find("tokens = " + tokens + "\n") != std::string::npos);
    BOOST_TEST(text.find("3f9a") == std::string::npos);
}

BOOST_AUTO_TEST_CASE(each_file_of_credentials_that_is_not_sound_is_a_fault) {
    const config_result result =
        read({"--tokens", "/nowhere/tokens", "--jwt-keys=/nowhere/keys", "--jwt-audience", "us"});

    BOOST_REQUIRE(result.faults.size() == 2U);
    BOOST_TEST(result.faults[0] == "--tokens /nowhere/tokens: No such file or directory");
    BOOST_TEST(result.faults[1] == "--jwt-keys /nowhere/keys: No such file or directory");
    BOOST_TEST(result.value.credentials.claims.audience.names == std::vector<std::string>{"us"});
    BOOST_TEST(result.value.credentials.claims.audience.is_required);
}

// As in --tokens "$TOKENS" without such a variable.
BOOST_AUTO_TEST_CASE(a_file_without_a_name_does_not_leave_the_gateway_open) {
    BOOST_TEST(read({"--tokens", ""}).faults.size() == 1U);
    BOOST_TEST(read({"--jwt-keys", ""}).faults.size() == 1U);
    BOOST_TEST(!read({}).value.credentials.are_given());
}

// As in --jwt-keys $SECRET, without quotes around a passphrase.
BOOST_AUTO_TEST_CASE(a_piece_of_a_secret_is_not_shown) {
    for (const std::string& fault : read({"--jwt-keys", "correct", "horse", "battery"}).faults)
        for (const auto* word : {"correct", "horse", "battery"})
            BOOST_TEST(fault.find(word) == std::string::npos, fault);
}

BOOST_AUTO_TEST_CASE(an_unknown_or_shortened_setting_is_a_fault) {
    BOOST_TEST(read({"--shard", "2"}).faults.size() == 1U);
    BOOST_TEST(read({"stray"}).faults.at(0) == "'stray' is not an option");
    BOOST_TEST(read({"--store", "ftp:x"}).faults.size() == 1U);
}

BOOST_AUTO_TEST_CASE(what_check_prints_is_a_file_that_says_the_same) {
    const streamld::tests::temp_dir folder;
    const std::string path = folder.file("printed.conf");
    const std::string printed = streamld::app::describe(read({"--listen=[::1]:81",
                                                              "--store=host=db password='a b'",
                                                              "--public-url=https://e.example",
                                                              "--insecure-open",
                                                              "--allow-origin=https://a.example",
                                                              "--allow-origin=https://b.example",
                                                              "--heartbeat=7s",
                                                              "--shards=3"})
                                                            .value);
    std::ofstream{path} << printed;

    const config_result again = read({"--config", path.c_str()});

    BOOST_TEST(again.faults.empty());
    BOOST_TEST(streamld::app::describe(again.value) == printed);
    BOOST_TEST(printed.find("a b") == std::string::npos);
    BOOST_TEST(again.value.credentials.claims.audience.names.size() == 2U);
}

BOOST_AUTO_TEST_CASE(a_reload_takes_what_may_change_and_names_the_rest) {
    streamld::app::config in_force = read({"--store=sqlite:a.db", "--heartbeat=7s"}).value;

    const auto change = streamld::app::take_changes(
        read({"--store=sqlite:b.db", "--heartbeat=8s", "--allow-origin=https://a.example"}).value,
        in_force
    );

    const std::vector<std::string> taken{"allow-origin", "heartbeat"};
    const std::vector<std::string> need_restart{"store"};
    BOOST_TEST(change.taken == taken);
    BOOST_TEST(change.need_restart == need_restart);
    BOOST_TEST(in_force.api.heartbeat.count() == 8000);
    BOOST_TEST(in_force.store_url == "sqlite:a.db");
}

// Else a script that loses a line would open the gateway to everybody.
BOOST_AUTO_TEST_CASE(a_reload_does_not_open_a_gateway_that_asks_for_tokens) {
    const streamld::tests::temp_dir folder;
    const std::string tokens = folder.file("tokens");
    std::ofstream{tokens} << "3f9a0c27d1e84b56 {}\n";
    streamld::app::config in_force = read({"--tokens", tokens.c_str()}).value;

    const auto change = streamld::app::take_changes(read({}).value, in_force);

    BOOST_TEST(change.need_restart == std::vector<std::string>{"tokens"});
    BOOST_TEST(in_force.credentials.tokens == tokens);
}

BOOST_AUTO_TEST_SUITE_END()
