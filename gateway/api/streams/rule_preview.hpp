#pragma once
// `dry-run=true` on the requests that set or remove a retention rule. On the session's shard.

#include "api/exchange/exchange.hpp"
#include "retention/preview.hpp"

namespace streamld::api {

/// Throws problem invalid-parameter if `after` is given without `dry-run`, so that a client that
/// drops the flag on a later page does not change the rule.
[[nodiscard]] bool is_rule_preview(const exchange& request);

/// Responds with one page of what the change would delete.
answer_t preview_rule_change(exchange& request, retention::proposed_change change);

/// The `warnings` about the rules after the change as a JSON array, or an empty string.
boost::asio::awaitable<std::string>
rule_warnings(exchange& request, retention::proposed_change change);

} // namespace streamld::api
