#pragma once
// Reads a body of the type application/x-www-form-urlencoded, which `curl -d` also uses for JSON
// (docs/reference/payloads.md). Pure; any thread.

#include <cstddef>
#include <string>

namespace streamld::api {

/// Returns the fields as a JSON object, or the JSON of a lone `payload` field. Any other body is
/// returned unchanged, so the caller must validate the result. Throws problem if the result exceeds
/// `bytes_max`, or if a field is not UTF-8 or has two readings.
[[nodiscard]] std::string form_to_payload(std::string body, std::size_t bytes_max);

} // namespace streamld::api
