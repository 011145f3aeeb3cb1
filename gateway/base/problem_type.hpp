#pragma once
// The types of the problems that /streamld/status lists (docs/operations/monitoring.md). A value.

#include <string_view>
#include <utility>

namespace streamld {

enum class status_severity { error, warning, info }; // The worst first.

namespace problem_table {
using enum status_severity;
/// Each type with its usual severity. The metric, and so the manual, takes its labels from here.
// clang-format off
inline constexpr std::pair<std::string_view, status_severity> rows[] = {
    {"capture-delayed", error}, {"capture-loading", info}, {"capture-problem", warning},
    {"capture-stale", error}, {"consumer-lost-events", warning}, {"listener-failing", warning},
    {"login-keys-missing", error}, {"login-keys-outdated", warning},
    {"memory-budget-exhausted", warning}, {"memory-limit-ignored", warning},
    {"memory-short", warning}, {"mirror-disconnected", error}, {"mirror-lagging", warning},
    {"mirror-refused-streams", error}, {"poll-failing", warning},
    {"replica-disconnected", error}, {"replica-lagging", warning},
    {"replica-patterns-stalled", error}, {"retention-delayed", warning},
    {"retention-held", warning},
    {"revocation-invalid", warning}, {"revocations-misconfigured", warning},
    {"revocations-missing", error}, {"revocations-outdated", error}, {"schema-unusable", error},
    {"stalled-readers-disconnected", warning}, {"store-slow", warning},
    {"store-unavailable", error}, {"stream-locked", error}, {"wal-not-shrinking", warning},
};
// clang-format on
} // namespace problem_table

struct problem_type {
    /// A name that is not in the table does not compile.
    consteval problem_type(const char* listed_name) : name(listed_name) {
        const auto* row = problem_table::rows;
        while (row->first != name)
            ++row;
        severity = row->second;
    }

    std::string_view name;
    status_severity severity = status_severity::error;

    friend bool operator==(const problem_type&, const problem_type&) = default;
};

} // namespace streamld
