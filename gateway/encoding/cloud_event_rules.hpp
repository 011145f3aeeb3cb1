#pragma once
// What a CloudEvent 1.0 in JSON must be. Libraries refuse a whole batch for one event that breaks a
// rule, so no such event is given out as a CloudEvent. Pure; any thread.

#include "encoding/json_members.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace streamld {

inline constexpr std::string_view cloud_type_prefix = "application/cloudevents";
inline constexpr std::string_view cloud_event_type = "application/cloudevents+json";
inline constexpr std::string_view cloud_batch_type = "application/cloudevents-batch+json";

struct cloud_event {
    std::vector<json_member> members; // Without attributes that are null, which means absent.
    std::string fault;                // The rule that it breaks; empty if none.

    /// A member's JSON; empty where it is absent.
    [[nodiscard]] std::string_view raw(std::string_view name) const noexcept;
    /// Empty where it is absent or no string.
    [[nodiscard]] std::string text(std::string_view name) const;
};

/// `json` is valid (store::check_json), and outlives the result.
[[nodiscard]] cloud_event read_cloud_event(std::string_view json);

/// The elements of valid JSON; none if it is not a list. Reading stops after `count_max` elements.
[[nodiscard]] std::vector<std::string_view>
read_cloud_batch(std::string_view json, std::size_t count_max = SIZE_MAX);

[[nodiscard]] bool is_attribute_name(std::string_view name) noexcept;
[[nodiscard]] bool is_uri_reference(std::string_view text);

/// Does this `datacontenttype` say that the data is JSON? An empty one does.
[[nodiscard]] bool declares_json(std::string_view content_type);

} // namespace streamld
