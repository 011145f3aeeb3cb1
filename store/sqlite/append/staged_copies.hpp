#pragma once
// Copies of one stream's staged events, oldest first, so that a merge need not read them back from
// the table. The writer's stream_cache owns them, and discards them with the stream's cached row.
// A merge therefore reads the table after a restart, a rollback or another program's commit, and
// also if the copies did not fit in the cache.

#include "store/sqlite/append/event_inserter.hpp"

#include <array>

namespace streamld::store::sqlite {

class staged_copies {
public:
    void add(const event_view& event, const publish_key& key);

    /// Passes the events to `inserter`. They must be all of the stream's staged events.
    void insert_into(event_inserter& inserter, const stream_row& stream) const;

    [[nodiscard]] std::int64_t count() const noexcept { return std::ssize(records_); }

    [[nodiscard]] std::size_t allocated_bytes() const noexcept {
        return records_.capacity() * sizeof(record) + texts_.capacity();
    }

private:
    struct record {
        std::int64_t created_at = 0;
        offset_t first = 0; // Of the publish.
        std::array<std::uint32_t, 5> text_sizes{};
        std::int16_t millisecond = 0;
        bool is_snapshot = false;
    };

    std::vector<record> records_;
    std::vector<char> texts_; // The texts of all records, without separators.
};

} // namespace streamld::store::sqlite
