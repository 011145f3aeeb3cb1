#pragma once
// `streamld retention --dry-run`: fetches the gateway's prediction and prints it. One thread.

#include "http_client/connection.hpp"

namespace streamld::app {

/// `change` is the request that would set or remove the rule. Throws refusal and
/// http_client::no_answer.
void print_retention_preview(
    http_client::connection& gateway, const http_client::request& change, bool is_json
);

} // namespace streamld::app
