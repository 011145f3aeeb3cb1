#include "cli/store/secret_columns.hpp"

#include <boost/test/unit_test.hpp>

using streamld::app::is_secret_column;

BOOST_AUTO_TEST_SUITE(cli_store_secret_columns)

BOOST_AUTO_TEST_CASE(passwords_and_keys_are_found_in_any_naming_style) {
    for (const char* name :
         {"password",
          "hashed_password",
          "PasswordHash",
          "user_pass",
          "salt",
          "API_KEY",
          "apiKey2",
          "accessToken",
          "client secret",
          "twofa_totp_key"})
        BOOST_TEST(is_secret_column(name), name);
}

BOOST_AUTO_TEST_CASE(similar_words_and_facts_about_a_secret_are_not) {
    for (const char* name :
         {"id",
          "passenger",
          "keywords",
          "monkey",
          "secretary",
          "input_tokens",
          "public_key",
          "passwordChangedAt",
          "must_change_passwd",
          "api_key_id",
          ""})
        BOOST_TEST(!is_secret_column(name), name);
}

BOOST_AUTO_TEST_SUITE_END()
