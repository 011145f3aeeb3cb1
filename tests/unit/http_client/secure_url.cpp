#include "http_client/secure_url.hpp"

#include <boost/test/unit_test.hpp>

using streamld::http_client::is_loopback_url;

BOOST_AUTO_TEST_SUITE(http_client_secure_url)

BOOST_AUTO_TEST_CASE(localhost_and_loopback_addresses_are_local) {
    for (const char* url :
         {"http://localhost",
          "https://LOCALHOST:8443/a",
          "http://127.0.0.1:8080",
          "http://127.8.9.1",
          "http://[::1]:8080"})
        BOOST_TEST(is_loopback_url(url), url);
}

BOOST_AUTO_TEST_CASE(a_name_that_only_begins_like_a_local_one_is_not_local) {
    for (const char* url :
         {"http://localhost.example.com",
          "http://localhost2:8080",
          "http://127.example.com",
          "http://127.0.0.1.example.com",
          "http://localhost@example.com",
          "http://[::1:2]",
          ""})
        BOOST_TEST(!is_loopback_url(url), url);
}

BOOST_AUTO_TEST_SUITE_END()
