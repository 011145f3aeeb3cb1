#pragma once
// Recently read rows of tables, by stream and sequence number. Other processes trim without notice,
// so every read still fetches the stream's bounds, and uses cached rows only if there has been no
// trim and no new epoch. Owned by latest_reads. Single thread.

#include "hub/reads/read_queue.hpp"
#include "hub/reads/single_flight.hpp"

#include <list>
#include <memory>
#include <string>

namespace streamld {

/// A reader joins at most this many reads that fill a cache, and then reads alone. Otherwise,
/// readers whom the cache cannot serve would all run one after another.
inline constexpr int cache_fill_joins_max = 3;

class row_cache {
public:
    explicit row_cache(read_queue& queue) noexcept : queue_(queue) {}

    /// As log_reader::read(), for a request from table_index::narrow() that has offsets. The rows
    /// of different key prefixes interleave, so only reads with the same prefix wait for each
    /// other.
    boost::asio::awaitable<store::event_page> read(store::read_request request, std::string prefix);

    /// Drops the least recently used rows that exceed the new limit.
    void set_capacity(std::size_t bytes_max) noexcept;

private:
    struct entry {
        std::string stream;
        store::event_page page; // Never empty.
        std::size_t memory = 0;
    };

    /// Overlapping ranges are the same key, so the ranges of the running reads are disjoint.
    struct row_range {
        std::string stream;
        std::string prefix;
        store::offset_t first = 0;
        store::offset_t last = 0;

        bool operator<(const row_range& other) const {
            return std::tie(stream, prefix, last) <
                   std::tie(other.stream, other.prefix, other.first);
        }
    };

    struct read_plan;
    using fetched_rows = std::shared_ptr<store::event_page>;

    [[nodiscard]] read_plan plan_read(const store::read_request& request);
    boost::asio::awaitable<fetched_rows> fetch(store::read_request request);
    void keep(const std::string& stream, const store::event_page& page);

    read_queue& queue_;
    single_flight<row_range, fetched_rows> fetches_{queue_.shard_turn(), queue_.jobs()};
    // The most recently used comes first. All entries of a stream have the same epoch and trims.
    std::list<std::shared_ptr<const entry>> entries_;
    std::size_t bytes_ = 0;
    std::size_t bytes_max_ = 0;
};

} // namespace streamld
