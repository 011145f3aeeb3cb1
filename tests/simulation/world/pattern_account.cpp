#include "simulation/world/pattern_account.hpp"

#include "simulation/trace.hpp"
#include "simulation/world/wire_text.hpp"

#include <algorithm>

namespace streamld::simulation {

pattern_account::pattern_account(
    const ledger& truth, std::string owner, const pattern_interest& wanted, journal_position start
)
    : ledger_(truth), era_(truth.era_of(start.epoch)), owner_(std::move(owner)), key_(wanted.key),
      position_(std::move(start)) {
    const std::int64_t from = position_.place.entry;
    const std::int64_t began = std::max(from, position_.began);
    for (const auto& [stream, log] : era_.streams) {
        if (!wanted.pattern.has(stream) || stream == wanted.forbidden) continue;
        stream_share& share = shares_[stream] = {&log, 0, from, began};
        // It is not told of what lies before its start, or was deleted before it began.
        for (std::int64_t at = began; at > 0 && share.covered == 0; --at) {
            const store::journal_entry& entry = era_.journal.at(at - 1);
            const bool is_past = at <= from || entry.kind == store::journal_kind::deletion;
            if (is_past && entry.stream == stream) share.covered = entry.through;
        }
    }
}

void pattern_account::take_item(const feed_item& item, std::string_view frame) {
    const journal_position told = parse_position(member_of(frame, "position")).value();
    require(told.place > position_.place, "dense: an item twice, or out of order", owner_);
    take_position(told);
    const auto at = shares_.find(item.stream);
    require(at != shares_.end(), "dense: a stream that was not asked for", owner_);
    if (item.kind == item_kind::event)
        take_event(at->second, frame);
    else if (item.kind == item_kind::trimmed)
        take_trim(at->second, frame);
    else
        take_end_or_deletion(at->second, item);
}

void pattern_account::take_position(const journal_position& told) {
    require(told.epoch == era_.epoch, "dense: another journal without a gap", owner_);
    require(told.place >= position_.place, "dense: the position goes back", owner_);
    const bool is_stored = told.place.entry <= std::ssize(era_.journal);
    require(is_stored, "durable: a position beyond the journal's head", owner_);
    position_ = told;
}

void pattern_account::take_event(stream_share& share, std::string_view frame) {
    const auto number = number_in(frame, "sequence");
    require(number <= share.log->bounds.head, "durable: an event that is not stored", owner_);
    const stored_event& event = share.log->at(number);
    const bool is_same =
        event.payload == member_of(frame, "payload") && event.entry == position_.place.entry;
    require(is_same, "durable: an event that is not stored", owner_);
    require(key_.empty() || event.key == key_, "dense: an event that was not asked for", owner_);
    require(number > share.last_event, "dense: an event twice, or out of order", owner_);
    require(!lacks_any(share, number - 1), "dense: events left out without a signal", owner_);
    share.last_event = number;
    // A feed may still have an event that a signal from the store has covered.
    share.covered = std::max(share.covered, number);
}

void pattern_account::take_trim(stream_share& share, std::string_view frame) {
    const bool is_empty = member_of(frame, "oldestAvailable").empty();
    const auto horizon =
        is_empty ? number_in(frame, "head") : number_in(frame, "oldestAvailable") - 1;
    require(horizon <= share.log->bounds.horizon, "truthful: a trim that was not made", owner_);
    share.covered = std::max(share.covered, horizon);
}

void pattern_account::take_end_or_deletion(stream_share& share, const feed_item& item) {
    const store::journal_entry& entry = era_.journal.at(position_.place.entry - 1);
    const bool is_end = item.kind == item_kind::ended;
    const auto kind = is_end ? store::journal_kind::end : store::journal_kind::deletion;
    std::int64_t& known = is_end ? share.end_entry : share.deletion_entry;
    const bool is_news =
        entry.kind == kind && entry.stream == item.stream && entry.position > known;
    require(is_news, "truthful: an end or deletion that is no news", owner_);
    require(!is_end || !lacks_any(share, entry.through), "dense: an end before its events", owner_);
    known = entry.position;
    share.covered = std::max(share.covered, entry.through);
}

void pattern_account::check_gap_is_true() const {
    require(&era_ != &ledger_.now(), "truthful: a gap without a restore", owner_);
}

void pattern_account::check_is_complete() const {
    require(&era_ == &ledger_.now(), "live: a restore is not told", owner_);
    for (const auto& [stream, share] : shares_) {
        const stream_log& log = *share.log;
        require(!lacks_any(share, log.bounds.head), "live: items do not come", owner_);
        require(share.end_entry >= log.end_entry, "live: an end is not told", owner_);
        require(share.deletion_entry >= log.deletion_entry, "live: a deletion is not told", owner_);
    }
}

void pattern_account::check_range(std::int64_t head, const std::set<std::string>& late_gaps) const {
    for (const auto& [stream, share] : shares_) {
        offset_t last = share.log->bounds.head;
        while (last > 0 && share.log->at(last).entry > head)
            --last;
        const bool is_told = late_gaps.contains(stream) || !lacks_any(share, last);
        require(is_told, "dense: a range lacks events without a signal", owner_);
    }
}

bool pattern_account::lacks_any(const stream_share& share, offset_t through) const {
    for (offset_t number = share.covered + 1; number <= through; ++number)
        if (key_.empty() || share.log->at(number).key == key_) return true;
    return false;
}

} // namespace streamld::simulation
