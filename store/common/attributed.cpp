#include "store/common/attributed.hpp"

#include "store/common/json_text.hpp"

namespace streamld::store {

namespace {

constexpr std::string_view attributed_json_type = "application/vnd.streamld.attributed+json";
constexpr std::string_view before_type = R"({"streamldtype":")";
constexpr std::string_view before_attributes = R"(",)";
// Neither of these can stand in a JSON string.
constexpr std::string_view before_json = R"(,"data":)";
constexpr std::string_view before_bytes = "}\n";

/// Takes what stands before `mark`, and the mark. Empty where there is none.
std::string_view take_before(std::string_view& rest, std::string_view mark) noexcept {
    const auto at = rest.find(mark);
    if (at == std::string_view::npos) return {};
    const auto taken = rest.substr(0, at);
    rest.remove_prefix(at + mark.size());
    return taken;
}

} // namespace

wrapped_content wrap(const published_content& content) {
    // The wrapper adds one level of nesting.
    const bool is_json =
        is_json_type(content.content_type) && check_json(content.payload, json_depth_max - 1);
    return wrap(content, is_json);
}

wrapped_content wrap(const published_content& content, bool is_json) {
    std::string text(before_type);
    text.append(content.content_type).append(before_attributes).append(content.attributes);
    text.append(is_json ? before_json : before_bytes).append(content.payload);
    if (is_json) text += '}';
    return {is_json ? attributed_json_type : attributed_type, std::move(text)};
}

void attach_attributes(append_request& request, std::string_view attributes) {
    std::string& payload = request.events.front().payload;
    wrapped_content wrapped = wrap({request.content_type, payload, attributes});
    payload = std::move(wrapped.payload);
    request.content_type = wrapped.content_type;
}

published_content as_published(std::string_view content_type, std::string_view payload) noexcept {
    const published_content stored{content_type, payload};
    if (!content_type.starts_with(attributed_type) || !payload.starts_with(before_type))
        return stored;
    const bool is_json = is_json_type(content_type);
    payload.remove_prefix(before_type.size());
    if (is_json && payload.ends_with('}')) payload.remove_suffix(1);
    const auto type = take_before(payload, before_attributes);
    const auto attributes = take_before(payload, is_json ? before_json : before_bytes);
    if (!is_valid_key(type) || attributes.empty() || payload.empty()) return stored;
    return {type, payload, attributes};
}

event_view as_published(event_view stored) noexcept {
    const auto content = as_published(stored.content_type, stored.payload);
    stored.content_type = content.content_type;
    stored.payload = content.payload;
    stored.is_checked &= content.attributes.empty();
    return stored;
}

} // namespace streamld::store
