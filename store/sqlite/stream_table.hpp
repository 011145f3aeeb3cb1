#pragma once
// Streams, with their attributes and deletions, and the store's metadata. The functions
// run in the caller's transaction, on the connection's thread.

#include "store/backend/log_reader.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

/// An event's id is its stream's id, followed by this many bits for the sequence number.
inline constexpr int offset_bits = 40;
inline constexpr std::int64_t stream_offset_max = (std::int64_t{1} << offset_bits) - 1;
inline constexpr std::int64_t stream_id_max = (std::int64_t{1} << 23) - 1;

[[nodiscard]] constexpr std::int64_t packed_id(std::int64_t stream_id, offset_t offset) noexcept {
    return (stream_id << offset_bits) + offset;
}

[[nodiscard]] constexpr offset_t offset_of(std::int64_t event_id) noexcept {
    return event_id & stream_offset_max;
}

/// A row of streamld_stream. It is also the row type; sql/schema.sql explains the columns.
struct stream_row {
    std::int64_t id = 0;
    stream_info info;
    std::int64_t change_number = 0;
    std::int64_t last_position = 0;
    std::int64_t staged_count = 0;
    std::int64_t last_staged = 0;

    [[nodiscard]] std::int64_t event_id(offset_t offset) const noexcept {
        return packed_id(id, offset);
    }

    /// The newest event that is not staged.
    [[nodiscard]] offset_t merged_head() const noexcept { return info.bounds.head - staged_count; }
};

[[nodiscard]] std::optional<stream_row> find_stream(connection& db, const std::string& name);

/// Describes the newest deletion of a name as a stream that does not exist, even if the stream has
/// been recreated. The head and the change number are 0 if the name was never deleted.
[[nodiscard]] stream_row find_deletion(connection& db, const std::string& name);

/// As log_reader::streams().
[[nodiscard]] std::vector<stream_row> list_streams(
    connection& db, const std::string& prefix, const std::string& after, std::size_t limit
);

/// The streams with a change number greater than `after`, in the order of those numbers.
[[nodiscard]] std::vector<stream_row>
changed_streams(connection& db, std::int64_t after, std::size_t limit);

/// The highest change number in the store.
[[nodiscard]] std::int64_t newest_change(connection& db);

/// The stream must not exist. It gets a random epoch if `epoch` is empty.
stream_row create_stream(
    connection& db, const std::string& name, std::int64_t created_at, const std::string& epoch = {}
);

/// Writes the members that a publish or a close changes. Values that consecutive streams share are
/// bound only once, so a connection must have only one head_writer at a time.
class head_writer {
public:
    explicit head_writer(connection& db) noexcept : db_(db) {}

    void save(const stream_row& stream);

private:
    struct shared_values {
        bool is_closed = false;
        std::optional<std::int64_t> time;
        std::int64_t change = 0;

        bool operator==(const shared_values&) const = default;
    };

    connection& db_;
    statement* update_ = nullptr;
    shared_values bound_;
};

/// Writes the members that a trim changes. The horizon must not pass a staged event.
void save_horizon(connection& db, const stream_row& stream);

/// The transaction must also close the stream.
void mark_abandoned(connection& db, stream_row& stream);
/// Takes the next change number. Does nothing if the stream does not exist.
void delete_stream(connection& db, const std::string& name);

[[nodiscard]] std::optional<std::string>
find_attribute(connection& db, std::int64_t stream_id, std::string_view name);
void save_attributes(connection& db, std::int64_t stream_id, const stream_attributes& attributes);

/// Returns an empty string if streamld_meta does not have the key.
[[nodiscard]] std::string find_meta(connection& db, std::string_view key);
void save_meta(connection& db, std::string_view key, std::string_view value);

/// Returns 0 if the database has no store, or if the format is current but not recorded.
[[nodiscard]] int stored_format(connection& db);

/// Lists the stream until it is swept, so that another process finishes if this one ends first.
void request_sweep(connection& db, std::int64_t stream_id);

/// Returns the ids of those streams, and of the deleted streams that still have rows.
[[nodiscard]] std::vector<std::int64_t> requested_sweeps(connection& db);

} // namespace streamld::store::sqlite
