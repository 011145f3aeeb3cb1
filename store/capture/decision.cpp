#include "store/capture/decision.hpp"

#include <algorithm>

namespace streamld::store {

namespace {

// Each function whose name begins with find_ returns a reason for an operator, or an empty string.

/// A gateway does not undo what somebody has done on purpose, or what would happen again.
std::string find_deliberate_cause(const capture_facts& facts) {
    if (facts.record.has_disabled_triggers) return "the triggers are disabled";
    for (const capture_problem& problem : facts.status.problems) {
        if (problem.code == "queue-inaccessible" ||
            (problem.code == "stream-closed" && problem.makes_stale()))
            return problem.description();
        // Deleting a single stream also deletes its rule.
        if ((problem.code == "rows-trimmed" || problem.code == "stream-deleted") &&
            !facts.target.has_rule)
            return problem.description() + ", and the capture has no retention rule";
    }
    return {};
}

/// Checks a capture's columns against the table. The operator's options replace these checks.
class column_check {
public:
    explicit column_check(const capture_facts& facts)
        : facts_(facts), record_(facts.record), plan_(facts.plan), identity_(record_.identity),
          keeps_columns_(!plan_.sets_columns) {
        if (record_.table != plan_.table.name) identity_ = column_identity::unknown;
        // Once a column is known to have changed, only certainty clears the suspicion.
        if (identity_ == column_identity::unknown && facts.status.has_problem("columns-changed"))
            identity_ = column_identity::changed;
        if (!plan_.sets_conditions) plan_.conditions = record_.conditions;
        if (keeps_columns_) keep_surviving_columns();
    }

    [[nodiscard]] const capture_plan& plan() const noexcept { return plan_; }

    [[nodiscard]] bool is_traced() const noexcept { return identity_ == column_identity::traced; }

    [[nodiscard]] std::optional<comparison_depth> needed_comparison() const {
        if (!can_comparison_help()) return std::nullopt;
        if (changes_table() || may_have_hidden_values()) return comparison_depth::values;
        const bool is_tenant_traced =
            is_traced() && present_name(plan_.tenant_column) == plan_.tenant_column;
        if (plan_.is_template() && !plan_.sets_columns && !is_tenant_traced)
            return comparison_depth::tenants;
        return std::nullopt;
    }

    /// The hidden columns that may have been swapped with a published one.
    [[nodiscard]] std::vector<std::string> swappable_columns() const {
        if (!keeps_columns_ || !may_be_rewritten() || !can_comparison_help()) return {};
        std::vector<std::string> names = record_.hidden_columns;
        std::erase_if(names, [this](const std::string& name) {
            return !has_name(plan_.table.columns, name) || has_name(plan_.columns, name);
        });
        return names;
    }

    [[nodiscard]] std::string describe_swap(const column_match& swap) const {
        return about(swap.published) + " may have been swapped with the hidden column '" +
               swap.hidden + "', which has the published value in " + std::to_string(swap.matches) +
               " of the " + std::to_string(swap.rows) +
               " rows that differ from the stream. If so, publishing '" + swap.published +
               "' would expose the hidden values, so undo the swap or omit that column" + remedy();
    }

    [[nodiscard]] std::string find_lost_column() const {
        if (keeps_conditions())
            for (const auto& condition : plan_.conditions)
                if (present_name(condition.first) != condition.first)
                    return about(condition.first) + " was renamed, dropped or replaced" + remedy();
        if (!keeps_columns_) return {};
        if (plan_.is_template() && present_name(plan_.tenant_column) != plan_.tenant_column)
            return about(plan_.tenant_column) +
                   " names the streams, but was renamed, dropped or replaced" + remedy();
        std::vector<std::string> key = record_.key;
        for (std::string& column : key)
            column = present_name(column);
        if (!key.empty() && key != plan_.address_columns())
            return "the primary key of " + plan_.table.name + " has changed" + remedy();
        for (const std::string& column : record_.columns)
            if (has_name(plan_.table.columns, column) && !has_name(plan_.columns, column) &&
                !has_name(record_.added_columns, column))
                return "a hidden column of " + plan_.table.name +
                       " has taken the published name '" + column + "'" + remedy();
        if (plan_.columns.empty())
            return plan_.table.name + " has none of the published columns" + remedy();
        return {};
    }

