#pragma once
// THE table: every path and method, the right it needs, the query names it knows and who answers.
// Constant; any thread.

#include "api/exchange/exchange.hpp"
#include "auth/policy.hpp"

#include <span>
#include <string>
#include <string_view>

namespace streamld::api {

struct route {
    std::string_view method; // GET answers HEAD, too.
    // `{s}` and `{c}` are the names of a stream and a consumer. The handler reads `{n}`, `{slug}`.
    std::string_view pattern;
    auth::right needed;
    std::span<const std::string_view> query_names;
    handler answer;
    bool is_new_work = false;                    // Refused while the gateway drains.
    std::span<const representation> offers = {}; // What Accept chooses from.

    /// The other POST routes, for tickets and mirrors, only read.
    [[nodiscard]] bool is_write() const noexcept {
        return needed == auth::right::publish || method == "PUT" || method == "DELETE";
    }
};

struct route_match {
    const route* row = nullptr; // Null: the path knows no such method.
    std::string allow;          // Its methods then, for Allow.
    path_names names;
};

[[nodiscard]] std::span<const route> all_routes() noexcept;

/// `path` is raw. Throws problem: unknown-path, or invalid-name for a segment that is not a name.
[[nodiscard]] route_match find_route(std::string_view method, std::string_view path);

/// The same below `mount`, the path of --durable-streams, where all the rest is a stream's name.
[[nodiscard]] route_match
find_durable_route(std::string_view method, std::string_view path, std::string_view mount);

/// Nothing is below an empty `mount`.
[[nodiscard]] bool is_below(std::string_view path, std::string_view mount) noexcept;

/// Does a row's path begin with this segment?
[[nodiscard]] bool is_first_segment(std::string_view segment) noexcept;

/// /healthz, /readyz and /metrics: they take any Host and Origin, and are answered beyond the limit
/// of connections.
[[nodiscard]] bool is_operation(std::string_view path) noexcept;

/// The row's forms, the default first. /events has all of them only for a pattern: `match` is for
/// following, as `stream` is, and `prefix` for paging. `query` is still encoded.
[[nodiscard]] std::span<const representation> offers_of(const route& row, std::string_view query);

} // namespace streamld::api
