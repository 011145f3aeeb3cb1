#pragma once
// Media types: what an Accept header prefers, and what a Content-Type says. Pure; any thread.

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::api {

enum class representation { json, jsonld, ndjson, event_stream, cloud_event, cloud_batch };

/// The offer that `accept` prefers: by weight, then by how exactly it is named, then by where it
/// stands in the header, then by the order of the offers. An absent or empty header takes the
/// first. Empty: none is acceptable.
[[nodiscard]] std::optional<representation>
negotiate(std::string_view accept, std::span<const representation> offers);

enum class gzip_preference {
    none,      // The client does not accept gzip, or prefers an uncompressed body.
    preferred, // It also accepts an uncompressed body.
    required,
};

/// Interprets Accept-Encoding (RFC 9110, 12.5.3). An empty value means `none`.
[[nodiscard]] gzip_preference negotiate_gzip(std::string_view accept_encoding);

struct media_type {
    std::string essence; // `type/subtype` in lower case.
    // Names in lower case, values without quotes.
    std::vector<std::pair<std::string, std::string>> parameters;

    [[nodiscard]] const std::string* find(std::string_view name) const noexcept;
};

/// NDJSON under any of the names that programs give it. `essence`: in lower case.
[[nodiscard]] bool is_ndjson(std::string_view essence) noexcept;

/// Empty if it is not a media type (RFC 9110 section 8.3.1).
[[nodiscard]] std::optional<media_type> parse_media_type(std::string_view text);

/// A token, or a quoted string without its quotes and back slashes. Empty optional if it is
/// neither.
[[nodiscard]] std::optional<std::string> parameter_value(std::string_view text);

} // namespace streamld::api
