#pragma once
// `streamld retention --dry-run`: fetches the gateway's prediction and prints it. One thread.

#include "http_client/connection.hpp"

#include <boost/json/object.hpp>

#include <string>

namespace streamld::app {

/// `change` is the request that would set or remove the rule. Throws refusal and
/// http_client::no_answer.
void print_retention_preview(
    http_client::connection& gateway, const http_client::request& change, bool is_json
);

/// Describes an element of `consumers` in the preview of a trim or a deletion.
[[nodiscard]] std::string lag_line(const boost::json::object& consumer);

} // namespace streamld::app
