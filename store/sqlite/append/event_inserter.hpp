#pragma once
// Collects the rows of a transaction, and inserts them in bulk. It holds views, so the strings that
// it is given must live until flush() or clear(). One thread.

#include "store/sqlite/stream_table.hpp"

namespace streamld::store::sqlite {

/// The idempotency key of a publish. It is added together with the publish's last event.
struct publish_key {
    std::string_view token; // Empty if there is none.
    std::string_view fingerprint;
    offset_t first = 0;
};

class event_inserter {
public:
    explicit event_inserter(connection& db) noexcept : db_(db) {}

    /// Adds an event to streamld_event. The stream must have no staged events.
    void add(const stream_row& stream, const event_view& event, const publish_key& key = {});

    /// Adds a validated event to the staging table. The caller must save the changed stream. All
    /// events that are staged before one flush() must have the same time.
    void stage(stream_row& stream, const event_view& event, const publish_key& key);

    /// Adds a journal entry that ends at the stream's head. The caller must save the changed
    /// stream.
    void add_entry(stream_row& stream, journal_kind kind, offset_t after);

    void flush();

    /// Discards the collected rows. Also call it after any other code has added to the journal.
    void clear() noexcept;

private:
    struct event_row {
        std::int64_t id = 0;
        event_view event;
        publish_key key;
        std::int64_t previous_slot = 0;
    };

    struct entry_row {
        std::string_view stream;
        offset_t after = 0;
        offset_t through = 0;
        int kind = 0;
        std::int64_t previous_position = 0;
    };

    void insert_events();
    void insert_keys();
    void insert_staged();
    void insert_entries();

    connection& db_;
    std::vector<event_row> events_;
    std::vector<event_row> staged_;
    std::vector<entry_row> entries_;
    std::int64_t last_slot_ = 0;                // Valid while staged_ has rows.
    std::optional<std::int64_t> last_position_; // The journal's newest row, including entries_.
};

} // namespace streamld::store::sqlite
