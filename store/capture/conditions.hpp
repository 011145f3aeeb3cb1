#pragma once
// The conditions of --where, which select the rows that a capture publishes
// (docs/reference/capture.md). Pure functions; any thread.

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::store {

/// The value that each column must have. Without a value, the column must be NULL.
using capture_conditions = std::map<std::string, std::optional<std::string>>;

/// Both engines put this comment into the triggers of a capture that has conditions.
inline constexpr std::string_view conditions_comment = "/* where */ ";

struct capture_condition {
    std::string column;
    std::optional<std::string> value;
};

/// Parses COLUMN=VALUE. Throws errc::precondition if the text is anything else.
[[nodiscard]] capture_condition parse_condition(const std::string& text);

/// The inverse of parse_condition().
[[nodiscard]] std::string condition_text(const capture_conditions::value_type& condition);

/// Conditions are stored as a JSON object.
[[nodiscard]] std::string conditions_json(const capture_conditions& conditions);
[[nodiscard]] capture_conditions conditions_from_json(std::string_view json);

} // namespace streamld::store
