#pragma once
// The records that exports, imports and mirrors pass between stores. A `position` is that of the
// record's journal entry in the source, or 0 if it is unknown. Values; any thread.

#include "store/requests.hpp"

namespace streamld::store {

struct idempotency_record {
    std::string key;
    std::string fingerprint; // 32 raw bytes, or empty if the event was published with SQL.
    offset_t first = 0;
    offset_t last = 0;
    std::int64_t created_at = 0;
};

struct expiry_record {
    std::string key;             // Empty if the stream closes.
    offset_t offset = 0;         // A newer event with the key cancels the expiry.
    std::int64_t expires_at = 0; // In milliseconds since 1970.
    std::string payload = {};    // If not empty, this JSON replaces the tombstone.
};

struct transfer_event {
    offset_t offset = 0;
    std::int64_t created_at = 0;
    bool is_snapshot = false;
    bool is_checked = true;       // False: the payload may not be the JSON that its type declares.
    std::int16_t millisecond = 0; // Of the second `created_at`.
    std::string content_type{default_content_type};
    std::string key; // Empty if the event has none.
    std::string payload;
    std::int64_t position = 0;

    [[nodiscard]] std::int64_t created_at_ms() const noexcept {
        return created_at * 1000 + millisecond;
    }

    [[nodiscard]] event_view view() const noexcept {
        return {
            offset, created_at, payload, key, content_type, is_snapshot, is_checked, millisecond};
    }
};

/// The newest deletion of a stream name.
struct deleted_stream {
    std::string stream;
    offset_t head = 0;
    std::int64_t position = 0;
};

[[nodiscard]] transfer_event copy_event(const event_view& event);

/// Ignores the position, and the millisecond, which older stores do not have.
[[nodiscard]] bool is_same(const transfer_event& one, const transfer_event& other) noexcept;

[[nodiscard]] bool can_be_stored(const transfer_event& event);

/// False for invalid JSON with a JSON type, which SQL can publish. It is stored as unchecked.
[[nodiscard]] bool matches_content_type(const transfer_event& event);

/// True for 16 lowercase hexadecimal digits.
[[nodiscard]] bool is_epoch(std::string_view text) noexcept;

} // namespace streamld::store
