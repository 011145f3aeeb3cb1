#pragma once
// What CloudEvents brokers such as Azure Event Grid and Knative expect from a webhook endpoint
// (docs/reference/cloudevents.md). Pure; any thread.

#include "net/request.hpp"
#include "net/response.hpp"

#include <string_view>

namespace streamld::api {

/// True if `Origin` is a bare DNS name, by which a broker identifies itself. A browser's origin
/// always has a scheme or is `null`.
[[nodiscard]] bool has_broker_origin(const net::request& head);

/// True for `Prefer: reply`. The broker would take any response body for a reply event.
[[nodiscard]] bool prefers_reply(const net::request& head);

/// True if a broker delivers this request, and will retry it without an Idempotency-Key.
[[nodiscard]] bool is_from_broker(const net::request& head);

/// The response to the validation request (CloudEvents webhook specification, section 4).
[[nodiscard]] net::response allow_broker(std::string_view origin);

} // namespace streamld::api
