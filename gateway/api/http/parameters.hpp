#pragma once
// Query parameters, decoded once. One integer parser and one set of rules for every door (REST,
// SSE, WebSocket URL).

#include "store/event.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::api {

class parameters {
public:
    /// Parses `a=1&b=%2F`. Names beginning with `_` or `utm_`, `access_token` and `ticket` are
    /// dropped. Throws problem (invalid-parameter) for bad percent-encoding, a parameter given
    /// twice (except `stream`, `field`, `by` and filters), or an unknown one.
    parameters() = default;
    parameters(std::string_view query, std::span<const std::string_view> known);

    /// What another door (a WebSocket message) has read and checked by itself.
    explicit parameters(std::vector<std::pair<std::string, std::string>> pairs)
        : pairs_(std::move(pairs)) {}

    [[nodiscard]] bool empty() const noexcept { return pairs_.empty(); }

    [[nodiscard]] const std::string* find(std::string_view name) const noexcept;
    [[nodiscard]] std::vector<std::string> all(std::string_view name) const;

    /// `true` or `false`; absent is false. Throws problem invalid-parameter.
    [[nodiscard]] bool flag(std::string_view name) const;

private:
    std::vector<std::pair<std::string, std::string>> pairs_;
};

/// Decimal digits without leading zeros, 0 to 2^53-1. Nothing else.
[[nodiscard]] std::optional<store::offset_t> parse_offset(std::string_view digits) noexcept;

/// Milliseconds since 1970 of a time or an age (base/moment.hpp). Throws problem invalid-parameter.
[[nodiscard]] std::int64_t
read_moment(std::string_view name, std::string_view text, std::int64_t earliest = 0);

/// How many of a list: 100, or what `name` says, at most 1000. Throws problem invalid-parameter.
/// `what` the list has: "streams".
[[nodiscard]] std::size_t
list_limit(const parameters& query, std::string_view what, std::string_view name = "limit");

} // namespace streamld::api
