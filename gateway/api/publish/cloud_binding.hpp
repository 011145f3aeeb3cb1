#pragma once
// CloudEvents in HTTP messages (docs/reference/cloudevents.md): what a publish in each mode stores,
// and one event as an answer in binary mode. Any thread.

#include "api/exchange/exchange.hpp"
#include "api/publish/publication.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace streamld::api {

/// In place of add_events(), for a publish with `ce-` headers or `cloudevents=true`. Only with the
/// latter is anything refused for being no CloudEvent. Throws problem.
void add_cloud_events(
    publication& wanted, const net::request& head, std::string body, const settings& limits
);

/// `json`: a valid CloudEvent. Empty where its data would be taken for the event itself.
[[nodiscard]] std::optional<net::response>
binary_mode_answer(exchange& request, std::string_view json);

} // namespace streamld::api
