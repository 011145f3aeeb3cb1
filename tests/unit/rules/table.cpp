#include "rules/table.hpp"

#include "config/rule_text.hpp"

#include <boost/test/unit_test.hpp>

using streamld::rules::scope_range;
using streamld::rules::source;

namespace {

struct written_rules {
    /// What has changed, with a `-` before what is gone.
    std::string
    put(source from, const scope_range& range, std::initializer_list<const char*> texts) {
        std::vector<streamld::store::retention_rule> rules;
        for (const char* const text : texts)
            rules.push_back(streamld::app::parse_rule(text));
        std::string changes;
        for (const auto& change : table.replace(from, range, rules))
            changes += (change.is_removed ? "-" : "+") + change.scope.name;
        return changes;
    }

    [[nodiscard]] std::string rule_for(std::string_view stream) const {
        const auto found = table.rule_for(stream);
        return found ? streamld::app::rule_text(found->rule) : "";
    }

    streamld::rules::table<streamld::store::retention_rule> table;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(rules_table, written_rules)

BOOST_AUTO_TEST_CASE(the_narrowest_rule_holds_and_of_equals_the_stores) {
    put(source::store, {true}, {"a*?count=1", "ab*?count=2", "abcd*?count=3"});
    put(source::configuration, {true}, {"ab*?count=4", "abx*?count=5"});
    put(source::configuration, {false}, {"abcde?keep-all"});

    BOOST_TEST(rule_for("ac") == "a*?count=1");
    BOOST_TEST(rule_for("abce") == "ab*?count=2");
    BOOST_TEST(rule_for("abcd") == "abcd*?count=3");
    BOOST_TEST(rule_for("abxy") == "abx*?count=5");
    BOOST_TEST(rule_for("abcde") == "abcde?keep-all");
    BOOST_TEST(rule_for("b") == "");
    BOOST_TEST(table.size(true) == 4U);
}

BOOST_AUTO_TEST_CASE(a_page_replaces_its_own_range_alone) {
    put(source::store, {}, {"a?age=1s", "b?age=1s", "d?age=1s", "e?age=1s", "f?age=1s", "g?age=1s"}
    );

    const auto changes =
        put(source::store, {false, "b", "g"}, {"c?age=1s", "d?age=1s", "e?age=2s"});

    BOOST_TEST(changes == "-b+c+e-f");
    BOOST_TEST(table.size(false) == 5U);
}

BOOST_AUTO_TEST_CASE(the_list_merges_both_sources_and_starts_with_the_prefixes) {
    put(source::store, {true}, {"c*?count=1", "e*?count=2"});
    put(source::configuration, {true}, {"b*?count=3", "c*?count=4", "d*?count=5", "f*?count=6"});
    put(source::store, {false}, {"a?count=7"});

    const std::string expected = "315267";
    for (std::size_t limit = 0; limit <= expected.size() + 1; ++limit) {
        std::string counts;
        for (const auto& each : table.list(limit))
            counts += std::to_string(each.rule.count.value());
        BOOST_TEST(counts == expected.substr(0, limit));
    }
}

BOOST_AUTO_TEST_CASE(a_swap_keeps_the_rules_of_the_other_source) {
    put(source::store, {true}, {"a*?count=1"});
    put(source::store, {false}, {"a?count=2"});
    put(source::configuration, {true}, {"a*?count=3"});

    decltype(table) empty;
    table.swap(source::store, empty);

    BOOST_TEST(rule_for("a") == "a*?count=3");
}

BOOST_AUTO_TEST_SUITE_END()
