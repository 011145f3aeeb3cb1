#include "hub/view.hpp"

#include "encoding/json_members.hpp"
#include "store/attributed.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>

namespace streamld {

payload_matcher::payload_matcher(const store::event_view& event)
    : is_tombstone_(event.content_type == store::tombstone_content_type) {
    const auto content = store::as_published(event);
    if (!content.content_type.empty() && !store::is_json_type(content.content_type)) return;
    if (content.is_checked || store::check_json(content.payload, store::json_depth_max))
        json_ = content.payload;
}

bool payload_matcher::meets(const std::vector<payload_condition>& conditions) {
    return is_tombstone_ || std::ranges::all_of(conditions, [this](const payload_condition& one) {
               return are_equal_scalars(value_at(one.pointer), one.value);
           });
}

std::string_view payload_matcher::value_at(std::string_view pointer) {
    constexpr std::size_t cached_values_max = 16;
    for (const auto& [cached, value] : values_)
        if (cached == pointer) return value;
    const auto value = value_at_pointer(json_, pointer);
    if (values_.size() < cached_values_max) values_.emplace_back(pointer, value);
    return value;
}

bool view_options::matches_key(std::string_view key) const noexcept {
    return key.starts_with(key_prefix) &&
           (keys.empty() || std::binary_search(keys.begin(), keys.end(), key));
}

bool view_options::matches(const store::event_view& event) const {
    return matches_key(event.key) &&
           (conditions.empty() || payload_matcher(event).meets(conditions));
}

} // namespace streamld
