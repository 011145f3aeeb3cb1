#pragma once
// The seam of exports and imports: whole streams with all that belongs to them, in and out of a
// store without its engine. Blocking; one thread. Throws store::error with a detail for the
// operator.

#include "store/common/copy_marks.hpp"
#include "store/engine.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace streamld::store {

struct idempotency_record {
    std::string key;
    std::string fingerprint; // 32 raw bytes; empty: plain SQL published, which cannot count them.
    offset_t first = 0;
    offset_t last = 0;
    std::int64_t created_at = 0;
};

struct carried_event {
    offset_t offset = 0;
    std::int64_t created_at = 0;
    bool is_snapshot = false;
    bool is_checked = true;       // False: not the JSON that its content type promises.
    std::int16_t millisecond = 0; // Of the second `created_at`.
    std::string content_type{default_content_type};
    std::string key; // Empty: none.
    std::string payload;
};

[[nodiscard]] carried_event carry(const event_view& event);

/// But for the millisecond, which older stores do not keep.
[[nodiscard]] bool is_same(const carried_event& one, const carried_event& other) noexcept;

[[nodiscard]] bool can_be_stored(const carried_event& event);

/// What plain SQL published may not be what its type promises. It is kept as it was, and looked at
/// again when it is delivered.
[[nodiscard]] bool is_as_promised(const carried_event& event);

/// 16 lower-case hex digits.
[[nodiscard]] bool is_epoch(std::string_view text) noexcept;

/// What is left of a stream that was deleted and not made again.
struct deleted_stream {
    std::string stream;
    offset_t head = 0;
};

/// How a mirror's copy moves to the epoch of a piece, after upstream was restored.
struct epoch_change {
    stream_bounds before; // errc::precondition unless the epoch and the head are still these.
    // False: the copy is deleted, and its numbers start again at 0. If the piece's stream does not
    // exist, the copy stays deleted, at the piece's head.
    bool keeps_events = false;
};

/// A part of one stream, to be stored behind what is there, and named in the journal. A deleted
/// stream is made again: `expected_head` is its last head then, and the horizon is not below that.
/// A stream that comes without events and without last_event_at stays without that time.
struct stream_piece {
    // As it shall be: bounds.head is that of the piece's last event, and is_closed ends it there.
    stream_info stream;
    offset_t expected_head = 0; // Nobody else may have published since.
    std::vector<carried_event> events;
    std::vector<consumer_offset> consumers;
    std::vector<idempotency_record> idempotency_keys;
    stream_attributes attributes;       // These are set, the others stay.
    std::optional<epoch_change> change; // Applied before the rest.
};

class carrier {
public:
    virtual ~carrier() = default;

    /// The lists are in byte order of names, behind `after`, a bounded number at a time; empty at
    /// the end.
    virtual std::vector<stream_info>
    streams(const std::string& prefix, const std::string& after) = 0;
    virtual std::optional<stream_info> find(const std::string& stream) = 0;
    virtual event_page events(const std::string& stream, offset_t after, offset_t through) = 0;
    virtual std::vector<consumer_offset>
    consumers(const std::string& stream, const std::string& after) = 0;
    virtual std::vector<idempotency_record>
    idempotency_keys(const std::string& stream, const std::string& after) = 0;

    /// All pieces in one durable transaction, which running gateways notice like any other.
    /// errc::precondition if a head or an epoch is not the expected one.
    virtual void write(std::span<const stream_piece> pieces) = 0;

    // The following have defaults for an engine without deletions, rules and attributes. A store
    // that is only read may be older than their tables, and has none then.

    /// Lists as above, but from the name `from` on (inclusive), since some names may be empty.
    virtual std::vector<deleted_stream> deleted_streams(const std::string& from);
    virtual std::vector<retention_rule> rules(bool of_prefixes, const std::string& from);
    virtual stream_attributes attributes(const std::string& stream, const std::string& from);

    /// The head of a stream that is deleted now, otherwise 0.
    virtual offset_t deleted_head(const std::string& stream);

    /// In one durable transaction, each like a deletion at that head, but a rule of that name
    /// stays. Skips a stream that exists, and one that is deleted at this head or a higher one.
    virtual void write_deleted(std::span<const deleted_stream> streams);

    /// In one durable transaction. Each replaces the rule of its scope.
    virtual void write_rules(std::span<const retention_rule> rules);
    virtual void write_schemas(std::span<const schema_rule> rules);

    /// All of them, in byte order of names.
    virtual std::vector<schema_rule> schemas();

    /// Notes are a mirror's records about the whole store. Empty if the key has none.
    virtual std::string note(const std::string& key);
    virtual void write_note(const std::string& key, const std::string& value);
};

enum class carrier_use {
    reading,       // All that is read is of one moment.
    writing,       // Creates and migrates the store where needed.
    beside_engine, // Writes to a store that an engine of this process has open.
};

} // namespace streamld::store
