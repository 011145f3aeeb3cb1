#pragma once
// `streamld retention --dry-run`: fetches the gateway's prediction and prints it. One thread.

#include "http_client/connection.hpp"

namespace streamld::app {

/// `change` is the request that would set or remove the rule. Throws refusal and remote::no_answer.
void print_retention_preview(
    remote::connection& gateway, const remote::request& change, bool is_json
);

} // namespace streamld::app
