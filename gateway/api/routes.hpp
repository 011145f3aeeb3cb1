#pragma once
// Finds the route of a request among those of all resources. Any thread.

#include "api/exchange/route.hpp"

#include <span>
#include <string>
#include <string_view>

namespace streamld::api {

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

} // namespace streamld::api
