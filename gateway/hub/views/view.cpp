#include "hub/views/view.hpp"

#include "encoding/json_members.hpp"
#include "store/common/attributed.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>

namespace streamld {

namespace {

/// Whether `found` is a string that contains the number `wanted`, and that number exceeds 2^53 - 1
/// in magnitude. Captures and many other publishers quote such numbers, which JavaScript would
/// round.
bool is_quoted_large_number(std::string_view found, std::string_view wanted) {
    constexpr std::string_view exact_max = "9007199254740991";
    if (!found.starts_with('"') || wanted.starts_with('"')) return false;
    const auto number = found.substr(1, found.size() - 2);
    const auto magnitude = number.substr(number.starts_with('-') ? 1 : 0);
    const auto digits = std::min(magnitude.find_first_not_of("0123456789"), magnitude.size());
    const bool is_large =
        digits > exact_max.size() || (digits == exact_max.size() && magnitude > exact_max);
    return is_large && store::check_json(number, store::json_depth_max) &&
           are_equal_scalars(number, wanted);
}

} // namespace

payload_matcher::payload_matcher(const store::event_view& event)
    : is_tombstone_(event.content_type == store::tombstone_content_type) {
    const auto content = store::as_published(event);
    if (!content.content_type.empty() && !store::is_json_type(content.content_type)) return;
    if (content.is_checked || store::check_json(content.payload, store::json_depth_max))
        json_ = content.payload;
}

bool payload_matcher::meets(const std::vector<payload_condition>& conditions) {
    return is_tombstone_ || std::ranges::all_of(conditions, [this](const payload_condition& one) {
               const auto found = value_at(one.pointer);
               return are_equal_scalars(found, one.value) ||
                      is_quoted_large_number(found, one.value);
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
