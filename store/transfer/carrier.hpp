#pragma once
// The interface through which exports, imports and mirrors read and write a store. Unlike an
// engine, it preserves sequence numbers, epochs and timestamps. Each call handles many streams.
// Blocking; one thread. Throws store::error with a detail for the operator.

#include "store/backend/consumer_store.hpp"
#include "store/backend/log_reader.hpp"
#include "store/common/copy_marks.hpp"
#include "store/common/row_mapping.hpp"
#include "store/schema_rule.hpp"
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
    [[nodiscard]] virtual bool is_null(int column) const = 0;
    [[nodiscard]] virtual std::int64_t integer(int column) const = 0;
    [[nodiscard]] virtual std::string_view bytes(int column) const = 0;

    /// Its views are valid until next().
    template <class Row>
    [[nodiscard]] Row get() const {
        Row row{};
        read_columns(*this, row);
        return row;
    }
};

/// What an export reads. exporter.cpp has the row type of each table. Rows are in byte order of
/// their first two columns, unless a comment says otherwise.
enum class export_table {
    streams,
    journal, // For each stream its end, then its events in ascending order.
    consumers,
    idempotency_keys,
    attributes, // Without those of copy_marks.hpp.
    expiries,   // Only for open streams.
    deletions,
    rules, // The rules of streams precede those of prefixes.
    pattern_consumers,
    schemas,
    safeguards, // The keys of safeguards.hpp, in no order.
};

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
