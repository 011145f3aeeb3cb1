#include "hub/cursor.hpp"

#include <algorithm>

namespace streamld {

step cursor::next(const tail_view& tail) const noexcept {
    if (position_ >= through_) return step::finish;
    if (!tail.is_placed || is_among_latest())
        return tail.is_closing ? step::finish : step::read_page;
    if (position_ >= tail.last) {
        if (tail.is_ended) return step::end;
        return tail.is_closing ? step::finish : step::wait_for_more;
    }
    if (position_ >= tail.first - 1) return step::send_frames;
    // While draining, a reader far behind goes on elsewhere from its cursor: reading history would
    // hold up the end.
    return tail.is_closing ? step::finish : step::read_page;
}

store::verdict
cursor::judge(const std::string& epoch, const store::stream_bounds& bounds) const noexcept {
    if (!is_among_latest()) return store::judge(position_, epoch, bounds);
    // A key whose newest event is trimmed meanwhile is gone, as it is for a reader that comes
    // later.
    const store::verdict at_end = store::judge(latest_through_, epoch, bounds);
    if (at_end != store::verdict::resolvable) return at_end;
    return store::judge(latest_through_ - 1, epoch, bounds);
}

void cursor::advance(offset_t to) noexcept {
    position_ = std::max(position_, to);
}

} // namespace streamld
