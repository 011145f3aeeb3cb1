#pragma once
// A set of bytes as a lookup table that is built at compile time. It replaces find_first_of() on
// the request path, because that function calls memchr() for each byte. Constant; any thread.

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

namespace streamld {

class char_set {
public:
    template <class Predicate>
    explicit constexpr char_set(Predicate is_member) noexcept {
        for (std::size_t byte = 0; byte < members_.size(); ++byte)
            members_[byte] = is_member(static_cast<char>(byte));
    }

    [[nodiscard]] constexpr bool contains(char c) const noexcept {
        return members_[static_cast<unsigned char>(c)];
    }

    /// The number of bytes at the start of `text` that are in the set.
    [[nodiscard]] std::size_t count_leading(std::string_view text) const noexcept {
        const auto is_member = [this](char c) { return contains(c); };
        return static_cast<std::size_t>(
            std::find_if_not(text.begin(), text.end(), is_member) - text.begin()
        );
    }

    [[nodiscard]] bool contains_all(std::string_view text) const noexcept {
        return count_leading(text) == text.size();
    }

private:
    std::array<bool, 256> members_{};
};

} // namespace streamld
