#pragma once
// Applies store::is_utf8() to text that arrives in pieces, which can split a character. Any thread.

#include <array>
#include <cstdint>
#include <string_view>

namespace streamld {

class utf8_checker {
public:
    /// Returns false as soon as no further input could make the text valid.
    [[nodiscard]] bool take(std::string_view piece) noexcept;

    /// False if the text so far ends inside a character.
    [[nodiscard]] bool is_complete() const noexcept { return pending_size_ == 0; }

private:
    /// Checks the whole characters of `text`, and makes the rest pending.
    [[nodiscard]] bool check(std::string_view text) noexcept;

    std::array<char, 4> pending_{};
    std::uint8_t pending_size_ = 0;
};

} // namespace streamld
