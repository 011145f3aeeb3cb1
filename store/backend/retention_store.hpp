#pragma once
// The operations with which a gateway applies retention rules and expires keys. backend.hpp has the
// calling conventions. Times are milliseconds since 1970.

#include "store/backend/consumer_store.hpp"
#include "store/backend/journal.hpp"

namespace streamld::store {

/// The stream attribute that holds retention_state::occupied_at.
inline constexpr const char* occupied_attribute = "retention.occupied-at";

/// The table of metadata has this prefix and a stream's name as a key if the stream is protected.
inline constexpr const char* protected_stream_prefix = "protected_stream:";

/// An age limit stops at the first young event. Times can be out of order after a change of the
/// clock, so inspect() reads every old event, but at most `age_scan_max` of them in one call.
struct ruled_stream {
    std::string name;
    retention_rule rule;
    offset_t old_through = 0; // The scan begins after this event, or at the horizon.
    offset_t age_scan_max = offset_max;
};

/// What a rule needs to know about a stream. Members that the rule does not need have their default
/// values.
struct retention_state {
    stream_info info; // Has only the name if the stream does not exist.
    std::optional<retention_rule> own_rule = {};
    offset_t old_through = 0;              // The events up to here exceed the age limit.
    std::int64_t next_event_at = 0;        // The time of the event after old_through, if any.
    offset_t handled_through = offset_max; // The lowest saved offset.
    std::string slowest_consumer = {};     // The consumer that has saved it.
    bool has_pattern_consumers = false;    // In the whole store.
    offset_t before_snapshot = offset_max; // The event before the newest snapshot.
    offset_t tombstone = offset_max;       // The oldest tombstone that has not been purged.
    std::int64_t tombstone_at = 0;
    std::int64_t occupied_at = 0; // When a connection was last known to hold a key.
    bool is_protected = false;    // See retention_store::protect().
    bool is_captured = false;     // Set only if may_delete_rows(). It implies keep_latest.
    // A capture would restore the stream after a deletion. Set only if may_have_expired().
    bool is_needed_by_capture = false;
};

[[nodiscard]] inline bool may_delete_rows(const retention_rule& rule) noexcept {
    return !rule.keep_latest &&
           (rule.count || rule.age || rule.bytes || rule.expire_after || rule.expire_at);
}

/// Lets inspect() skip the search for captured rows in the streams that are still in use.
[[nodiscard]] inline bool
may_have_expired(const retention_rule& rule, const stream_info& stream, std::int64_t now) noexcept {
    const std::int64_t idle_seconds = now / 1000 - stream.last_event_at.value_or(0);
    return (rule.expire_after && idle_seconds >= *rule.expire_after) ||
           (rule.expire_at && now >= *rule.expire_at);
}

/// Selects the first `limit` events after `after`, including kept events.
struct lifetime_request {
    std::string stream;
    offset_t after = 0;
    std::int64_t limit = 0;
};

/// How long an event was a row of its stream's table.
struct row_lifetime {
    offset_t offset = 0;
    std::int64_t created_at = 0;
    // The next event of its key, or offset_max if there is none. It is 0 for a tombstone, and for
    // an event without a key.
    offset_t replaced_by = 0;
};

using lifetime_lists = std::vector<std::vector<row_lifetime>>;

/// The changes to one stream. All require the expected epoch, and a close or a deletion also
/// requires the expected head. A deletion excludes the other changes.
struct retention_action {
    stream_info expected;
    std::optional<trim_request> trim;
    std::optional<std::int64_t> occupied_at;
    bool closes = false; // As abandoned, unless it is closed already or is a mirror's copy.
    bool deletes = false;
    bool guards_deletion = false; // As delete_request::guard_consumers.
};

struct retention_result {
    bool is_skipped = false; // The stream is locked or missing, or has another epoch.
    bool is_closed = false;
    bool is_deleted = false;
    std::optional<offset_t> horizon; // Set if the trim succeeded.
    std::int64_t removed_events = 0;
};

enum class lock_policy { skip, wait };

struct leader_claim {
    std::string group; // Each group has its own leader.
    std::string owner;
    std::chrono::milliseconds duration{0}; // Less than ten seconds. Zero releases the lease.
    std::string report = {};               // See retention_store::leader_reports().
};

/// A writer's claim to a key or a stream. When it expires, the key gets a tombstone, or the stream
/// is closed as abandoned. Each key and each stream has at most one lease: the newest.
struct lease_request {
    std::string stream;
    std::string key;                        // Empty for the stream itself.
    std::int64_t owner = 0;                 // A random positive number that identifies the writer.
    std::chrono::milliseconds remaining{0}; // Counted from now, on the store's clock.
};

struct expiry_request {
    std::size_t limit = 0; // Of keys and streams.
    // If set, writers could not reach the store until this long ago, and may still return. No
    // stream that existed then is closed. An `on_expiry` payload from before then waits for as long
    // again as it had waited by then.
    std::optional<std::chrono::milliseconds> since_outage = {};
};

struct expiry_outcome {
    std::size_t expired_keys = 0;
    std::size_t closed_streams = 0;
    std::size_t processed = 0; // Also counts expiries that had become obsolete.
    bool has_more = false;     // The call has stopped at a limit.
    bool is_read_only = false; // The database accepts no writes at present.
};

/// Each batch operation returns one element for each element of its argument, in the same order.
class retention_store {
public:
    virtual ~retention_store() = default;

