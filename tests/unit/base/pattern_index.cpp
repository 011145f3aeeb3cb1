// The index finds exactly the patterns that match, and tries few of the others.

#include "base/pattern_index.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <string>
#include <vector>

using streamld::name_pattern;
using streamld::pattern_index;

namespace {

/// All strings of `a`, `b` and `*` with at most five characters.
std::vector<std::string> short_strings() {
    std::vector<std::string> all{""};
    for (std::size_t i = 0; all[i].size() < 5; ++i)
        for (const char next : {'a', 'b', '*'})
            all.push_back(all[i] + next);
    return all;
}

std::vector<std::size_t>
indexed_matches(const pattern_index<std::size_t>& index, const std::string& name) {
    std::vector<std::size_t> found;
    index.visit(name, [&found](std::size_t value) { found.push_back(value); });
    std::ranges::sort(found);
    return found;
}

} // namespace

BOOST_AUTO_TEST_SUITE(base_pattern_index)

BOOST_AUTO_TEST_CASE(each_matching_pattern_is_found_once) {
    const auto strings = short_strings();
    std::vector<name_pattern> patterns;
    for (const std::string& text : strings) {
        patterns.push_back(name_pattern::of(text));
        patterns.push_back(name_pattern::under(text));
    }
    pattern_index<std::size_t> index;
    for (std::size_t i = 0; i < patterns.size(); ++i)
        index.add(patterns[i], i);

    for (const std::string& name : strings) {
        std::vector<std::size_t> expected;
        for (std::size_t i = 0; i < patterns.size(); ++i)
            if (patterns[i].has(name)) expected.push_back(i);
        BOOST_TEST(indexed_matches(index, name) == expected, "the name " << name);
    }
}

BOOST_AUTO_TEST_CASE(remove_undoes_one_add) {
    const auto pattern = name_pattern::of("a*b*c");
    const std::vector<std::size_t> values{1, 1, 2, 3};
    pattern_index<std::size_t> index;
    for (const std::size_t value : values)
        index.add(pattern, value);

    for (auto left = values; !left.empty(); left.erase(left.begin())) {
        BOOST_TEST(indexed_matches(index, "abc") == left);
        index.remove(pattern, left.front());
    }
    BOOST_TEST(index.empty());
}

BOOST_AUTO_TEST_CASE(patterns_that_do_not_match_are_not_tried) {
    for (const std::string form :
         {"u#.*",
          "*.u#",
          "*.u#.*",
          "*u#*",
          "orders.*.u#",
          "u#.*.created",
          "orders.*.u#.*.created",
          "*.of.somebody.*.u#.*"}) {
        pattern_index<std::size_t> index;
        for (std::size_t user = 0; user < 2000; ++user) {
            auto text = form;
            index.add(
                name_pattern::of(text.replace(text.find('#'), 1, std::to_string(user))), user
            );
        }

        std::size_t matched = 0;
        const auto tried =
            index.visit("orders.of.somebody.else.created", [&matched](std::size_t) { ++matched; });

        BOOST_TEST(matched == 0U, form);
        BOOST_TEST(tried <= 2U, form << " was tried " << tried << " times");
    }
}

BOOST_AUTO_TEST_SUITE_END()
