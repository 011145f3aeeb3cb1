#include "store/common/encoding.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

using streamld::store::from_base64;
using streamld::store::sha256;
using streamld::store::to_base64;
using streamld::store::to_hex;

BOOST_AUTO_TEST_SUITE(store_encoding)

// https://www.rfc-editor.org/rfc/rfc4648#section-10
BOOST_AUTO_TEST_CASE(base64_has_its_padding_and_comes_back) {
    const std::string all("\0\xff\x7f\x80 \n", 6);
    for (const auto& [bytes, text] : std::initializer_list<std::pair<std::string, std::string>>{
             {"", ""},
             {"f", "Zg=="},
             {"fo", "Zm8="},
             {"foo", "Zm9v"},
             {"foobar", "Zm9vYmFy"},
             {all, "AP9/gCAK"}}) {
        BOOST_TEST(to_base64(bytes) == text);
        BOOST_TEST((from_base64(text) == bytes), text);
    }
}

BOOST_AUTO_TEST_CASE(what_is_not_base64_is_refused) {
    for (const auto* text :
         {"Zg", "Zg=", "Zg===", "Z===", "====", "Zm9v\n", " Zm9v", "Zm-_", "Zg==Zg=="})
        BOOST_TEST(!from_base64(text).has_value(), text);
}

// The example "abc" of FIPS 180-2.
BOOST_AUTO_TEST_CASE(sum_is_of_all_that_was_added) {
    sha256 sum;
    sum.add("a");
    sum.add("");
    sum.add("bc");

    BOOST_TEST(
        to_hex(sum.finish()) == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
    );
}

BOOST_AUTO_TEST_SUITE_END()
