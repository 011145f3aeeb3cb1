#pragma once
// The journal puts all streams of a store into one order, so that one number is a reader's place
// in any set of them. It names events and does not hold them. Values; any thread.
//
// - Positions rise, with holes. Who has read up to P never sees an entry appear at or below P.
// - The entries of one stream are in that stream's order, and name each event that is left once.
// - What had committed before a transaction began stands before that transaction's entries. In
//   SQLite the order is that of the commits. Events that are older than the journal come first,
//   stream by stream.
// - Entries of trimmed events are left out, but for the one that names the horizon; of a deleted
//   stream only the newest deletion stays. So whoever has missed something meets an entry for it.

#include "store/requests.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace streamld::store {

enum class journal_kind : std::uint8_t {
    events,   // Those behind `after`, up to `through`.
    end,      // The stream was closed; `after` and `through` are its head.
    deletion, // The same for a stream that was deleted.
};

struct journal_entry {
    std::int64_t position = 0;
    journal_kind kind = journal_kind::events;
    std::string stream;
    std::string epoch; // The stream's; empty for a deletion.
    offset_t after = 0;
    offset_t through = 0;
    bool is_abandoned = false; // Only for an end; see stream_bounds.
};

struct journal_request {
    std::int64_t after = 0;
    std::string prefix;            // Only streams whose names begin so.
    std::size_t entries_max = 512; // 0 asks for the epoch and the head alone.
    bool wants_unplaced = false;
    std::int64_t unplaced_loss_max = 0; // See journal_page::unplaced_loss.
    // If either is not empty, the engine may omit the entries of all other streams. Each of these
    // begins with `prefix`, and none includes another.
    std::vector<std::string> wanted_streams = {};
    std::vector<std::string> wanted_prefixes = {};
    // If false, the engine may omit deletions. The cost then does not grow with their number.
    bool wants_deletions = true;
    // For a reader that keeps up with the journal, and wants deletions; see journal_page::events.
    bool wants_events = false;
};

/// Of one snapshot, which has all that was committed before the call.
/// The exception is a read-only engine, which cannot assign positions; see `unplaced`.
struct journal_page {
    std::string epoch;     // 16 lower-case hex digits; another one after a restore.
    std::int64_t head = 0; // The newest position. It only rises.
    // The next `after`. A call looks at a bounded number of entries, so this can be below the head
    // although the page is not full, or is empty.
    std::int64_t scanned = 0;
    std::vector<journal_entry> entries;
    std::string origins; // Opaque. Records which positions of other stores an import has preserved.
    // With wants_unplaced, the first entry of each stream that was committed but had no position
    // when the call began. Only `stream` and `after` are set.
    std::vector<journal_entry> unplaced = {};
    // The highest queue serial, up to unplaced_loss_max, of an entry that signals a deletion or a
    // trim but has no position yet; 0 if there is none. The entries of the lost events are already
    // omitted.
    std::int64_t unplaced_loss = 0;
    // With wants_events, all events of an entry, by its position. An engine returns them only if
    // they are few and small, which saves the caller a read.
    std::map<std::int64_t, event_page> events = {};
};

} // namespace streamld::store
