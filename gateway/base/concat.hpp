#pragma once
// Builds a string from parts with one allocation. Unlike a series of appends, it checks no
// capacities, and copies literals without a function call. Pure; any thread.

#include <array>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <cstring>
#include <string>
#include <string_view>

namespace streamld {

/// The digits of an integer, as a part for concat().
class decimal {
public:
    explicit decimal(std::integral auto value) noexcept {
        const char* const end = std::to_chars(digits_.begin(), digits_.end(), value).ptr;
        size_ = static_cast<std::size_t>(end - digits_.data());
    }

    explicit operator std::string_view() const noexcept { return {digits_.data(), size_}; }

private:
    std::array<char, 20> digits_{};
    std::size_t size_ = 0;
};

/// Each part must be convertible to std::string_view. Inlining makes the sizes of literals
/// constant.
template <class... Parts>
[[nodiscard, gnu::always_inline]] inline std::string concat(const Parts&... parts) {
    const std::array<std::string_view, sizeof...(Parts)> views{std::string_view(parts)...};
    std::string text((std::string_view(parts).size() + ...), '\0');
    char* end = text.data();
#pragma GCC unroll 32
    for (const std::string_view view : views) {
        if (!view.empty()) std::memcpy(end, view.data(), view.size());
        end += view.size();
    }
    return text;
}

} // namespace streamld
