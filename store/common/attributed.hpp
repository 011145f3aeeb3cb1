#pragma once
// A payload that was published with attributes beside it, as a CloudEvent in binary mode is. The
// engine interface, exports and mirrors pass both as one payload, in a wrapper with its own type:
//   attributed_type + "+json"  {"streamldtype":"<its type>",<attributes>,"data":<the payload>}
//   attributed_type            {"streamldtype":"<its type>",<attributes>}, a line feed, the payload
// Engines store the parts in separate columns; readers get what was published. Pure; any thread.

#include "store/requests.hpp"

#include <string_view>

namespace streamld::store {

inline constexpr std::string_view attributed_type = "application/vnd.streamld.attributed";

/// Views into what is stored.
struct published_content {
    std::string_view content_type;
    std::string_view payload;
    // Members of a JSON object, without braces; mostly there are none. Where there are, neither
    // they nor the payload were checked, since anybody can publish under any type.
    std::string_view attributes = {};
};

struct wrapped_content {
    std::string_view content_type; // A constant.
    std::string payload;
};

/// The inverse of as_published(). The content must have attributes.
[[nodiscard]] wrapped_content wrap(const published_content& content);
/// The same, with the form of the wrapper given.
[[nodiscard]] wrapped_content wrap(const published_content& content, bool is_json);

/// To the request's one event. `attributes`: members on one line, all strings, none named `data`.
void attach_attributes(append_request& request, std::string_view attributes);

/// What has no attributes stays as it is.
[[nodiscard]] published_content
as_published(std::string_view content_type, std::string_view payload) noexcept;
[[nodiscard]] event_view as_published(event_view stored) noexcept;

} // namespace streamld::store
