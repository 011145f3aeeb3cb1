#include "auth/authenticator.hpp"

#include "support/gateway/signed_token.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <atomic>
#include <fstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

using streamld::auth::authenticator;
using streamld::auth::settings;
using streamld::tests::signed_token;

namespace {

const std::string first = "first-token-0001";
const std::string second = "second-token-002";

struct gateways_files {
    streamld::tests::temp_dir folder;
    settings files{folder.file("tokens"), folder.file("keys")};

    gateways_files() {
        write(files.tokens, first + " {}\n");
        write(files.jwt_keys, streamld::tests::jwt_secret);
    }

    static void write(const std::string& path, std::string_view text) {
        std::ofstream{path, std::ios::binary} << text;
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(auth_authenticator)

BOOST_AUTO_TEST_CASE(without_files_it_is_open_and_knows_nobody) {
    authenticator who{settings{}};

    BOOST_TEST(who.is_open());
    BOOST_TEST((who.identify(first) == nullptr));
    BOOST_TEST(who.reload({}).empty());
}

BOOST_FIXTURE_TEST_CASE(a_token_is_remembered, gateways_files) {
    authenticator who{files};
    const std::string token = signed_token(R"({"streamld":{}})");

    const auto allowed = who.identify(token);

    BOOST_TEST(!who.is_open());
    BOOST_REQUIRE(allowed);
    // Each look at the signature makes a new grant.
    BOOST_TEST((who.identify(token) == allowed));
}

BOOST_FIXTURE_TEST_CASE(a_remembered_token_ends_in_time, gateways_files) {
    authenticator who{files};
    const std::string token = signed_token(R"({"streamld":{}})");

    who.identify(token)->is_revoked = true; // As good as over.

    const auto asked_again = who.identify(token);
    BOOST_REQUIRE(asked_again);
    BOOST_TEST(!asked_again->is_revoked);
}

BOOST_FIXTURE_TEST_CASE(reload_takes_and_gives, gateways_files) {
    authenticator who{files};
    const auto held = who.identify(first);
    const auto claimed = who.identify(signed_token(R"({"streamld":{}})"));
    BOOST_TEST((who.identify(second) == nullptr));

    write(files.tokens, second + " {}\n");
    write(files.jwt_keys, "another secret of thirty-two bytes");
    BOOST_TEST(who.reload(files).empty());

    BOOST_TEST((who.identify(first) == nullptr));
    BOOST_TEST(held->is_revoked);
    BOOST_TEST((who.identify(second) != nullptr));
    // No new connection, but those that stand go on until `exp`.
    BOOST_TEST((who.identify(signed_token(R"({"streamld":{}})")) == nullptr));
    BOOST_TEST(!claimed->is_revoked);
}

BOOST_FIXTURE_TEST_CASE(
    a_token_taken_away_reaches_connections_from_before_other_reloads, gateways_files
) {
    authenticator who{files};
    const auto held = who.identify(first);
    BOOST_TEST(who.reload(files).empty());
    BOOST_TEST(!held->is_revoked);

    write(files.tokens, "# nobody\n");
    BOOST_TEST(who.reload(files).empty());

    BOOST_TEST(held->is_revoked);
}

BOOST_FIXTURE_TEST_CASE(a_fault_leaves_the_old_ones_in_force, gateways_files) {
    authenticator who{files};
    const auto held = who.identify(first);

    write(files.tokens, second + " {}\nhalf a li");

    BOOST_TEST(who.reload(files).size() == 1U);
    BOOST_TEST((who.identify(first) == held));
    BOOST_TEST(!held->is_revoked);
    BOOST_TEST((who.identify(second) == nullptr));
}

BOOST_FIXTURE_TEST_CASE(a_token_taken_away_is_gone_though_the_keys_are_faulty, gateways_files) {
    authenticator who{files};
    const auto held = who.identify(first);
    const std::string claimed = signed_token(R"({"streamld":{}})");

    write(files.tokens, second + " {}\n");
    write(files.jwt_keys, "{\"keys\":[{");
    const auto faults = who.reload(files);

    BOOST_REQUIRE(faults.size() == 1U);
    BOOST_TEST(faults.front().starts_with("--jwt-keys " + files.jwt_keys));
    BOOST_TEST(held->is_revoked);
    BOOST_TEST((who.identify(first) == nullptr));
    BOOST_TEST((who.identify(second) != nullptr));
    BOOST_TEST((who.identify(claimed) != nullptr));
}

BOOST_FIXTURE_TEST_CASE(a_key_taken_away_is_gone_though_the_tokens_are_faulty, gateways_files) {
    authenticator who{files};
    const auto held = who.identify(first);
    const std::string claimed = signed_token(R"({"streamld":{}})");
    BOOST_TEST((who.identify(claimed) != nullptr));

    write(files.tokens, "half a li");
    write(files.jwt_keys, "another secret of thirty-two bytes");
    const auto faults = who.reload(files);

    BOOST_REQUIRE(faults.size() == 1U);
    BOOST_TEST(faults.front().starts_with("--tokens " + files.tokens));
    BOOST_TEST((who.identify(claimed) == nullptr));
    BOOST_TEST((who.identify(first) == held));
    BOOST_TEST(!held->is_revoked);
}

BOOST_FIXTURE_TEST_CASE(shards_may_ask_while_it_reloads, gateways_files) {
    authenticator who{files};
    const std::string token = signed_token(R"({"streamld":{}})");
    std::atomic<int> refused{0};
    std::vector<std::thread> shards;
    for (int i = 0; i < 3; ++i)
        shards.emplace_back([&] {
            for (int n = 0; n < 300; ++n)
                if (!who.identify(first) || !who.identify(token)) ++refused;
        });

    for (int n = 0; n < 100; ++n)
        BOOST_TEST(who.reload(files).empty());
    for (std::thread& shard : shards)
        shard.join();

    BOOST_TEST(refused == 0);
}

BOOST_FIXTURE_TEST_CASE(a_reload_may_name_other_files, gateways_files) {
    authenticator who{files};
    const auto before = who.identify(first);
    const settings others{folder.file("others"), {}};
    write(others.tokens, second + " {}\n");

    BOOST_TEST(who.reload(others).empty());

    BOOST_TEST((who.identify(second) != nullptr));
    BOOST_TEST((who.identify(first) == nullptr));
    BOOST_TEST((who.identify(signed_token(R"({"streamld":{}})")) == nullptr));
    BOOST_TEST(before->is_revoked.load());
}

BOOST_FIXTURE_TEST_CASE(a_connection_can_change_its_token_with_each_request, gateways_files) {
    write(files.tokens, first + " {}\n" + second + " {}\n");
    authenticator who{files};
    streamld::auth::digest_memo memo;
    const std::vector<std::string> tokens{
        "",
        first,
        first,
        second,
        "first-token-0002",
        "first-token-0002",
        first,
        "first",
        "",
        first};

    for (const auto& token : tokens)
        BOOST_TEST((who.identify(token, nullptr, &memo) == who.identify(token)), token);
}

BOOST_FIXTURE_TEST_CASE(a_reload_removes_a_token_that_a_connection_repeats, gateways_files) {
    authenticator who{files};
    streamld::auth::digest_memo memo;
    BOOST_REQUIRE(who.identify(first, nullptr, &memo));

    write(files.tokens, second + " {}\n");
    BOOST_REQUIRE(who.reload(files).empty());

    BOOST_TEST(!who.identify(first, nullptr, &memo));
}

BOOST_AUTO_TEST_SUITE_END()
