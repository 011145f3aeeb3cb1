#include "hub/view.hpp"

#include "encoding/json_members.hpp"
#include "store/attributed.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>
#include <optional>

namespace streamld {

bool view_options::matches_key(std::string_view key) const noexcept {
    return key.starts_with(key_prefix) &&
           (keys.empty() || std::binary_search(keys.begin(), keys.end(), key));
}

bool view_options::matches(const store::event_view& event) const {
    if (!matches_key(event.key)) return false;
    if (conditions.empty() || event.content_type == store::tombstone_content_type) return true;
    const auto content = store::as_published(event);
    if (!content.content_type.empty() && !store::is_json_type(content.content_type)) return false;
    if (!content.is_checked && !store::check_json(content.payload, store::json_depth_max))
        return false;
    return std::ranges::all_of(conditions, [&content](const payload_condition& condition) {
        return are_equal_scalars(
            value_at_pointer(content.payload, condition.pointer), condition.value
        );
    });
}

std::optional<store::event_view> event_filter::apply(
    const view_options& view, std::string_view stream, const store::event_view& event
) {
    constexpr std::size_t unmatched_max = 4096;
    if (!view.matches_key(event.key)) return std::nullopt;
    const bool is_match = view.matches(event);
    if (!view.sends_removals || event.key.empty())
        return is_match ? std::optional(event) : std::nullopt;

    // A stream name cannot contain a line feed.
    auto row = std::string(stream) + '\n' + std::string(event.key);
    if (is_match) {
        unmatched_.erase(row);
        return event;
    }
    if (unmatched_.contains(row)) return std::nullopt;
    if (unmatched_.size() == unmatched_max) reset();
    unmatched_.insert(std::move(row));
    auto removal = event;
    removal.payload = "null";
    removal.content_type = store::tombstone_content_type;
    removal.is_snapshot = false;
    removal.is_checked = true;
    return removal;
}

} // namespace streamld
