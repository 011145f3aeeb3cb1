#pragma once
// Stream names in queries and messages, where a name can also be the stream's URL. Pure.

#include <string>
#include <string_view>

namespace streamld::api {

/// If `text` is the URL of a stream on this gateway, returns that stream's name. Any other text is
/// the name itself. Throws problem invalid-name.
[[nodiscard]] std::string
resolve_stream_name(std::string_view text, std::string_view host, std::string_view public_url);

} // namespace streamld::api
