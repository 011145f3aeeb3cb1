#pragma once
// The saved offsets of consumers of streams, and the saved positions of consumers of patterns.
// backend.hpp has the calling conventions.

#include "store/requests.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::store {

/// A consumer's saved offset and the bounds of its stream, read in one snapshot.
struct consumer_progress {
    std::string stream;
    std::string consumer;
    offset_t offset = 0;
    offset_t head = 0;
    offset_t horizon = 0;
};

/// The saved position of a consumer that reads a pattern. The store interprets neither.
struct pattern_consumer {
    std::string pattern;
    std::string consumer;
    std::string position; // Empty if none is saved.
};

class consumer_store {
public:
    virtual ~consumer_store() = default;

    /// A lower offset changes nothing. Throws errc::unknown_stream, or invalid_cursor beyond the
    /// head. With an `epoch`, throws errc::precondition unless the stream exists with that epoch.
    virtual boost::asio::awaitable<save_outcome> save_offset(
        std::string stream,
        std::string consumer,
        offset_t offset,
        deadline_t deadline,
        std::string epoch = {}
    ) = 0;

    /// Lowers a saved offset to `wanted.offset` in one step. It changes nothing if that offset is
    /// not higher, or if the stream or the consumer does not exist.
    virtual boost::asio::awaitable<void>
    rewind_consumer(std::string stream, consumer_offset wanted, deadline_t deadline) = 0;

    /// Returns 0 if none is saved.
    virtual boost::asio::awaitable<offset_t>
    get_offset(std::string stream, std::string consumer, deadline_t deadline) = 0;

    virtual boost::asio::awaitable<void>
    forget_consumer(std::string stream, std::string consumer, deadline_t deadline) = 0;

    virtual boost::asio::awaitable<std::vector<consumer_offset>>
    consumers(std::string stream, deadline_t deadline) = 0;

    /// Returns at most `limit` consumers of all streams: the greatest lag first, then in byte order
    /// of stream and consumer names. The cost grows with the number of consumers.
    virtual boost::asio::awaitable<std::vector<consumer_progress>>
    consumers_by_lag(std::size_t limit, deadline_t deadline) = 0;

    /// Returns at most `limit` consumers of the pattern in byte order, beginning with `from`.
    virtual boost::asio::awaitable<std::vector<pattern_consumer>> pattern_consumers(
        std::string pattern, std::string from, std::size_t limit, deadline_t deadline
    ) = 0;

    /// Returns false and changes nothing unless the saved position is `expected`, which is empty
    /// for a new consumer. An empty new position deletes the consumer.
    virtual boost::asio::awaitable<bool>
    save_pattern_consumer(pattern_consumer consumer, std::string expected, deadline_t deadline) = 0;
};

} // namespace streamld::store
