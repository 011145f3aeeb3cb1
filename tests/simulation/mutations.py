"""Faults that are made on purpose in copies of gateway/hub/."""

from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
HUB = ROOT / "gateway/hub"


class Mutation(NamedTuple):
    name: str
    file: str
    right: str
    wrong: str

    def source(self):
        """The file's text with the fault in it."""
        text = (HUB / self.file).read_text()
        if text.count(self.right) != 1:
            raise ValueError(f"{self.name}: {self.file} must have this exactly once: {self.right}")
        return text.replace(self.right, self.wrong)


MUTATIONS = [
    Mutation("cursor-ends-early", "stream/stream_subscription.cpp",
             "if (tail.is_ended && position() >= tail.last)", "if (tail.is_ended)"),
    Mutation("purge-without-gap", "stream/stream_subscription.cpp",
             "reader(), page->bounds)", "reader(), [](auto b) { b.purged_through = 0; return b; }(page->bounds))"),
    Mutation("rows-lost-without-gap", "stream/stream_subscription.cpp",
             "reported_.has(omission::rows_lost)", "true"),
    Mutation("range-lacks-late-gap", "pattern/pattern_cursor.cpp",
             "is_range_ || gaps_through > scanned.entry", "false"),
    Mutation("table-range-ends-early", "live/cursor.cpp",
             "through_ = std::max(through_, bounds.horizon);", ""),
    Mutation("tail-takes-hole", "live/stream_tail.cpp",
             "if (block->first() > last_ + 1) return tail_change::hole;", ""),
    Mutation("drain-wakes-nobody", "hub.cpp",
             "tails.for_each(&stream_tail::notify_all);", ""),
    Mutation("follower-forgets-hint", "live/tail_follower.cpp",
             "} else if (!was_notified) {", "} else {"),
    Mutation("follower-gives-up", "live/tail_follower.cpp",
             "co_await pauses_.pause(backoff);", "break;"),
    Mutation("block-of-any-epoch", "live/tail_follower.cpp",
             "if (!check_epoch(tail, block->epoch())) return;", "if (!tail.is_valid()) return;"),
    Mutation("fanout-forgets-all", "live/fanout.cpp",
             "if (one.format == format) one.shards[shard] = false;", "one.shards[shard] = false;"),
    Mutation("trim-without-gap", "stream/stream_subscription.cpp",
             "state.may_skip = has_fixed_end(kind_)", "state.may_skip = position() == start_ || has_fixed_end(kind_)"),
    Mutation("stall-is-ignored", "subscription.cpp",
             "if (!sink_.is_ready()) return client_state::slow;", ""),
    Mutation("failure-acknowledged", "publisher.cpp",
             "throw;", "co_return store::append_outcome();"),
    Mutation("feed-hides-eviction", "pattern/pattern_cursor.cpp",
             " || place() < feed.begins_after", ""),
    Mutation("unread-events-passed", "pattern/pattern_cursor.cpp",
             "begins_after || needs_unread(feed)", "begins_after"),
    Mutation("unread-row-stays-removed", "pattern/pattern_feeds.cpp",
             "if (piece.is_unread) hub_.rows.forget(pattern, piece.entry.stream);", ""),
    Mutation("skip-ignores-grants", "pattern/grant_index.cpp",
             "if (stream.empty())", "if (false)"),
    Mutation("shard-loses-rounds", "pattern/journal_follower.cpp",
             "merged.from = state.queue.back()->from;", ""),
    Mutation("feed-joined-early", "pattern/pattern_cursor.cpp",
             "may_join_feed_ = reaches_head && is_caught_up();", "may_join_feed_ = is_caught_up();"),
    Mutation("grant-skips-items", "pattern/pattern_subscription.cpp",
             "cursor_.is_idle_in(view_feed())) skip_to", "is_caught_up()) skip_to"),
    Mutation("round-not-retried", "pattern/journal_follower.cpp",
             "needs_round_ |= round->error ||", "needs_round_ |="),
    Mutation("row-stays-removed", "views/event_filter.cpp",
             "is_removed_[row.index] = is_removed;", "if (is_removed) is_removed_[row.index] = true;"),
    Mutation("row-number-reused", "views/event_filter.cpp",
             "if (std::exchange(generation_, row.generation) != row.generation) reset();", ""),
    Mutation("view-hides-eviction", "stream/stream_subscription.cpp",
             "if (position() < tail.first - 1)", "if (position() < tail.first - 1 && !tail_->format().view)"),
    Mutation("conflation-never-ticks", "live/stream_tail.cpp",
             "timer->set_newest(last_);", ""),
    Mutation("repair-not-awaited", "subscription.cpp",
             "has_reached(*repair_end_) ?", "true ?"),
    Mutation("repair-wakes-nobody", "next_step.cpp",
             "state.stale == staleness::repair_located;", "false;"),
    Mutation("stale-wakes-nobody", "live/stale_streams.cpp",
             "has(tail.stream()) != is_stale_in(*previous, tail.stream())", "false"),
    Mutation("batch-shrinks-forever", "subscription.cpp",
             "if (batch_.shrink()) co_return", "if (batch_.shrink(), true) co_return"),
    Mutation("refusal-outlasts-wait", "reader_memory.cpp",
             "forget_refusal();", ""),
    Mutation("buffer-loses-batch", "stream/stream_subscription.cpp",
             "send_page(*batch);", "skip_to(batch->scanned);"),
    Mutation("buffer-loses-items", "pattern/pattern_subscription.cpp",
             "send_page(*batch);", "skip_to(batch->scanned);"),
    Mutation("slice-loses-rest", "pattern/slice_read_ahead.cpp",
             "page.is_continued ? position : slice.scanned;", "slice.scanned;"),
]
