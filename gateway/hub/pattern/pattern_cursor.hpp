#pragma once
// A reader's position in the journal, and what it must know so that it omits no item. A value;
// tests/unit/hub/pattern/pattern_cursor.cpp has a row for each rule of find_next().

#include "hub/next_step.hpp"
#include "hub/pattern/journal_position.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace streamld {

/// A feed, as one reader finds it. The view is valid until the feed changes.
struct feed_view {
    const journal_position& end;           // Of the last round that the feed has received.
    const journal_place& begins_after;     // Older items are only in the store.
    const journal_place* newest = nullptr; // The last cached item, or null.
    std::int64_t unread_through = 0;       // The last entry whose events the feed lacks.
    std::optional<std::int64_t> round_end; // Of the reader's round, if the feed is conflated.
};

class pattern_cursor {
public:
    /// `head` is that of the journal when the read opened. A range ends there.
    pattern_cursor(journal_position from, journal_place head, bool is_range);

    [[nodiscard]] const journal_position& position() const noexcept { return position_; }

    [[nodiscard]] const journal_place& place() const noexcept { return position_.place; }

    [[nodiscard]] const journal_place& head() const noexcept { return head_; }

    [[nodiscard]] bool is_caught_up() const noexcept {
        return place() >= head_ && !may_have_late_gaps_ && awaited_gaps_.empty();
    }

    /// True if the reader must now look for the gaps that late_gaps.hpp describes.
    [[nodiscard]] bool needs_gap_check() const noexcept {
        return may_have_late_gaps_ && place() >= head_;
    }

    /// True if the feed lacks events after the cursor that the reader may read.
    [[nodiscard]] bool needs_unread(const feed_view& feed) const noexcept;

    /// True if the reader has a grant, and the feed has no readable item after the cursor.
    [[nodiscard]] bool has_passed_matches(const feed_view& feed) const noexcept;

    /// True if the reader may pass the feed's other items without looking at them.
    [[nodiscard]] bool is_idle_in(const feed_view& feed) const noexcept {
        return may_join_feed_ && has_passed_matches(feed);
    }

    /// The feed has no readable item after this place. Valid only with a grant.
    [[nodiscard]] const journal_place& last_match() const noexcept { return last_match_; }

    [[nodiscard]] next_item find_next(const feed_view& feed) const noexcept;

    /// Call this at the start, and for each new grant.
    void set_grant(const feed_view& feed, bool is_restricted);

    /// Says that the reader may read items up to this place, or unread events up to this entry.
    void expect_matches(const journal_place& last);

    void expect_unread(std::int64_t entry) noexcept { unread_through_ = entry; }

    /// Moves to an item that the sink has taken.
    void deliver(const journal_place& item) { position_.place = item; }

    /// Moves forward, but not beyond the end of a range. Returns false if the cursor stays.
    bool skip_to(const journal_place& target);

    /// Moves anywhere within a range, whose other parts the caller knows from elsewhere.
    void seek(std::int64_t entry, store::offset_t sequence);

    /// A read of the store begins. See may_join_feed_.
    void leave_feed() noexcept { may_join_feed_ = false; }

    /// Call these before and after the items of a page from the store; see feed_page.
    void begin_page(const journal_place& scanned, std::int64_t gaps_through) noexcept;
    void end_page(bool reaches_head) noexcept;

    /// A subscriber catches up only after the signal for each of its late gaps.
    void await_gap(const std::string& stream) { awaited_gaps_.insert(stream); }

    void deliver_gap(const std::string& stream) { awaited_gaps_.erase(stream); }

    void end_gap_check() noexcept { may_have_late_gaps_ = false; }

private:
    journal_position position_;
    journal_place head_;
    bool is_range_;
    bool is_restricted_ = false;
    journal_place last_match_;
    std::int64_t unread_through_ = 0; // The feed's later unread events are not for this reader.
    bool may_have_late_gaps_ = false;
    std::set<std::string> awaited_gaps_;
    // The journal omits removed events, and reports the loss in a later entry. The feed may have
    // cached that entry before the loss, so a reader joins the feed only at the store's head.
    bool may_join_feed_ = is_caught_up();
};

} // namespace streamld