    [[nodiscard]] std::string find_invalid_condition() const {
        if (!keeps_conditions() || facts_.invalid_condition.empty()) return {};
        return "the condition " + facts_.invalid_condition +
               " is no longer valid for the type of its column" + remedy();
    }

    [[nodiscard]] std::string find_unrelated_table(const row_comparison& rows) const {
        const std::int64_t compared = rows.selected > 0 ? rows.selected : rows.published;
        if (!changes_table() || 2 * rows.unchanged >= compared) return {};
        return "another table has taken the name " + plan_.table.name +
               ", but has other rows; run the command for the table that the stream should follow";
    }

    [[nodiscard]] std::string find_replaced_column(const row_comparison& rows) const {
        if (rows.moved > 0)
            return about(plan_.tenant_column) + " may have been replaced, because " +
                   std::to_string(rows.moved) + " of " + std::to_string(rows.published) +
                   " published rows would change their tenant" +
                   (record_.is_active
                        ? ""
                        : ", and the schema may have changed since the capture was removed") +
                   (rows.have_most_moved() ? remedy_for_moved_rows() : remedy());
        // Inserts alone or deletes alone then do not count, but a row with a replaced key does.
        const std::int64_t compared = std::min(rows.selected, rows.published);
        if (!may_have_hidden_values() || 2 * rows.unchanged >= compared) return {};
        const std::string vanished = vanished_hidden_column();
        return std::to_string(compared - rows.unchanged) + " of " + std::to_string(compared) +
               " rows of " + plan_.table.name +
               " differ from the stream, so a published column may now have the values of " +
               (vanished.empty() ? "a hidden column"
                                 : "the hidden column '" + vanished + "', which has vanished") +
               remedy();
    }

    [[nodiscard]] std::string find_untraced_change() const {
        if (identity_ != column_identity::changed || !(keeps_columns_ || keeps_conditions()))
            return {};
        return "a column of " + plan_.table.name +
               " may have been renamed or replaced, according to an earlier check" +
               (facts_.is_operator
                    ? ". There is no sign of that now, but later writes can conceal it" + remedy()
                    : "; run `streamld capture` for the details");
    }

private:
    [[nodiscard]] bool keeps_conditions() const {
        return !plan_.sets_conditions && !plan_.conditions.empty();
    }

    /// Whether a gateway would move the capture to another table.
    [[nodiscard]] bool changes_table() const { return plan_.moves && !facts_.is_operator; }

    /// A hidden column whose name has vanished may have replaced a published one.
    [[nodiscard]] bool may_have_hidden_values() const {
        if (!keeps_columns_) return false;
        // A legacy capture has not recorded its hidden columns.
        if (record_.key.empty()) return record_.is_restricted() && !is_traced();
        return may_be_rewritten() && !vanished_hidden_column().empty();
    }

    /// Like a rebuild, ALTER TABLE can copy one column's values into another without a trigger.
    [[nodiscard]] bool may_be_rewritten() const {
        return !is_traced() || facts_.status.has_problem("changes-missed") ||
               facts_.status.has_problem("type-widened");
    }

    /// Another comparison cannot clear a suspicion, but it gives the operator the details.
    [[nodiscard]] bool can_comparison_help() const {
        return identity_ != column_identity::changed || facts_.is_operator;
    }

    [[nodiscard]] std::string vanished_hidden_column() const {
        for (const std::string& name : record_.hidden_columns)
            if (!has_name(plan_.table.columns, name)) return name;
        return {};
    }

