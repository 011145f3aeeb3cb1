#include "store/capture/decision.hpp"

#include <algorithm>

namespace streamld::store {

namespace {

// Each function whose name begins with find_ returns a reason for an operator, or an empty string.

/// A gateway does not undo what somebody has done on purpose, or what would happen again.
std::string find_deliberate_cause(const capture_facts& facts) {
    if (facts.record.has_disabled_triggers) return "the triggers are disabled";
    const bool keeps_rows = facts.target.keeps_latest && !facts.target.has_lossy_inner_rule;
    for (const capture_problem& problem : facts.status.problems) {
        if (problem.code == "queue-inaccessible" ||
            (problem.code == "stream-closed" && problem.makes_stale()))
            return problem.description();
        if ((problem.code == "rows-trimmed" || problem.code == "stream-deleted") && !keeps_rows)
            return problem.description() +
                   ", and no retention rule with keepLatest protects the rows";
    }
    return {};
}

/// Checks a capture's columns against the table. The operator's options replace these checks.
class column_check {
public:
    explicit column_check(const capture_facts& facts)
        : facts_(facts), record_(facts.record), plan_(facts.plan), identity_(record_.identity),
          // The command selects all columns again, unless some were hidden on purpose.
          keeps_columns_(!plan_.sets_columns && (!facts.is_operator || record_.is_restricted())) {
        if (record_.table != plan_.table.name) identity_ = column_identity::unknown;
        // Once a column is known to have changed, only certainty clears the suspicion.
        if (identity_ == column_identity::unknown && facts.status.has_problem("columns-changed"))
            identity_ = column_identity::changed;
        if (!plan_.sets_conditions) plan_.conditions = record_.conditions;
        if (keeps_columns_) keep_surviving_columns();
    }

    [[nodiscard]] const capture_plan& plan() const noexcept { return plan_; }

    [[nodiscard]] bool is_traced() const noexcept { return identity_ == column_identity::traced; }

    /// Rows can reveal something only if the capture separates tenants, or withholds something.
    [[nodiscard]] bool needs_rows() const {
        // ALTER TABLE can copy a hidden column's values, and drop it in the same statement.
        const bool may_be_converted = facts_.status.has_problem("changes-missed") ||
                                      facts_.status.has_problem("type-widened");
        if (is_traced() && (!may_be_converted || first_vanished(record_.hidden_columns).empty()))
            return false;
        // Another sample cannot clear a suspicion, but it gives the operator the details.
        if (identity_ == column_identity::changed && !facts_.is_operator) return false;
        return keeps_conditions() || (plan_.moves && !facts_.is_operator) ||
               (keeps_columns_ && (plan_.is_template() || hides_columns()));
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
            if (has_name(plan_.table.columns, column) && !has_name(plan_.columns, column))
                return "a hidden column of " + plan_.table.name +
                       " has taken the published name '" + column + "'" + remedy();
        if (plan_.columns.empty())
            return plan_.table.name + " has none of the published columns" + remedy();
        return {};
    }

    [[nodiscard]] std::string find_evidence(const row_evidence& rows) const {
        std::string reason = keeps_columns_ ? find_swapped_column(rows) : "";
        return reason.empty() && keeps_conditions() ? find_swapped_condition(rows) : reason;
    }

    [[nodiscard]] std::string find_untraced_change() const {
        if (identity_ != column_identity::changed || !(keeps_columns_ || keeps_conditions()))
            return {};
        return "a column of " + plan_.table.name +
               " may have been renamed or replaced, according to an earlier check" + remedy();
    }

private:
    [[nodiscard]] bool keeps_conditions() const {
        return !plan_.sets_conditions && !plan_.conditions.empty();
    }

    [[nodiscard]] bool hides_columns() const {
        return record_.is_restricted() || !record_.hidden_columns.empty();
    }

    /// A column that has vanished may have been renamed to one that the capture uses.
    [[nodiscard]] std::string first_vanished(const std::vector<std::string>& names) const {
        const auto found = std::ranges::find_if(names, [this](const std::string& name) {
            return !has_name(plan_.table.columns, name);
        });
        return found == names.end() ? "" : *found;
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
        std::string list;
        for (const std::string& former : record_.columns) {
            if (present_name(former).empty()) continue;
            plan_.columns.push_back(present_name(former));
            list.append(list.empty() ? "" : ",").append(plan_.columns.back());
        }
        plan_.selection =
            record_.is_restricted() && plan_.columns != record_.columns ? list : record_.selection;
    }