    /// Reads all streams in one snapshot.
    virtual boost::asio::awaitable<std::vector<retention_state>>
    inspect(std::vector<ruled_stream> streams, std::int64_t now, deadline_t deadline) = 0;

    virtual boost::asio::awaitable<lifetime_lists>
    read_lifetimes(std::vector<lifetime_request> ranges, deadline_t deadline) = 0;

    /// Returns the consumers of the patterns whose text before the first `*` begins one of the
    /// names, which must be sorted. They follow `after` in the order of pattern and consumer.
    virtual boost::asio::awaitable<std::vector<pattern_consumer>> pattern_consumers_of(
        std::vector<std::string> names,
        pattern_consumer after,
        std::size_t limit,
        deadline_t deadline
    ) = 0;

    /// As log_reader::read_journal() for each request, with few round trips. Only for short pages,
    /// without unplaced entries or events. The pages can be of different snapshots.
    virtual boost::asio::awaitable<std::vector<journal_page>>
    read_journal_pages(std::vector<journal_request> requests, deadline_t deadline) = 0;

    /// Changes distinct streams in one transaction. A change whose condition fails is omitted.
    /// Waiting for the locks of more than one stream can cause a deadlock.
    virtual boost::asio::awaitable<std::vector<retention_result>>
    apply(std::vector<retention_action> actions, lock_policy locks, deadline_t deadline) = 0;

    /// Records for all gateways that rules may only compact this stream. The stream need not exist,
    /// and the record outlives its deletion. Writes nothing if the record exists.
    virtual boost::asio::awaitable<void> protect(std::string stream, deadline_t deadline) = 0;

    /// Returns the names that protect() has recorded, in byte order, and at most 100 of them.
    virtual boost::asio::awaitable<std::vector<std::string>> protected_streams(deadline_t deadline
    ) = 0;

    /// Acquires or renews a lease. Returns false if another owner holds it.
    virtual boost::asio::awaitable<bool>
    claim_leadership(leader_claim claim, deadline_t deadline) = 0;

    /// Returns the reports of the unexpired leases. SQLite has no leases.
    virtual boost::asio::awaitable<std::vector<std::string>> leader_reports(deadline_t deadline
    ) = 0;

    /// Replaces the lease of a stream, and creates the stream if necessary. The key is ignored.
    virtual boost::asio::awaitable<void>
    lease_stream(lease_request request, deadline_t deadline) = 0;

    /// Sets the expiry times of those leases that still belong to their owners. Any owner can
    /// postpone the expiry of a stream.
    virtual boost::asio::awaitable<void>
    renew_leases(std::vector<lease_request> requests, deadline_t deadline) = 0;

    /// Processes some of the keys and streams that have expired, each exactly once among all
    /// processes. Nothing expires unless someone calls this. It writes only if something is due.
    virtual boost::asio::awaitable<expiry_outcome>
    expire_due(expiry_request request, deadline_t deadline) = 0;
};

} // namespace streamld::store