    /// Returns an empty string if the column is gone.
    [[nodiscard]] std::string present_name(const std::string& former) const {
        const auto traced = record_.present_names.find(former);
        const std::string& name =
            is_traced() && traced != record_.present_names.end() ? traced->second : former;
        return has_name(plan_.table.columns, name) ? name : "";
    }

    /// Publishing fewer columns, or the same ones under new names, reveals nothing.
    void keep_surviving_columns() {
        plan_.columns.clear();
        for (const std::string& former : record_.columns)
            if (!present_name(former).empty()) plan_.columns.push_back(present_name(former));
        const bool has_changed = record_.is_restricted() && plan_.columns != record_.columns;
        plan_.selection = has_changed ? selection_of(plan_.columns) : record_.selection;
    }

    [[nodiscard]] std::string about(const std::string& column) const {
        return "the column '" + column + "' of " + plan_.table.name;
    }

    [[nodiscard]] std::string former_options() const {
        // The table may have gained columns since '*' was given.
        std::string options =
            "--columns " +
            shell_argument(
                record_.is_restricted() ? record_.selection : selection_of(record_.columns)
            );
        for (const auto& condition : record_.conditions)
            options += " --where " + shell_argument(condition_text(condition));
        return " (the options were " + options + ")";
    }

    [[nodiscard]] std::string remedy() const {
        return std::string("; check the table, and choose what is published with --columns") +
               (record_.conditions.empty() ? "" : " and --where") + former_options();
    }

    [[nodiscard]] std::string remedy_for_moved_rows() const {
        return std::string("; give the rows their former tenants, or ") +
               (record_.is_active ? "end this capture with --remove and " : "") +
               "capture the table with another prefix" + former_options();
    }

    const capture_facts& facts_;
    const capture_record& record_;
    capture_plan plan_;
    column_identity identity_;
    bool keeps_columns_;
};

} // namespace

capture_decision decide_capture(const capture_facts& facts) {
    const column_check columns(facts);
    const auto refusal = [&columns](std::string reason, bool suspects_columns) {
        return capture_decision{
            capture_verdict::needs_operator,
            columns.plan(),
            std::nullopt,
            std::move(reason),
            suspects_columns};
    };
    const std::string& table = facts.plan.table.name;
    if (!facts.is_operator && facts.status.is_outdated)
        if (auto reason = find_deliberate_cause(facts); !reason.empty())
            return refusal(std::move(reason), false);
    if (auto reason = columns.find_lost_column(); !reason.empty())
        return refusal(std::move(reason), true);
    if (auto reason = columns.find_invalid_condition(); !reason.empty())
        return refusal(std::move(reason), false);
    if (!facts.is_operator && !columns.is_traced() && facts.is_table_empty &&
        facts.has_published_rows)
        return refusal(table + " is empty, so a migration may not have filled it yet", false);

    if (const auto depth = columns.needed_comparison()) {
        if (!facts.rows) return {capture_verdict::repair, columns.plan(), depth};
        if (auto reason = columns.find_unrelated_table(*facts.rows); !reason.empty())
            return refusal(std::move(reason), false);
        if (auto reason = columns.find_replaced_column(*facts.rows); !reason.empty())
            return refusal(std::move(reason), true);
    }
    if (auto hidden = columns.swappable_columns(); !hidden.empty()) {
        if (!facts.swaps)
            return {
                .verdict = capture_verdict::repair,
                .plan = columns.plan(),
                .unchecked_hidden_columns = std::move(hidden)};
        if (!facts.swaps->empty())
            return refusal(columns.describe_swap(facts.swaps->front()), true);
    }
    if (auto reason = columns.find_untraced_change(); !reason.empty())
        return refusal(std::move(reason), true);
    const bool reloads = facts.is_operator || facts.status.needs_load() || facts.plan.moves;
    return {reloads ? capture_verdict::repair : capture_verdict::live, columns.plan()};
}

} // namespace streamld::store