    [[nodiscard]] std::string find_swapped_column(const row_evidence& rows) const {
        if (const std::string former = rows.find_former_tenant_column(); !former.empty())
            return "the streams match the column '" + former + "' instead of '" +
                   plan_.tenant_column +
                   "', so rows may go to the wrong tenants; withdraw their grants, and confirm the "
                   "change with --columns and --drop-history";
        if (!hides_columns()) return {};
        if (facts_.has_published_rows && rows.has_only_unpublished_rows())
            return "the primary key of " + plan_.table.name + " matches no row of the stream" +
                   remedy();
        for (const std::string& column : plan_.columns)
            if (const std::string holder = rows.find_holder_of(column, record_.hidden_columns);
                !holder.empty())
                return about(column) + " may have hidden values, because '" + holder +
                       "' now has those of the stream" + remedy();
        return find_successor_of_vanished(rows);
    }

    [[nodiscard]] std::string find_successor_of_vanished(const row_evidence& rows) const {
        const std::string vanished = first_vanished(record_.hidden_columns);
        const bool is_legacy = record_.key.empty(); // Its hidden columns are unknown.
        if (vanished.empty() && !is_legacy) return {};
        std::vector<std::string> used = plan_.columns;
        if (plan_.is_template()) used.push_back(plan_.tenant_column);
        const std::string column = std::ranges::max(used, {}, [&rows](const std::string& name) {
            return rows.count_changed(name);
        });
        if (rows.count_changed(column) == 0) return {};
        return about(column) + " has changed in " + std::to_string(rows.count_changed(column)) +
               " of " + std::to_string(rows.count_compared()) +
               " sampled rows, and may now have the values of " +
               (is_legacy ? "a hidden column"
                          : "the hidden column '" + vanished + "', which has vanished") +
               remedy();
    }

    [[nodiscard]] std::string find_swapped_condition(const row_evidence& rows) const {
        for (const auto& condition : plan_.conditions) {
            const std::string& column = condition.first;
            if (const std::string former = rows.find_former_condition_column(column);
                !former.empty())
                return about(former) + " matches the published rows instead of '" + column + "'" +
                       remedy();
            if (rows.has_lost_values(column))
                return std::to_string(rows.count_unpublished()) + " sampled rows of " +
                       plan_.table.name +
                       " were not published but meet the conditions now, as if a column had lost "
                       "its values" +
                       remedy();
        }
        const std::string vanished = first_vanished(record_.all_columns());
        if (vanished.empty() || !rows.has_changed_membership()) return {};
        return "other rows of " + plan_.table.name +
               " meet the conditions now, so a condition's column may have the values of the "
               "vanished column '" +
               vanished + "'" + remedy();
    }

    [[nodiscard]] std::string about(const std::string& column) const {
        return "the column '" + column + "' of " + plan_.table.name;
    }

    [[nodiscard]] std::string remedy() const {
        std::string options = "--columns " + shell_argument(record_.selection);
        for (const auto& condition : record_.conditions)
            options += " --where " + shell_argument(condition_text(condition));
        return std::string("; check the table, and choose what is published with --columns") +
               (record_.conditions.empty() ? "" : " and --where") + " (the options were " +
               options + ")";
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
            false,
            std::move(reason),
            suspects_columns};
    };
    const std::string& table = facts.plan.table.name;
    if (!facts.is_operator && facts.status.is_outdated)
        if (auto reason = find_deliberate_cause(facts); !reason.empty())
            return refusal(std::move(reason), false);
    if (auto reason = columns.find_lost_column(); !reason.empty())
        return refusal(std::move(reason), true);
    if (!facts.is_operator && !columns.is_traced() && facts.is_table_empty &&
        facts.has_published_rows)
        return refusal(table + " is empty, so a migration may not have filled it yet", false);

    if (columns.needs_rows()) {
        if (!facts.sample) return {capture_verdict::repair, columns.plan(), true};
        const row_evidence rows(*facts.sample, columns.plan());
        if (auto reason = columns.find_evidence(rows); !reason.empty())
            return refusal(std::move(reason), true);
        if (facts.plan.moves && !facts.is_operator && !rows.continues_streams())
            return refusal(
                "another table has taken the name " + table +
                    ", but has other rows; run the command for the table that the stream should "
                    "follow",
                false
            );
    }
    if (auto reason = columns.find_untraced_change(); !reason.empty())
        return refusal(std::move(reason), true);
    const bool reloads = facts.is_operator || facts.status.needs_load() || facts.plan.moves;
    return {reloads ? capture_verdict::repair : capture_verdict::live, columns.plan()};
}

} // namespace streamld::store
