#pragma once
// The members of a JSON object as text: what a client sent stays as it was spelled, so that a
// payload inside a message keeps its bytes and a number its digits. Pure.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld {

struct json_member {
    std::string name;     // Decoded.
    std::string_view raw; // The value's text, a view into what was parsed.

    json_member(std::string decoded, std::string_view value)
        : name(std::move(decoded)), raw(value) {}
};

/// `text` must be a valid JSON object (store::check_json). Empty optional if a name stands
/// twice. Reading stops after `count_max` members, which bounds the memory for untrusted text.
[[nodiscard]] std::optional<std::vector<json_member>>
read_members(std::string_view text, std::size_t count_max = SIZE_MAX);

[[nodiscard]] bool has_duplicate(const std::vector<json_member>& members);

/// The elements of a valid JSON array, each as its text. Reading stops after `count_max` elements.
[[nodiscard]] std::vector<std::string_view>
read_elements(std::string_view text, std::size_t count_max = SIZE_MAX);

/// Returns `text` with spaces in place of the contents of the arrays and objects at nesting level
/// `depth`, so that nothing is nested deeper and no byte moves. `text` need not be valid JSON.
[[nodiscard]] std::string blank_below_depth(std::string_view text, int depth);

/// The value of a JSON string literal; empty optional if `raw` is not one, or holds an escaped lone
/// surrogate.
[[nodiscard]] std::optional<std::string> string_value(std::string_view raw);

[[nodiscard]] bool is_json_pointer(std::string_view text);

/// The text of the value at a JSON Pointer in valid JSON, or an empty string if there is none. If a
/// member's name is repeated, the last one counts, as in JavaScript.
[[nodiscard]] std::string_view value_at_pointer(std::string_view text, std::string_view pointer);

/// The same for several pointers and many texts. It parses each pointer once, and scans an object
/// or array once for all pointers that lead through it.
class pointer_set {
public:
    /// Returns the index of the pointer's value.
    [[nodiscard]] std::size_t add(std::string_view pointer);

    /// `text` must be valid JSON or empty. The values are views into it.
    void find(std::string_view text);

    [[nodiscard]] std::string_view value(std::size_t index) const { return nodes_[index].value; }

private:
    struct child {
        std::string name;
        std::size_t index = 0;
    };

    struct node {
        std::vector<child> children;
        std::string_view value;
    };

    std::vector<node> nodes_{1}; // The root is first, and a parent precedes its children.
};

/// Compares JSON scalars by value. Numbers are compared exactly, and 1 equals 1.0.
[[nodiscard]] bool are_equal_scalars(std::string_view left, std::string_view right);

} // namespace streamld
