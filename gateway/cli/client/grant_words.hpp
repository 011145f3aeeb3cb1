#pragma once
// What a new token shall allow, as options of `streamld token`: the members of a grant.

#include "auth/grant.hpp"
#include "cli/client/command.hpp"

#include <boost/json/object.hpp>

#include <string>
#include <string_view>

namespace streamld::app {

/// Adds the options that describe a grant, and their help.
[[nodiscard]] command with_grant_options(command definition);

[[nodiscard]] bool has_grant_options(const invocation& call);

/// Returns the grant as JSON. Throws usage_error if it would allow nothing.
[[nodiscard]] std::string read_grant_words(const invocation& call);

/// The same of a grant that was read.
[[nodiscard]] boost::json::object grant_json(const auth::permissions& allowed);

/// For people, a line for each right.
[[nodiscard]] std::string describe_grant(const auth::permissions& allowed);

} // namespace streamld::app
