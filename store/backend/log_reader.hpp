#pragma once
// The reads of subscriptions, pages and charts. backend.hpp has the calling conventions, and
// observer.hpp tells subscriptions when to read.

#include "store/backend/journal.hpp"
#include "store/requests.hpp"

#include <boost/asio/awaitable.hpp>

#include <map>

namespace streamld::store {

/// Keeps urgent reads out of the queue in which clients wait for a Postgres connection.
enum class read_priority : std::uint8_t {
    live,    // New events and revocations.
    service, // Background services, and the reads that writes and mirrors need.
    history, // All other reads. This is the priority of the result of open_engine().
};

struct latest_request {
    std::string stream;
    offset_t after = 0;
    offset_t through = offset_max; // Later events do not count.
    std::size_t offsets_max = 65536;
    // Counts the untrimmed events without a key as one more key. They have no index, so the search
    // scans backwards from `through` until it finds one or reaches `after`.
    bool includes_keyless = false;
    // If not empty, only these keys are needed. An engine may still return the events of others.
    std::vector<std::string> keys = {};
    // If positive, the search may stop after this many keys. To continue it, repeat the request
    // with the result's `resume_key`. Several steps can return the same offset.
    std::size_t step_keys_max = 0;
    std::string resume_key = {};
    // Only the keys that begin with this text are needed. An engine may still return the events of
    // others. It must be UTF-8, and excludes `includes_keyless`.
    std::string key_prefix = {};
    // If positive, the search may pass only about this many of the newest stored events, and then
    // costs no more than reading them. See latest_offsets::after.
    std::size_t recent_events_max = 0;
};

/// The newest event of each key up to `through`, if it follows `after` and is untrimmed or kept.
/// Read them with read_request::includes_kept. The result is exact if `through` is at least the
/// horizon. Otherwise it can also name superseded events, which a read omits.
struct latest_offsets {
    stream_bounds bounds;
    std::vector<offset_t> offsets; // Ascending; the lowest ones, if there are more than asked for.
    std::string resume_key = {};   // Empty if the search is complete.
    offset_t after = 0;            // `recent_events_max` has excluded the events up to here.
};

struct size_request {
    std::string stream;
    offset_t after = 0;
    offset_t through = 0;
};

using size_lists = std::vector<std::vector<std::uint32_t>>;

/// What a program has recorded about a stream. Names and values are UTF-8, and a name has at most
/// 1 KiB. They are deleted with the stream.
using stream_attributes = std::map<std::string, std::string>;

struct described_stream {
    stream_info info; // bounds.exists is false if there is no such stream.
    stream_attributes attributes;
    std::optional<retention_rule> rule; // Its own, not that of a prefix.
};

class log_reader {
public:
    virtual ~log_reader() = default;

    /// Returns a view of the same store whose reads have this priority. It lives as long as the
    /// store.
    [[nodiscard]] virtual log_reader& with_priority(read_priority priority) noexcept = 0;

    // Events

    virtual boost::asio::awaitable<event_page> read(read_request request, deadline_t deadline) = 0;

    /// Returns a page for each request, in their order, at less cost than one read() each. Once the
    /// pages have `bytes_max` together, the remaining requests get none. The first always gets one.
    virtual boost::asio::awaitable<std::vector<event_page>>
    read_many(std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline) = 0;

    /// Returns the sizes of the stored payloads in each range, in order, without reading the
    /// payloads. A range should have at most some thousand events.
    virtual boost::asio::awaitable<size_lists>
    read_sizes(std::vector<size_request> ranges, deadline_t deadline) = 0;

    virtual boost::asio::awaitable<journal_page>
    read_journal(journal_request request, deadline_t deadline) = 0;

    // Searches

    virtual boost::asio::awaitable<position>
    locate(std::string stream, start_point start, std::string key, deadline_t deadline) = 0;

    /// Moments are milliseconds since 1970, and each takes O(log n) reads. If the store's clock was
    /// set back, the answer can be any event that directly follows an older one. It is never older
    /// than its moment, a later moment never has an earlier answer, and all engines agree.
    /// Returns one result for each stream. The bounds of a missing stream may omit its deletion.
    virtual boost::asio::awaitable<std::vector<found_moments>> find_moments(
        std::vector<std::string> streams, std::vector<std::int64_t> moments, deadline_t deadline
    ) = 0;

    /// The cost grows with the number of the stream's keys, not with that of its events.
    virtual boost::asio::awaitable<latest_offsets>
    find_latest(latest_request request, deadline_t deadline) = 0;

    // Streams

    virtual boost::asio::awaitable<std::optional<stream_info>>
    info(std::string stream, deadline_t deadline) = 0;

    /// Returns at most `limit` streams that follow `after`, in byte order of their names.
    virtual boost::asio::awaitable<std::vector<stream_info>>
    streams(std::string prefix, std::string after, std::size_t limit, deadline_t deadline) = 0;

    /// Returns those of these streams that exist, in byte order, and reads no other rows.
    virtual boost::asio::awaitable<std::vector<stream_info>>
    named_streams(std::vector<std::string> names, deadline_t deadline) = 0;

    /// Returns the stream and those of the named attributes that it has, from one snapshot.
    virtual boost::asio::awaitable<described_stream>
    describe(std::string stream, std::vector<std::string> attributes, deadline_t deadline) = 0;

    /// For each name, in order, returns the head at its last deletion, or 0. A recreated stream
    /// starts with that horizon, although it has lost no event.
    virtual boost::asio::awaitable<std::vector<offset_t>>
    deleted_heads(std::vector<std::string> names, deadline_t deadline) = 0;

    /// True if a trim has removed rows of a capture that no repair has published again. The capture
    /// must exist.
    virtual boost::asio::awaitable<bool>
    lacks_captured_rows(std::string capture, deadline_t deadline) = 0;
};

} // namespace streamld::store
