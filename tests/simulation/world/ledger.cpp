#include "simulation/world/ledger.hpp"

#include "simulation/trace.hpp"

#include <algorithm>

namespace streamld::simulation {

using store::journal_kind;

bool stream_log::is_latest_of_key(offset_t number, offset_t through) const {
    const std::string& key = at(number).key;
    for (offset_t later = number + 1; later <= through; ++later)
        if (at(later).key == key) return false;
    return !key.empty();
}

bool stream_log::is_readable(offset_t number, const store::stream_bounds& when) const {
    if (number > when.horizon) return true;
    const bool is_purged = number <= when.purged_through && at(number).is_tombstone();
    return number > when.floor() && !is_purged && is_latest_of_key(number, when.horizon);
}

ledger::ledger(const std::vector<std::string>& streams) {
    for (const std::string& stream : streams)
        backup_.streams[stream];
    restore();
}

const era& ledger::era_of(const std::string& epoch) const {
    auto at = eras_.rbegin();
    while (at != eras_.rend() && at->epoch != epoch)
        ++at;
    require(at != eras_.rend(), "durable: an epoch that the journal never had", epoch);
    return *at;
}

const stream_life& ledger::life_of(const std::string& epoch) const {
    const auto at = lives_.find(epoch);
    require(at != lives_.end(), "durable: an epoch that no stream ever had", epoch);
    return at->second;
}

bool ledger::has_ever_ended_at(const std::string& stream, offset_t head) const {
    for (const era& one : eras_)
        for (const store::journal_entry& entry : one.journal)
            if (entry.kind == journal_kind::end && entry.through == head && entry.stream == stream)
                return true;
    return false;
}

std::optional<std::size_t> ledger::current_stale_period(const std::string& stream) const {
    for (std::size_t i = 0; i < stale_periods_.size(); ++i)
        if (stale_periods_[i].stream == stream && !stale_periods_[i].is_repaired) return i;
    return std::nullopt;
}

void ledger::begin_stale_period(const std::string& stream) {
    stale_periods_.push_back({stream});
}

void ledger::end_stale_period(const std::string& stream, bool has_events) {
    const store::stream_bounds& bounds = log_of(stream).bounds;
    stale_periods_.at(current_stale_period(stream).value()
    ) = {stream, true, bounds.epoch, has_events ? bounds.head : 0};
}

void ledger::create(const std::string& stream) {
    stream_log& log = eras_.back().streams.at(stream);
    if (log.bounds.exists) return;
    log.bounds.exists = true;
    log.bounds.epoch = make_epoch();
    record_life(log);
}

store::append_outcome ledger::append(const store::append_request& request) {
    create(request.stream);
    stream_log& log = eras_.back().streams.at(request.stream);
    const offset_t before = log.bounds.head;
    log.bounds.head += std::ssize(request.events);
    if (!request.events.empty()) {
        const auto entry = enter(journal_kind::events, request.stream, before);
        for (const store::new_event& event : request.events)
            log.events.push_back({event.payload, event.key.value_or(""), entry});
    }
    log.bounds.is_closed = request.closes;
    if (request.closes) log.end_entry = enter(journal_kind::end, request.stream, log.bounds.head);
    record_life(log);
    return {.first = before + 1, .last = log.bounds.head};
}

void ledger::trim(const std::string& stream, offset_t through) {
    store::stream_bounds& bounds = eras_.back().streams.at(stream).bounds;
    bounds.kept_after = through < bounds.horizon ? through : store::offset_max;
    move_horizon(stream, std::max(through, bounds.horizon));
}

void ledger::compact(const std::string& stream, offset_t through, offset_t old_through) {
    stream_log& log = eras_.back().streams.at(stream);
    store::stream_bounds& bounds = log.bounds;
    bounds.kept_after = bounds.floor();
    for (offset_t number = bounds.floor() + 1; number <= through; ++number) {
        stored_event& event = log.events.at(static_cast<std::size_t>(number - 1));
        event.is_compacted = !log.is_latest_of_key(number, through);
        if (!event.is_compacted && event.is_tombstone() && number <= old_through)
            bounds.purged_through = std::max(bounds.purged_through, number);
    }
    move_horizon(stream, through);
}

void ledger::move_horizon(const std::string& stream, offset_t through) {
    era& present = eras_.back();
    stream_log& log = present.streams.at(stream);
    log.bounds.horizon = through;
    record_life(log);
    std::erase_if(present.kept_entries, [&](std::int64_t position) {
        const store::journal_entry& entry = present.journal[position - 1];
        return entry.kind == journal_kind::events && entry.through < through &&
               entry.stream == stream;
    });
}

void ledger::remove(const std::string& stream) {
    era& present = eras_.back();
    std::erase_if(present.kept_entries, [&](std::int64_t position) {
        return present.journal[position - 1].stream == stream;
    });
    stream_log& log = present.streams.at(stream);
    const offset_t head = log.bounds.head;
    log.bounds = {.head = head, .horizon = head};
    log.end_entry = 0;
    log.deletion_entry = enter(journal_kind::deletion, stream, head);
}

void ledger::back_up() {
    backup_ = now();
}

void ledger::restore() {
    era& present = eras_.emplace_back(backup_);
    present.epoch = make_epoch();
    for (auto& [stream, log] : present.streams) {
        if (!log.bounds.exists) continue;
        log.bounds.epoch = make_epoch();
        record_life(log);
    }
}

std::string ledger::make_epoch() {
    const std::string number = std::to_string(++epochs_);
    return std::string(16 - number.size(), '0') + number;
}

std::int64_t ledger::enter(journal_kind kind, const std::string& stream, offset_t after) {
    era& present = eras_.back();
    const std::int64_t position = std::ssize(present.journal) + 1;
    present.journal.push_back({position, kind, stream, {}, after, log_of(stream).bounds.head});
    present.kept_entries.insert(position);
    return position;
}

void ledger::record_life(const stream_log& log) {
    lives_[log.bounds.epoch] = {&log, log.bounds};
}

} // namespace streamld::simulation
