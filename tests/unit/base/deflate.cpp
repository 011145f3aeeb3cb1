#include "base/deflate.hpp"

#include <boost/test/unit_test.hpp>

#include <random>
#include <string>
#include <string_view>

namespace {

using streamld::deflate_message;
using streamld::inflate_message;
using streamld::inflation_fault;
using std::string_view_literals::operator""sv;

std::string inflated(std::string_view compressed) {
    std::string message{compressed};
    const auto fault = inflate_message(message, 10'000'000);
    return fault ? "a fault" : message;
}

std::string noise(std::size_t bytes) {
    std::minstd_rand random{1};
    std::string text(bytes, '\0');
    for (char& each : text)
        each = static_cast<char>(random() >> 8);
    return text;
}

} // namespace

BOOST_AUTO_TEST_SUITE(base_deflate)

BOOST_AUTO_TEST_CASE(the_examples_of_the_rfc) {
    BOOST_TEST(inflated("\xf2\x48\xcd\xc9\xc9\x07\x00"sv) == "Hello");
    BOOST_TEST(inflated("\x00\x05\x00\xfa\xff\x48\x65\x6c\x6c\x6f\x00"sv) == "Hello");
    BOOST_TEST(inflated("\xf3\x48\xcd\xc9\xc9\x07\x00\x00"sv) == "Hello"); // A final block.
    BOOST_TEST(inflated("\xf2\x48\x05\x00\x00\x00\xff\xff\xca\xc9\xc9\x07\x00"sv) == "Hello");
    BOOST_TEST(inflated("\x00"sv).empty());
}

BOOST_AUTO_TEST_CASE(any_block_may_be_final) {
    BOOST_TEST(inflated("\xf2\x48\xcd\xc9\xc9\x07\x00\x00\x00\xff\xff\x01"sv) == "Hello");
    BOOST_TEST(inflated("\xf3\x48\xcd\xc9\xc9\x07\x00\xf2\x00\x11\x00\x00"sv) == "HelloHello");
}

BOOST_AUTO_TEST_CASE(what_was_deflated_inflates_to_the_same) {
    for (const std::size_t size : {0U, 1U, 255U, 16U * 1024, 16U * 1024 + 1, 1'000'000U}) {
        BOOST_TEST((inflated(deflate_message(std::string(size, 'x'))) == std::string(size, 'x')));
        BOOST_TEST((inflated(deflate_message(noise(size))) == noise(size)));
    }
}

BOOST_AUTO_TEST_CASE(each_message_stands_for_itself) {
    const std::string text = R"({"@type":"ReplicationFrame","cursor":1})";

    BOOST_TEST(deflate_message(text) == deflate_message(text));
}

BOOST_AUTO_TEST_CASE(no_more_is_made_than_is_allowed) {
    std::string exact = deflate_message(std::string(50'000, 'x'));
    std::string over = deflate_message(std::string(50'001, 'x'));
    std::string bomb = deflate_message(std::string(std::size_t{100} << 20, 'x'));

    BOOST_TEST(!inflate_message(exact, 50'000).has_value());
    BOOST_TEST(exact.size() == 50'000U);
    BOOST_TEST((inflate_message(over, 50'000) == inflation_fault::too_large));
    BOOST_TEST((inflate_message(bomb, 50'000) == inflation_fault::too_large));
}

BOOST_AUTO_TEST_CASE(what_is_no_deflate_or_was_cut_is_malformed) {
    const std::string whole = deflate_message(noise(1000));
    for (const std::string_view bytes : {"\xff\xff"sv, std::string_view{whole}.substr(0, 500)}) {
        std::string message{bytes};
        BOOST_TEST((inflate_message(message, 10'000) == inflation_fault::malformed));
    }
    // The next one is not touched by it.
    BOOST_TEST(inflated(deflate_message("sound")) == "sound");
}

BOOST_AUTO_TEST_SUITE_END()
