#include "simulation/world/stream_account.hpp"

#include "simulation/trace.hpp"

#include <algorithm>

namespace streamld::simulation {

void stream_account::start_at(stream_place start, const store::omissions& told) {
    place_ = std::move(start);
    rows_.clear();
    deleted_through_ = 0;
    may_skip_trimmed_ = told.has(omission::trimmed) || told.has(omission::compacted);
    allows_lost_rows_ = told.has(omission::rows_lost);
}

void stream_account::take_epoch(const std::string& epoch) {
    if (epoch.empty()) deleted_through_ = place_.after;
    if (place_.epoch.empty()) place_.epoch = epoch;
    require(epoch == place_.epoch, "dense: another epoch without a gap", owner_);
}

void stream_account::take_event(offset_t number, std::string_view payload) {
    const stream_life& life = ledger_.life_of(place_.epoch);
    const bool is_stored = number <= life.bounds.head && life.log->at(number).payload == payload;
    require(is_stored, "durable: an event that is not stored", owner_);
    require(number > place_.after, "dense: an event twice, or out of order", owner_);
    require(is_wanted(*life.log, number), "dense: an event that was not asked for", owner_);
    require(!lacks_any(life, number - 1), "dense: events left out without a gap", owner_);
    place_.after = number;
    rows_[life.log->at(number).key] = number;
    may_skip_trimmed_ = false;
}

void stream_account::take_position(offset_t scanned) {
    require(scanned >= place_.after, "dense: the position goes back", owner_);
    // Without an epoch there is no log to compare with: the first event accounts for all before it.
    if (scanned == place_.after || place_.epoch.empty()) return;
    const stream_life& life = ledger_.life_of(place_.epoch);
    require(scanned <= life.bounds.head, "durable: a position beyond the head", owner_);
    require(!lacks_any(life, scanned), "dense: events left out without a gap", owner_);
    place_.after = scanned;
    may_skip_trimmed_ = false;
}

void stream_account::take_gap(const read_signal& signal) {
    require(is_true(signal), "truthful: a gap where there is none", owner_);
    start_at({signal.bounds.horizon, signal.bounds.epoch}, {});
}

bool stream_account::is_true(const read_signal& signal) const {
    const store::stream_bounds& told = signal.bounds;
    if (told.exists && told.horizon > ledger_.life_of(told.epoch).bounds.horizon) return false;
    if (signal.reason == store::verdict::trimmed) {
        if (!place_.latest_through) return place_.after < told.horizon;
        return place_.after < told.floor() ||
               std::max(place_.after, *place_.latest_through) < told.purged_through;
    }
    // Its subscription may know of an epoch, and of a position, that the reader has not heard of.
    if (place_.epoch.empty()) return true;
    return place_.epoch != ledger_.log_of(stream_).bounds.epoch;
}

void stream_account::take_end(offset_t head) {
    take_position(head);
    const auto is_end_of = [head](const stream_life& life) {
        return life.bounds.is_closed && life.bounds.head == head;
    };
    const bool is_end = place_.epoch.empty() ? ledger_.has_ever_ended_at(stream_, head)
                                             : is_end_of(ledger_.life_of(place_.epoch));
    require(is_end, "truthful: an end where there is none", owner_);
}

void stream_account::check_is_complete() const {
    const stream_log& log = ledger_.log_of(stream_);
    const bool is_same_log = place_.epoch.empty() || place_.epoch == log.bounds.epoch;
    require(is_same_log && place_.after <= log.bounds.head, "live: a gap is not told", owner_);
    require(!lacks_any({&log, log.bounds}, log.bounds.head), "live: events do not come", owner_);
    require(!log.bounds.is_closed, "live: the end is not told", owner_);
    check_table();
}

void stream_account::check_table() const {
    if (!place_.latest_through || place_.epoch.empty()) return;
    const stream_life& life = ledger_.life_of(place_.epoch);
    std::map<std::string, offset_t> newest;
    const offset_t first = std::max(life.bounds.floor(), deleted_through_) + 1;
    for (offset_t number = first; number <= place_.after; ++number)
        newest[life.log->at(number).key] = number;
    for (const auto& [key, number] : newest) {
        if (key.empty() || (!key_.empty() && key != key_)) continue;
        const auto row = rows_.find(key);
        const bool is_right =
            row == rows_.end() ? life.log->at(number).is_tombstone() : row->second == number;
        require(is_right, "table: a row is missing or stale", owner_);
    }
}

bool stream_account::is_wanted(const stream_log& log, offset_t number) const {
    if (!key_.empty()) return log.at(number).key == key_;
    const offset_t latest_through = place_.latest_through.value_or(0);
    return number > latest_through || log.is_latest_of_key(number, latest_through);
}

bool stream_account::may_skip(const stream_life& life, offset_t number) const {
    if (!place_.latest_through) return may_skip_trimmed_ && number <= life.bounds.horizon;
    if (life.log->is_readable(number, life.bounds)) return false;
    const stored_event& event = life.log->at(number);
    const bool is_purged = event.is_tombstone() && number <= life.bounds.purged_through;
    return event.is_compacted ||
           (number <= *place_.latest_through && (allows_lost_rows_ || is_purged));
}

bool stream_account::lacks_any(const stream_life& life, offset_t through) const {
    for (offset_t number = place_.after + 1; number <= through; ++number) {
        if (may_skip(life, number)) continue;
        if (is_wanted(*life.log, number)) return true;
    }
    return false;
}

} // namespace streamld::simulation
