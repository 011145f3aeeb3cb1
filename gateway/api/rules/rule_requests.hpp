#pragma once
// The request handling that retention rules and schemas share: the scope of a request, its
// authorization, and paged lists. Runs on the session's shard. Invalid requests throw problem.

#include "api/exchange/exchange.hpp"
#include "store/retention.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace streamld::api {

/// Returns the stream in the path, which admission has authorized, or authorizes `?prefix=`.
[[nodiscard]] store::retention_scope granted_scope(const exchange& request);
/// Like granted_scope(), but also rejects a prefix that looks like a pattern.
[[nodiscard]] store::retention_scope settable_scope(const exchange& request);

[[nodiscard]] std::string json_array_of(const std::vector<std::string>& texts);

/// Returns a warning if the scope is a stream that does not exist and has a `*` in its name, and
/// otherwise an empty string. `path` is the route for the rules of prefixes.
boost::asio::awaitable<std::string>
literal_star_warning(exchange& request, const store::retention_scope& scope, std::string_view path);

/// Returns the JSON member that names the scope: "stream" or "prefix".
[[nodiscard]] std::string_view scope_member(const store::retention_scope& scope) noexcept;

/// Builds the page of a rule list that `after` and `limit` select. Rules must be offered in the
/// order of rules::table::list().
class rule_list {
public:
    /// The page also ends when its size reaches `bytes_max`.
    explicit rule_list(const exchange& request, std::size_t bytes_max = SIZE_MAX);

    /// Returns the buffer to which the caller must append the rule's JSON. Returns null if the rule
    /// belongs to another page or the token may not administer it.
    [[nodiscard]] std::string* offer(const store::retention_scope& scope);

    /// Rules before this scope need not be offered.
    [[nodiscard]] const store::retention_scope& start() const noexcept { return start_; }

    /// True if a rule of the next page has been offered, so that the caller can stop.
    [[nodiscard]] bool has_more() const noexcept { return has_more_; }

    [[nodiscard]] net::response to_response() const;

private:
    const access& rights_;
    std::size_t rules_left_;
    std::size_t bytes_max_;
    store::retention_scope start_{"", true};
    std::string cursor_; // Identifies the last rule that was listed; initially `after`.
    std::string json_;
    bool has_more_ = false;
};

} // namespace streamld::api
