#pragma once
// The column is_checked of streamld_event, which says two things: whether the payload was checked,
// and in which millisecond of `created_at` the event was stored. A column of its own would take
// another byte of each event, and older programs, which only ask whether the number is 0, go on as
// before: for them, and in what they store, it is a whole second.
//
//   checked      the number 1 + millisecond
//   not checked  the letter with the code 1024 + millisecond, which counts as 0; or 0

#include "store/sqlite/file/connection.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace streamld::store::sqlite {

struct check_mark {
    bool is_checked = true;
    std::int16_t millisecond = 0;

    [[nodiscard]] static check_mark of(const statement& row, int column) noexcept {
        check_mark mark;
        const std::int64_t number = row.integer(column);
        mark.is_checked = number != 0;
        const auto millisecond = mark.is_checked ? number - 1 : code_of(row.bytes(column)) - 1024;
        mark.millisecond = static_cast<std::int16_t>(std::clamp<std::int64_t>(millisecond, 0, 999));
        return mark;
    }

    /// What stands there for a checked payload.
    [[nodiscard]] static std::int64_t checked_in(std::int16_t millisecond) noexcept {
        return std::int64_t{1} + millisecond;
    }

private:
    /// Of a letter that takes two bytes of UTF-8; else 0.
    static std::int64_t code_of(std::string_view letter) noexcept {
        if (letter.size() != 2) return 0;
        return (letter[0] & 0x1F) << 6 | (letter[1] & 0x3F);
    }
};

} // namespace streamld::store::sqlite
