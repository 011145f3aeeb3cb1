#pragma once
// The types of the problems that /streamld/status lists (docs/operations/monitoring.md). A value.

#include <string_view>
#include <utility>

namespace streamld {

enum class status_severity { error, warning, info }; // The worst first.

/// Each type with its usual severity. The metric, and so the manual, takes its labels from here.
inline constexpr std::pair<std::string_view, status_severity> problem_types[] = {
    {"capture-delayed", status_severity::error},
    {"capture-loading", status_severity::info},
    {"capture-problem", status_severity::warning},
    {"capture-stale", status_severity::error},
    {"consumer-lost-events", status_severity::warning},
    {"listener-failing", status_severity::warning},
    {"login-keys-missing", status_severity::error},
    {"login-keys-outdated", status_severity::warning},
    {"memory-budget-exhausted", status_severity::warning},
    {"mirror-disconnected", status_severity::error},
    {"mirror-lagging", status_severity::warning},
    {"mirror-refused-streams", status_severity::error},
    {"poll-failing", status_severity::warning},
    {"replica-disconnected", status_severity::error},
    {"replica-lagging", status_severity::warning},
    {"replica-patterns-stalled", status_severity::error},
    {"retention-delayed", status_severity::warning},
    {"revocation-invalid", status_severity::warning},
    {"revocations-misconfigured", status_severity::warning},
    {"revocations-missing", status_severity::error},
    {"revocations-outdated", status_severity::error},
    {"schema-unusable", status_severity::error},
    {"stalled-readers-disconnected", status_severity::warning},
    {"store-slow", status_severity::warning},
    {"store-unavailable", status_severity::error},
    {"stream-locked", status_severity::error},
    {"wal-not-shrinking", status_severity::warning},
};

struct problem_type {
    /// A name that is not in the table does not compile.
    consteval problem_type(const char* listed_name) : name(listed_name) {
        const auto* row = problem_types;
        while (row->first != name)
            ++row;
        severity = row->second;
    }

    std::string_view name;
    status_severity severity = status_severity::error;

    friend bool operator==(const problem_type&, const problem_type&) = default;
};

} // namespace streamld
