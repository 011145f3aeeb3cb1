#include "store/sqlite/watch/watch_step.hpp"

#include <algorithm>
#include <array>

namespace streamld::store::sqlite {

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr std::chrono::microseconds close_look_least{30};
constexpr int close_look_part = 16;
constexpr milliseconds close_time{100};

// After the commit was seen, or after the time for close looks.
constexpr std::array later_looks{
    milliseconds(1),
    milliseconds(6),
    milliseconds(16),
    milliseconds(41),
    milliseconds(91),
    milliseconds(191)};

// Behind them, whenever as much time has passed again: a busy disk takes seconds for an fsync.
constexpr std::chrono::seconds last_look{30};

} // namespace

std::optional<microseconds> next_pause(microseconds since, bool is_seen) noexcept {
    if (!is_seen && since < close_time)
        return std::max<microseconds>(close_look_least, since / close_look_part);
    const microseconds passed = is_seen ? since : since - close_time;
    for (const microseconds look : later_looks)
        if (passed < look) return look - passed;
    if (passed < last_look) return passed;
    return std::nullopt;
}

} // namespace streamld::store::sqlite
