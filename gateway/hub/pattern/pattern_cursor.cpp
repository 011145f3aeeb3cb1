#include "hub/pattern/pattern_cursor.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

pattern_cursor::pattern_cursor(journal_position from, journal_place head, bool is_range)
    : position_(std::move(from)), head_(std::move(head)), is_range_(is_range) {}

bool pattern_cursor::needs_unread(const feed_view& feed) const noexcept {
    return place() < journal_place{std::min(unread_through_, feed.unread_through)};
}

bool pattern_cursor::has_passed_matches(const feed_view& feed) const noexcept {
    return is_restricted_ && place() >= last_match_ && position_.epoch == feed.end.epoch;
}

next_item pattern_cursor::find_next(const feed_view& feed) const noexcept {
    using enum next_item;
    if (is_range_) return is_caught_up() ? end_of_range : stored;
    if (may_have_late_gaps_ || position_.epoch != feed.end.epoch) return stored;
    if (feed.round_end) return place() < journal_place{*feed.round_end} ? stored : none_yet;
    if (is_idle_in(feed)) return none_yet;
    if (!may_join_feed_ || place() < feed.begins_after || needs_unread(feed)) return stored;
    return feed.newest != nullptr && place() < *feed.newest ? cached : none_yet;
}

void pattern_cursor::set_grant(const feed_view& feed, bool is_restricted) {
    is_restricted_ = is_restricted;
    last_match_ = feed.end.place;
    unread_through_ = is_restricted ? feed.unread_through : store::offset_max;
    // The new grant may hide the awaited signals, so the reader must check again.
    may_have_late_gaps_ |= !std::exchange(awaited_gaps_, {}).empty();
}

void pattern_cursor::expect_matches(const journal_place& last) {
    last_match_ = std::max(last_match_, last);
}

bool pattern_cursor::skip_to(const journal_place& target) {
    const journal_place& end = is_range_ ? std::min(target, head_) : target;
    if (end <= place()) return false;
    position_.place = end;
    return true;
}

void pattern_cursor::seek(std::int64_t entry, store::offset_t sequence) {
    may_have_late_gaps_ |= entry != place().entry || sequence != place().sequence;
    position_.place = {entry, sequence};
}

// On Postgres, a deletion or trim hides entries before its own entry has a position. A range would
// end without that signal, so it always checks.
void pattern_cursor::begin_page(const journal_place& scanned, std::int64_t gaps_through) noexcept {
    may_have_late_gaps_ = place() < head_ && (is_range_ || gaps_through > scanned.entry);
}

void pattern_cursor::end_page(bool reaches_head) noexcept {
    may_join_feed_ = reaches_head && is_caught_up();
}

} // namespace streamld
