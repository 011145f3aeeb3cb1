#pragma once
// What `streamld retention` and `streamld schema` have in common: [STREAMS], --remove and --json.

#include "cli/client/command.hpp"
#include "http_client/connection.hpp"
#include "store/retention.hpp"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

namespace streamld::app {

struct rule_kind {
    const char* path_of_all;
    const char* path_below_stream;
    std::string (*for_people)(const boost::json::array& rules);
};

struct new_rule {
    std::string body;
    std::string parameter = {}; // name=value
};

/// The request that sets the wanted rule or, without one, removes the rule. Throws usage_error.
[[nodiscard]] http_client::request change_request(
    const rule_kind& kind, const invocation& call, const std::optional<new_rule>& wanted
);

/// Fetches the rule that a new rule for STREAMS would replace or override: the one for exactly
/// STREAMS, or else the one with the longest prefix. It finds only rules that the token may see.
[[nodiscard]] std::optional<boost::json::object>
fetch_current_rule(http_client::connection& gateway, const rule_kind& kind, const invocation& call);

/// Sets the rule, or removes it, or neither, and prints the rules that then apply.
void run_rule_command(
    http_client::connection& gateway,
    const rule_kind& kind,
    const invocation& call,
    const std::optional<new_rule>& wanted
);

[[nodiscard]] store::retention_scope scope_in(const boost::json::object& answer);

} // namespace streamld::app
