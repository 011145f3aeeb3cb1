#pragma once
// Files embedded at build time. Constant; any thread.

#include <span>
#include <string_view>

namespace streamld::api {

struct site_file {
    std::string_view name; // "index.html", "assets/app-1f2e.js".
    std::string_view hash; // Of its bytes, for ETag.
    std::string_view bytes;
    std::string_view gzipped; // Empty if it has only one form.
};

/// What web/ has built: the dashboard and the browser client. A build without npm has none of it,
/// and shows a plain front page.
[[nodiscard]] std::span<const site_file> site_files() noexcept; // Generated.

/// documents/: "openapi.json".
[[nodiscard]] std::span<const site_file> document_files() noexcept; // Generated.

/// For the Link of a place where clients begin (RFC 8631).
inline constexpr std::string_view description_links[] = {
    "</openapi.json>; rel=\"service-desc\"; type=\"application/json\"",
    "</asyncapi.json>; rel=\"service-desc\"; type=\"application/json\""};

} // namespace streamld::api
