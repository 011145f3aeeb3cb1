#pragma once
// Finds the current problems of a gateway (docs/operations/monitoring.md). The result names only
// the streams and consumers that the caller may read. Runs on the request's shard.

#include "api/exchange/exchange.hpp"
#include "base/problem_type.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace streamld::api {

[[nodiscard]] constexpr std::string_view name_of(status_severity severity) noexcept {
    if (severity == status_severity::error) return "error";
    return severity == status_severity::warning ? "warning" : "info";
}

/// The texts start in lowercase and have no final period, like the details of errors.
struct status_problem {
    problem_type type;
    std::string description;
    std::string remedy;
    std::string stream = {};
    std::string consumer = {};
    std::string match = {}; // The pattern that `consumer` reads, if it reads one.
    bool names_blocker = false;
    bool is_from_job = false; // The store has logged it, and its outage would explain it.
};

struct gateway_status {
    std::string_view store_state;
    std::vector<status_problem> problems; // The most severe first.
    bool has_more_problems = false;
};

/// A failure of the store is part of the result, and is not thrown. A quick check does not query
/// the store.
boost::asio::awaitable<gateway_status>
check_status(shared_services& shared, const access& rights, bool is_quick);

/// Counts the problems as Prometheus text, and names the consumers that hold back retention. It
/// does not use the store.
[[nodiscard]] std::string problem_metrics(shared_services& shared, const access& rights);

} // namespace streamld::api
