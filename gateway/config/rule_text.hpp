#pragma once
// A rule of retention as people write it: `orders.*?age=7d&count=1000`. It has no blank and no
// comma, since those separate the values of a variable. Whatever reads throws
// std::invalid_argument, whose text says what to write. Pure; any thread.

#include "retention/rule.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace streamld::app {

[[nodiscard]] store::retention_rule parse_rule(std::string_view text);
[[nodiscard]] std::string rule_text(const store::retention_rule& rule);

/// `orders`, or `orders.*` for a prefix; percent-encoded where need be.
[[nodiscard]] store::retention_scope parse_scope(std::string_view text);
[[nodiscard]] std::string scope_text(const store::retention_scope& scope);

/// `1000`, `7d`, `500MiB` or `2026-01-31T12:00:00Z`, as the limit is counted.
[[nodiscard]] std::int64_t parse_limit(const retention::rule_limit& limit, std::string_view text);

/// `age=7d`, `keep-latest` and so on; `keep-all` where it has no limit.
[[nodiscard]] std::string limits_text(const store::retention_rule& rule, char separator);

/// Like limits_text(), but lists the fields that are set even if none of them is a limit.
[[nodiscard]] std::string fields_text(const store::retention_rule& rule, char separator);

} // namespace streamld::app
