#include "store/common/file_kind.hpp"

#include <boost/test/unit_test.hpp>

#include <random>
#include <string>

BOOST_AUTO_TEST_SUITE(store_file_kind)

using streamld::store::classify_file;
using streamld::store::file_kind;

BOOST_AUTO_TEST_CASE(logs_are_text_even_if_they_begin_like_a_signature) {
    for (const char* log :
         {"x^2 + y^2 caf\xe9 ok\n",
          "\x02T=21\xb0\x03\r\n\x02T=22\xb0\x03\r\n\x02T=23\xb0\x03\r\n\x02T=24",
          "BZh is a name\n",
          "compiling\n\x01\x02\x03\xff\xfe\xfd\xfc and more\n",
          "\x1b[1m\x0f\b\a\rRen\xe9 \xe9t\xe9 \xe9 fini\n",
          "\xcf\xf0\xe8\xe2\xe5\xf2 \xec\xe8\xf0\n",
          "8=FIX\x01\x02 \xe6\x97\xa5\xe6\x9c"})
        BOOST_TEST(classify_file(log).is == file_kind::text, log);
}

BOOST_AUTO_TEST_CASE(random_data_is_not_text_and_no_prefix_contradicts_the_whole) {
    std::mt19937 random(1);
    for (int round = 0; round < 300; ++round) {
        std::string bytes;
        bool was_refused = false;
        while (bytes.size() < streamld::store::file_kind_bytes) {
            bytes += static_cast<char>(random());
            const bool is_refused = classify_file(bytes).is != file_kind::text;
            BOOST_REQUIRE(is_refused || !was_refused);
            was_refused = is_refused;
        }
        BOOST_REQUIRE(was_refused);
    }
}

BOOST_AUTO_TEST_SUITE_END()
