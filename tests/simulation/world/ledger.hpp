#pragma once
// All that was ever durable. The fake engine reads its present; the readers' accounts are compared
// with its past, too, so nothing that is trimmed, deleted or undone by a restore is forgotten.

#include "store/backend/journal.hpp"

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace streamld::simulation {

using store::offset_t;

struct stored_event {
    std::string payload; // No two publishes have the same.
    std::string key;
    std::int64_t entry = 0;    // The journal's, which names it.
    bool is_compacted = false; // Compaction has removed it, because it is not the newest of a key.

    /// The hub treats a tombstone like any other event, so the payload's number decides.
    [[nodiscard]] bool is_tombstone() const { return !key.empty() && payload.ends_with('0'); }
};

/// One name. Its numbers run on through deletions.
struct stream_log {
    store::stream_bounds bounds;
    std::vector<stored_event> events;
    std::int64_t end_entry = 0;      // In the journal; 0 unless it is closed.
    std::int64_t deletion_entry = 0; // The newest one.

    [[nodiscard]] const stored_event& at(offset_t number) const {
        return events.at(static_cast<std::size_t>(number - 1));
    }

    [[nodiscard]] bool is_latest_of_key(offset_t number, offset_t through) const;
    /// Whether the event is in the dense range of `when`, or is a kept event.
    [[nodiscard]] bool is_readable(offset_t number, const store::stream_bounds& when) const;
};

/// A stream under one epoch.
struct stream_life {
    const stream_log* log = nullptr;
    store::stream_bounds bounds; // The last that it had.
};

/// The store between two restores.
struct era {
    std::string epoch; // The journal's.
    std::map<std::string, stream_log> streams;
    std::vector<store::journal_entry> journal; // Positions count from 1.
    std::set<std::int64_t> kept_entries; // The others are left out (store/backend/journal.hpp).
};

/// A time during which a captured stream differs from its table.
struct stale_period {
    std::string stream;
    bool is_repaired = false;
    std::string epoch = {};
    offset_t repair_event = 0; // The last one. Zero if the repair needed no events.
};

class ledger {
public:
    explicit ledger(const std::vector<std::string>& streams);

    [[nodiscard]] const era& now() const { return eras_.back(); }

    [[nodiscard]] const stream_log& log_of(const std::string& stream) const {
        return now().streams.at(stream);
    }

    [[nodiscard]] const era& era_of(const std::string& epoch) const;
    [[nodiscard]] const stream_life& life_of(const std::string& epoch) const;
    [[nodiscard]] bool has_ever_ended_at(const std::string& stream, offset_t head) const;

    [[nodiscard]] const std::vector<stale_period>& stale_periods() const { return stale_periods_; }

    [[nodiscard]] std::optional<std::size_t> current_stale_period(const std::string& stream) const;
    void begin_stale_period(const std::string& stream);
    /// With `has_events`, the stream's newest events are the repair.
    void end_stale_period(const std::string& stream, bool has_events);

    void create(const std::string& stream);
    /// The stream is not closed.
    store::append_outcome append(const store::append_request& request);
    void trim(const std::string& stream, offset_t through);
    /// A trim with keep_latest. The tombstones up to `old_through` are old enough to be purged.
    void compact(const std::string& stream, offset_t through, offset_t old_through);
    void remove(const std::string& stream);
    void back_up();
    void restore();

private:
    [[nodiscard]] std::string make_epoch();
    std::int64_t enter(store::journal_kind kind, const std::string& stream, offset_t after);
    void move_horizon(const std::string& stream, offset_t through);
    void record_life(const stream_log& log);

    std::deque<era> eras_;
    era backup_;
    std::map<std::string, stream_life> lives_; // By epoch.
    std::vector<stale_period> stale_periods_;
    int epochs_ = 0;
};

} // namespace streamld::simulation
