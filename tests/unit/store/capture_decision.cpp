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
    facts.target.has_rule = true;
    facts.has_published_rows = true;
    facts.swaps.emplace();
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

capture_change rebuilt_with(capture::row_comparison rows) {
    return [rows](capture_facts& facts) {
        facts.record.identity = column_identity::unknown;
        facts.status.problems.push_back({.code = "triggers-missing"});
        facts.rows = rows;
    };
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

void not_compared(capture_facts& facts) {
    facts.rows.reset();
}

void swaps_unknown(capture_facts& facts) {
    facts.swaps.reset();
}

void swapped(capture_facts& facts) {
    facts.swaps = {{"name", "secret", 3, 2}};
}

void name_added_again(capture_facts& facts) {
    facts.plan.table.columns.emplace_back("name");
    facts.record.added_columns = {"name"};
}

void all_columns(capture_facts& facts) {
    facts.record.selection = "*";
}

void without_rule(capture_facts& facts) {
    facts.target.has_rule = false;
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
         {with_problem("stream-deleted"), without_rule},
         "no retention rule"},
        {"trimmed rows", {with_problem("rows-trimmed")}, "repair id name"},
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
        {"a column that is added again", {with_column("name", ""), name_added_again}, "repair id"},
        {"an invalid condition",
         {[](capture_facts& facts) { facts.invalid_condition = "private=false"; }},
         "no longer valid"},
        {"a dropped key", {with_column("id", "")}, "primary key"},
        {"a dropped tenant", {with_column("tenant", "")}, "names the streams"},
        {"a replaced tenant, for the command with all columns",
         {with_column("tenant", "old"), with_column("secret", "tenant"), by_operator, all_columns},
         "names the streams"},
        {"a new column, for the command with all columns",
         {by_operator, all_columns},
         "repair id name"},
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
    // The numbers are those of the published, selected, stayed, moved and unchanged rows.
    const capture_change unchanged = rebuilt_with({10, 10, 10, 0, 10});
    const capture_change half_written = rebuilt_with({10, 10, 10, 0, 5});
    const capture_change written = rebuilt_with({10, 10, 10, 0, 4});
    const capture_change one_moved = rebuilt_with({10, 10, 9, 1, 9});
    const capture_change grown = rebuilt_with({10, 99, 10, 0, 10});
    const capture_change shrunk = rebuilt_with({10, 1, 1, 0, 1});
    const capture_change rekeyed = rebuilt_with({10, 10, 0, 0, 0});
    const capture_change vanished = without_name("secret");
    return {
        {"a rebuild", {unchanged}, "repair id name"},
        {"a rebuild before the comparison", {unchanged, not_compared}, "compare tenants"},
        {"the same with a vanished column", {unchanged, not_compared, vanished}, "compare values"},
        {"a rebuild that has no rows yet",
         {unchanged, [](capture_facts& facts) { facts.is_table_empty = true; }},
         "is empty"},
        {"a rebuild after a rename",
         {unchanged, with_problem("columns-changed")},
         "renamed or replaced"},
        {"a rebuild without a published column", {unchanged, without_name("name")}, "repair id"},
        {"a rebuild without the tenant", {unchanged, without_name("tenant")}, "names the streams"},
        {"a rebuild without a condition's column",
         {unchanged, without_name("private")},
         "'private'"},
        {"writes to most rows", {written}, "repair id name"},
        {"a row with another tenant", {one_moved}, "1 of 10 published rows"},
        {"the same, for the command", {one_moved, by_operator}, "change their tenant"},
        {"the same, with all columns",
         {one_moved, by_operator, all_columns},
         "change their tenant"},
        {"the same, with --columns", {one_moved, chosen}, "repair id"},
        {"a vanished column and some writes", {half_written, vanished}, "repair id name"},
        {"a vanished column and many inserts", {grown, vanished}, "repair id name"},
        {"a vanished column and many deletes", {shrunk, vanished}, "repair id name"},
        {"a vanished column and other values", {written, vanished}, "6 of 10 rows"},
        {"a vanished column and other keys", {rekeyed, vanished}, "has vanished"},
        {"a conversion that copies a hidden column",
         {written, traced, with_problem("changes-missed"), vanished},
         "has vanished"},
        {"a much larger table under the name", {grown, moved}, "has other rows"},
        {"a replacement table", {unchanged, moved}, "repair id name"},
        {"an unrelated table under the name", {written, moved}, "has other rows"},
        {"the same, for the command", {written, moved, by_operator}, "repair id name"},
    };
}

std::vector<decision_case> swap_cases() {
    const capture_change rebuilt = rebuilt_with({10, 10, 10, 0, 7});
    return {
        {"traced columns", {swaps_unknown}, "live id name"},
        {"a rebuild before the search", {rebuilt, swaps_unknown}, "find swaps"},
        {"a conversion", {with_problem("changes-missed"), swaps_unknown}, "find swaps"},
        {"a swap", {rebuilt, swapped}, "2 of the 3 rows"},
        {"the same, for the command", {rebuilt, swapped, by_operator}, "hidden column 'secret'"},
        {"the same, with --columns", {rebuilt, swapped, chosen}, "repair id"},
    };
}

std::string describe_decision(const capture::capture_decision& decision) {
    if (decision.needed_comparison == capture::comparison_depth::tenants) return "compare tenants";
    if (decision.needed_comparison) return "compare values";
    if (!decision.unchecked_hidden_columns.empty()) return "find swaps";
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

BOOST_AUTO_TEST_CASE(a_swap_with_a_hidden_column_needs_an_operator) {
    check_decisions(swap_cases());
}

BOOST_AUTO_TEST_SUITE_END()
