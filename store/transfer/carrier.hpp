#pragma once
// The interface through which exports, imports and mirrors read and write a store. Unlike an
// engine, it preserves sequence numbers, epochs and timestamps. Each call handles many streams.
// Blocking; one thread. Throws store::error with a detail for the operator.

#include "store/common/copy_marks.hpp"
#include "store/transfer/records.hpp"

#include <memory>
#include <span>

namespace streamld::store {

/// The rows of a query. It starts before the first row, and must not outlive its carrier.
class row_cursor {
public:
    virtual ~row_cursor() = default;

    /// Returns false after the last row, and must not be called again then.
    virtual bool next() = 0;
    [[nodiscard]] virtual std::optional<std::int64_t> integer_or_null(int column) const = 0;
    /// Empty for NULL. The view is valid until next().
    [[nodiscard]] virtual std::string_view bytes(int column) const = 0;

    [[nodiscard]] std::int64_t integer(int column) const {
        return integer_or_null(column).value_or(0);
    }

    [[nodiscard]] bool flag(int column) const { return integer(column) != 0; }

    [[nodiscard]] std::string text(int column) const { return std::string(bytes(column)); }
};

/// What an export reads. Column 0 is the name of a stream or prefix, and the comments list the
/// other columns. Rows are in byte order of columns 0 and 1, unless a comment says otherwise.
enum class export_table {
    // epoch, head, horizon, is_closed, created_at, last_event_at, floor, purged_through,
    // has_trimmed_snapshot, close_reason, number of kept events
    streams,
    // kind, position, after, through. For each stream its end, then its events in ascending order.
    journal,
    consumers,        // name, offset
    idempotency_keys, // key, fingerprint, first, last, created_at
    attributes,       // name, value. The attributes of copy_marks.hpp are omitted.
    expiries,         // key, sequence, expires_at. Only for open streams.
    deletions,        // head, position, whether the stream exists again
    // is_prefix, count, age, bytes, expire_after, expire_at, tombstone_age, close_after,
    // guard_consumers, keep_latest, keep_from_snapshot. The rules of streams precede those of
    // prefixes.
    rules,
    pattern_consumers, // name, position
    schemas,           // is_prefix, schema, is_enforced
    safeguards,        // Column 0 is a key of safeguards.hpp. The rows have no order.
};

/// Reads a row of export_table::streams. A stream without an epoch does not exist.
[[nodiscard]] stream_info read_stream_row(const row_cursor& row);

struct named_event {
    std::string_view stream; // Valid until the cursor advances.
    transfer_event event;
};

class event_cursor {
public:
    virtual ~event_cursor() = default;

    /// Returns nothing after the last event.
    virtual std::optional<named_event> next() = 0;
};

struct stream_state {
    stream_info info;        // A stream that does not exist has the head of its deletion, or 0.
    bool is_unknown = false; // No stream has ever had the name.
};

/// False if the stream exists, or is deleted at that head or a higher one.
[[nodiscard]] inline bool
lacks_deletion(const stream_state& state, const deleted_stream& deletion) {
    return state.is_unknown ||
           (!state.info.bounds.exists && state.info.bounds.head < deletion.head);
}

struct event_range {
    std::string stream;
    offset_t after = 0;
    offset_t through = 0;
};

/// How a mirror's copy moves to the epoch of a piece.
struct epoch_change {
    stream_bounds before; // errc::precondition unless the epoch and the head are still these.
    // False: the copy is deleted, and its numbers start again at the piece's expected_head. If the
    // piece's stream does not exist, the copy stays deleted, at the piece's head.
    bool keeps_events = false;
};

/// The next part of one stream. If the stream is deleted, the piece creates it again; then
/// `expected_head` is the head of the deletion.
struct stream_piece {
    stream_info stream;         // The state after the piece. No bound is ever lowered.
    offset_t expected_head = 0; // Checked if the piece changes any events.
    std::vector<transfer_event> events;
    // The stream's events in this range are deleted first. It must not exceed the new horizon.
    offset_t replaced_after = 0;
    offset_t replaced_through = 0;
    std::vector<consumer_offset> consumers;
    std::vector<idempotency_record> idempotency_keys;
    std::vector<expiry_record> expiries;
    stream_attributes attributes;       // Other attributes are kept.
    std::optional<epoch_change> change; // Applied before the rest.
};

/// If the piece gives a copy a new epoch and keeps its events, this sets the epoch in `current`,
/// and returns the new value of previous_epoch_attribute.
[[nodiscard]] std::optional<std::string>
adopt_epoch(const stream_piece& piece, stream_info& current);

/// The state of an existing stream after the piece, or nothing if the state does not change. Throws
/// if another program has published to the stream or closed it.
[[nodiscard]] std::optional<stream_info>
state_after(const stream_piece& piece, const stream_info& current);

/// Adds the journal entries for the change of a stream.
void add_entries(
    std::vector<journal_entry>& to, const stream_info& before, const stream_info& after
);

/// The members are applied in this order.
struct transfer_batch {
    std::vector<deleted_stream> deletions; // errc::precondition unless lacks_deletion().
    std::vector<stream_piece> pieces;      // At most one for each stream.
    std::vector<retention_rule> rules;
    std::vector<schema_rule> schemas;
    std::vector<pattern_consumer> pattern_consumers;
};

enum class carrier_use {
    reading,       // Reads one snapshot of a store in any format.
    writing,       // Creates the store if necessary, but never migrates it.
    beside_engine, // Writes to a store that an engine of this process has open.
};

class carrier {
public:
    virtual ~carrier() = default;

    /// Only for carrier_use::reading. Returns the rows whose name starts with `prefix`.
    virtual std::unique_ptr<row_cursor> scan(export_table table, const std::string& prefix) = 0;

    /// Only for carrier_use::reading. Returns the kept and untrimmed events of those streams.
    virtual std::unique_ptr<event_cursor> scan_events(const std::string& prefix) = 0;

    /// The untrimmed events of the ranges, in that order. They must fit in memory.
    virtual std::unique_ptr<event_cursor> events(std::vector<event_range> ranges) = 0;

    /// The journal's epoch, head and origins. In a write transaction, no other entry gets a
    /// position from this call until the commit.
    virtual journal_page journal() = 0;

    // The remaining functions are not for carrier_use::reading.

    /// One result for each name.
    virtual std::vector<stream_state> find(std::span<const std::string> streams) = 0;
    virtual std::optional<std::string>
    attribute(const std::string& stream, const std::string& name) = 0;

    /// Notes are records about the whole store. A missing note is empty.
    virtual std::string note(const std::string& key) = 0;
    virtual void write_note(const std::string& key, const std::string& value) = 0;

    /// Starts a write transaction. The destructor rolls it back.
    virtual void begin() = 0;
    /// Returns the journal entries of the changes. The caller must append them, or equivalent ones.
    virtual std::vector<journal_entry> write(const transfer_batch& batch) = 0;
    /// Either all positions are 0, and the store assigns them, or they ascend from above the head
    /// that journal() has returned in this transaction.
    virtual void append_entries(std::span<const journal_entry> entries) = 0;
    /// The commit is durable, and running gateways notice it like any other.
    virtual void commit() = 0;
    virtual void roll_back() = 0;
};

} // namespace streamld::store
