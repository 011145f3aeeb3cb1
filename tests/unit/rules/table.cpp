#include "rules/table.hpp"

#include "config/rule_text.hpp"

#include <boost/test/unit_test.hpp>

using streamld::retention::scope_range;
using streamld::retention::source;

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

    streamld::retention::rule_table table;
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

BOOST_AUTO_TEST_SUITE_END()
