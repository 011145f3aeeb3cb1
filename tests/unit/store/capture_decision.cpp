#include "store/capture/decision.hpp"

#include <boost/test/unit_test.hpp>

#include <functional>

namespace {

namespace capture = streamld::store;
using capture::capture_facts;
using capture::column_identity;

/// The table `t` is captured as `t.{tenant}` with `--columns id,name --where private=false`.
capture_facts healthy_capture() {
    capture_facts facts;
    facts.record = {
        .stream = "t.{tenant}",
        .table = "t",
        .given_name = "t",
        .selection = "id,name",
        .key = {"id", "tenant"},
        .columns = {"id", "name"},
        .hidden_columns = {"tenant", "private", "secret"},
        .identity = column_identity::traced,
        .conditions = {{"private", "false"}},
    };
    facts.status.is_outdated = true;
    facts.plan.table = {
        .name = "t", .columns = {"id", "name", "tenant", "private", "secret"}, .key = {"id"}};
    facts.plan.stream = "t.{tenant}";
    facts.plan.tenant_column = "tenant";
    facts.target.keeps_latest = true;
    facts.has_published_rows = true;
    return facts;
}

using capture_change = std::function<void(capture_facts&)>;

capture_change with_problem(const char* code) {
    return [code](capture_facts& facts) { facts.status.problems.push_back({.code = code}); };
}

/// With an empty `present`, the column is dropped.
capture_change with_column(const char* former, const char* present) {
    return [former, present = std::string(present)](capture_facts& facts) {
        facts.record.present_names[former] = present;
        std::erase(facts.plan.table.columns, former);
        if (!present.empty()) facts.plan.table.columns.push_back(present);
        facts.status.problems.push_back({.code = "columns-changed"});
    };
}

capture_change without_name(const char* column) {
    return [column](capture_facts& facts) { std::erase(facts.plan.table.columns, column); };
}

/// Before the rebuild, the rows 1 and 3 were published as "a" and "c", and 2 was private. Each text
/// has the members of a row after it, apart from the key.
capture_change rebuilt_as(const std::vector<std::string>& rows) {
    return [rows](capture_facts& facts) {
        facts.record.identity = column_identity::unknown;
        facts.status.problems.push_back({.code = "triggers-missing"});
        facts.sample.emplace();
        for (const std::string& members : rows) {
            const std::string key = std::to_string(facts.sample->size() + 1);
            const std::string start = R"({"id":)" + key + ',';
            capture::sampled_row row{
                key, members.find(R"("private":0)") != std::string::npos, start + members + '}'};
            if (key == "1" || key == "3") {
                row.stream = key == "1" ? "t.x" : "t.y%2Ez";
                row.published = start + (key == "1" ? R"("name":"a"})" : R"("name":"c"})");
            }
            facts.sample->push_back(row);
        }
    };
}

std::string row_of(
    const std::string& name, const std::string& tenant, int is_private, const std::string& secret
) {
    return R"("name":")" + name + R"(","tenant":")" + tenant + R"(","private":)" +
           std::to_string(is_private) + R"(,"secret":)" + secret;
}

struct decision_case {
    const char* subject;
    std::vector<capture_change> changes;
    std::string expected; // The verdict with the columns, or a part of the reason.
};

void by_operator(capture_facts& facts) {
    facts.is_operator = true;
}

void chosen(capture_facts& facts) {
    facts.is_operator = facts.plan.sets_columns = true;
    facts.plan.columns = {"id"};
}

void traced(capture_facts& facts) {
    facts.record.identity = column_identity::traced;
}

void republished_last(capture_facts& facts) {
    facts.sample->push_back(facts.sample->front());
    facts.sample->back().key = "9";
}

void lossy(capture_facts& facts) {
    facts.target.keeps_latest = false;
}

void disabled(capture_facts& facts) {
    facts.record.has_disabled_triggers = true;
}

void moved(capture_facts& facts) {
    facts.record.table = "t_old";
    facts.plan.moves = true;
}

std::vector<decision_case> traced_cases() {
    return {
        {"a harmless change", {with_problem("table-altered")}, "live id name"},
        {"a dropped hidden column", {without_name("secret")}, "live id name"},
        {"missed changes", {with_problem("changes-missed")}, "repair id name"},
        {"a direct publish", {with_problem("direct-publish")}, "repair id name"},
        {"a deleted tenant", {with_problem("stream-deleted")}, "repair id name"},
        {"a deleted stream without a rule",
         {with_problem("stream-deleted"), lossy},
         "no retention rule"},
        {"a lossy rule", {with_problem("rows-trimmed"), lossy}, "no retention rule"},
        {"disabled triggers", {with_problem("triggers-missing"), disabled}, "disabled"},
        {"disabled triggers, for the command", {disabled, by_operator}, "repair id name"},
        {"a dropped column", {with_column("name", "")}, "repair id"},
        {"a renamed column", {with_column("name", "nick")}, "repair id nick"},
        {"a hidden column under a published name",
         {with_column("name", "nick"), with_column("secret", "name")},
         "has taken the published name 'name'"},
        {"the same, with --columns",
         {with_column("name", "nick"), with_column("secret", "name"), chosen},
         "repair id"},
        {"a dropped key", {with_column("id", "")}, "primary key"},
        {"a dropped tenant", {with_column("tenant", "")}, "names the streams"},
        {"a dropped condition", {with_column("private", "")}, "--where private=false"},
        {"a dropped condition, with --columns",
         {with_column("private", ""), chosen},
         "--where private=false"},
        {"a replaced condition",
         {with_column("private", "old"), with_column("secret", "private")},
         "--where"},
    };
}

std::vector<decision_case> rebuild_cases() {
    const std::string first = row_of("a", "x", 0, R"("s1")");
    const std::string second = row_of("b", "x", 1, R"("s2")");
    const std::string third = row_of("c", "y.z", 0, R"("s3")");
    const capture_change unchanged = rebuilt_as({first, second, third});
    const capture_change written =
        rebuilt_as({row_of("A", "x", 0, "1"), second, row_of("C", "y.z", 0, "3"), first});
    const capture_change swapped =
        rebuilt_as({row_of("s1", "x", 0, R"("a")"), second, row_of("s3", "y.z", 0, R"("c")")});
    return {
        {"a rebuild", {unchanged}, "repair id name"},
        {"a rebuild before the sample",
         {unchanged, [](capture_facts& facts) { facts.sample.reset(); }},
         "sample"},
        {"a rebuild that has no rows yet",
         {unchanged, [](capture_facts& facts) { facts.is_table_empty = true; }},
         "is empty"},
        {"a rebuild after a rename",
         {unchanged, with_problem("columns-changed")},
         "renamed or replaced"},
        {"a rebuild without a published column", {unchanged, without_name("name")}, "repair id"},
        {"a rebuild without a hidden column",
         {unchanged, without_name("secret")},
         "repair id name"},
        {"writes to all rows after a rebuild", {written}, "repair id name"},
        {"changed values and a vanished column", {written, without_name("secret")}, "has vanished"},
        {"swapped values", {swapped}, "'secret' now has those of the stream"},
        {"swapped values, for the command",
         {swapped, by_operator},
         "'secret' now has those of the stream"},
        {"a swapped tenant",
         {rebuilt_as({row_of("a", "q", 0, R"("x")"), second, row_of("c", "q", 0, R"("y.z")")})},
         "instead of 'tenant'"},
        {"a swapped condition",
         {rebuilt_as(
             {row_of("a", "x", 1, "0"), row_of("b", "x", 0, "1"), row_of("c", "y.z", 0, "0")}
         )},
         "instead of 'private'"},
        {"a condition that was reset",
         {rebuilt_as({first, row_of("b", "x", 0, "null"), third})},
         "lost its values"},
        {"the same, and a new private row",
         {rebuilt_as({first, row_of("b", "x", 0, "null"), third, second})},
         "lost its values"},
        {"a new row and a vanished column",
         {rebuilt_as({first, second, third, first}), without_name("secret")},
         "repair id name"},
        {"a hidden row and a vanished column",
         {rebuilt_as({first, second, row_of("c", "y.z", 1, "0")}), without_name("secret")},
         "meet the conditions now"},
        {"a conversion that copies a hidden column",
         {written, traced, with_problem("changes-missed"), without_name("secret")},
         "has vanished"},
        {"one of several private rows that has become public",
         {rebuilt_as({first, row_of("b", "x", 0, "null"), third, second, second}),
          republished_last},
         "repair id name"},
        {"a replacement table", {unchanged, moved}, "repair id name"},
        {"an unrelated table under the name", {written, moved}, "has other rows"},
        {"the same, for the command", {written, moved, by_operator}, "repair id name"},
    };
}

std::string describe_decision(const capture::capture_decision& decision) {
    if (decision.needs_sample) return "sample";
    if (decision.verdict == capture::capture_verdict::needs_operator) return decision.reason;
    std::string text = decision.verdict == capture::capture_verdict::live ? "live" : "repair";
    for (const std::string& column : decision.plan.columns)
        text += ' ' + column;
    return text;
}

/// No decision may change the conditions.
void check_decisions(const std::vector<decision_case>& cases) {
    for (const decision_case& each : cases) {
        capture_facts facts = healthy_capture();
        for (const capture_change& change : each.changes)
            change(facts);
        const auto decision = capture::decide_capture(facts);
        const std::string text = describe_decision(decision);
        const bool refuses = decision.verdict == capture::capture_verdict::needs_operator;
        const bool is_expected =
            refuses ? text.find(each.expected) != std::string::npos : text == each.expected;
        BOOST_TEST(is_expected, each.subject << ": " << text);
        BOOST_TEST((decision.plan.conditions == facts.record.conditions), each.subject);
    }
}

} // namespace

BOOST_AUTO_TEST_SUITE(store_capture_decision)

BOOST_AUTO_TEST_CASE(the_catalog_decides_while_it_traces_the_columns) {
    check_decisions(traced_cases());
}

BOOST_AUTO_TEST_CASE(the_rows_decide_after_a_rebuild) {
    check_decisions(rebuild_cases());
}

BOOST_AUTO_TEST_SUITE_END()
