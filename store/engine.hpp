#pragma once
// The seam: what a storage engine implements. Shapes are values; every operation may be called from
// any thread, is an awaitable that resumes on the caller's executor, takes a deadline, runs to its
// end and throws store::error (what is wrong with a request may be thrown by the call already). An
// engine outlives every operation on it; close() is awaited before it is destroyed.

#include "store/cursor_verdict.hpp"
#include "store/event.hpp"
#include "store/backend/journal.hpp"
#include "store/retention.hpp"
#include "store/schema_rule.hpp"

#include <boost/asio/awaitable.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace streamld::store {

using deadline_t = std::chrono::steady_clock::time_point;

struct new_event {
    std::string payload;
    std::optional<std::string> key;
    bool is_snapshot = false;
    bool is_checked = false; // True: check_json(payload, json_depth_max) was content already.
    // JSON that the key gets instead of a tombstone when the request's `ttl` has passed, or null.
    std::shared_ptr<const std::string> on_expiry;

    new_event() = default;

    explicit new_event(
        std::string bytes, std::optional<std::string> event_key = {}, bool snapshot = false
    )
        : payload(std::move(bytes)), key(std::move(event_key)), is_snapshot(snapshot) {}
};

/// The place of a publish among those that a client has sent to one stream without waiting. If the
/// store cannot serve one of them, the later ones fail with errc::busy, so that the client can
/// repeat them in order. The default belongs to no pipeline.
struct pipeline_place {
    // Shared by the pipeline's publishes. The lowest number that has failed, or UINT64_MAX.
    std::shared_ptr<std::atomic<std::uint64_t>> first_failure;
    std::uint64_t number = 0;

    [[nodiscard]] bool follows_failure() const noexcept {
        return first_failure && *first_failure < number;
    }

    void mark_failed() const noexcept {
        if (!first_failure) return;
        std::uint64_t known = *first_failure;
        while (number < known && !first_failure->compare_exchange_weak(known, number)) {
        }
    }
};

/// One publish: events of one stream, all or nothing, with consecutive offsets.
struct append_request {
    std::string stream;
    std::vector<new_event> events; // At least one, but none are needed to close the stream.
    std::string content_type{default_content_type};
    // errc::precondition unless the head is still this. 0 fits each stream that has had no event
    // since it was made, and nothing else fits a deleted one.
    std::optional<offset_t> expected_head;
    // Empty: none. Per stream, kept at least 24 h and as long as the event.
    std::string idempotency_key;
    bool is_batch = false; // Part of what makes two publishes the same.
    // The stream ends behind these events: errc::stream_closed to every later publish. Without
    // events it may be repeated.
    bool closes = false;
    // If positive, the key of each event gets a tombstone after this time, unless the key has a
    // newer event by then. All events must have keys. See engine::expire_due().
    std::chrono::milliseconds ttl{0};
    std::int64_t lease_owner = 0;   // Lets engine::renew_leases() change that time.
    bool may_commit_inline = false; // Has no effect.
    pipeline_place pipeline;

    append_request() = default;

    append_request(std::string stream_name, new_event event) : stream(std::move(stream_name)) {
        events.push_back(std::move(event));
    }
};

struct append_outcome {
    offset_t first = 0; // last + 1 where there were no events.
    offset_t last = 0;
    std::int64_t created_at = 0;
    bool replayed = false; // The idempotency key's first answer again; nothing was appended.
};

/// What the store remembers of a publish that had an idempotency key.
struct recorded_publish {
    offset_t first = 0;
    offset_t last = 0;
    std::string fingerprint; // Can be empty if the event was published with SQL.
};

struct stream_info {
    std::string stream;
    stream_bounds bounds;
    std::int64_t created_at = 0;
    std::optional<std::int64_t> last_event_at; // Absent while nothing was ever published.
};

/// One event inside a page. Views into page::bytes; valid as long as the page.
struct event_view {
    offset_t offset = 0;
    std::int64_t created_at = 0;
    std::string_view payload;
    std::string_view key; // Empty: none.
    std::string_view content_type;
    bool is_snapshot = false;
    // False: published by plain SQL; the payload's JSON has not been checked yet.
    bool is_checked = true;
    std::int16_t millisecond = 0; // Of the second `created_at`.

    [[nodiscard]] std::int64_t created_at_ms() const noexcept {
        return created_at * 1000 + millisecond;
    }
};

struct read_request {
    std::string stream;
    offset_t after = 0;
    offset_t through = offset_max; // Nothing beyond is read.
    std::size_t events_max = 512;
    std::size_t bytes_max = std::size_t{1} << 20; // A page ends behind the event that reaches it.
    std::string key;                              // Empty: all. Otherwise only this key's events.
    std::vector<offset_t> offsets; // Empty: all. Otherwise only these, ascending; then no key.
    // Also returns kept events (see stream_bounds). The page is not dense below the horizon.
    bool includes_kept = false;
    // If positive, reads a small table: only the events that find_latest() would name. It requires
    // includes_kept, and no key or offsets. If the stream has this many keys or more, the page can
    // be empty with `scanned` equal to `after`, and read_many() can count it as a full page.
    std::size_t table_keys_max = 0;
};

/// A page never waits and never fails for a cursor: it begins at the first surviving event after
/// it. Bounds and events are of one snapshot. Movable, not copyable; the arena moves with it (views
/// stay valid).
struct event_page {
    stream_bounds bounds;
    // The next cursor: every matching event after the request's and up to here is in the page.
    offset_t scanned = 0;
    std::vector<event_view> events; // Ascending; dense unless a key or offsets filter.
    // These back the views; an engine may chain several arenas.
    std::unique_ptr<char[]> bytes;
    std::vector<std::unique_ptr<char[]>> more_bytes;
};

/// A page of the journal with some of its events, from the same snapshot.
struct journal_tail {
    journal_page page;
    // By position. Each page has all events of its entry. The engine can omit any page.
    std::map<std::int64_t, event_page> events = {};
};

enum class start_kind { live, after, last, snapshot, consumer, oldest, moment };

/// Where a reader begins. `live`: at the head. `oldest`: before the oldest surviving event. `last`:
/// so that `value` (matching) events follow. `snapshot`: before the newest snapshot, or as oldest
/// if there is none. `consumer`: that consumer's saved offset (0 if never saved). `moment`:
/// before the first event that is not older than `value` (see find_moments).
struct start_point {
    start_kind kind = start_kind::live;
    offset_t value = 0;
    std::string consumer;
};

struct position {
    // info.bounds.exists is false for a stream that does not exist; `after` is then its head (0
    // unless it was deleted), or the `value` of a start `after`.
    stream_info info;
    offset_t after = 0;
    bool is_before_snapshot = false; // A start of the kind `snapshot` has found one.
};

/// Where moments fall in a stream: for each the first event that is not older, or head + 1 where
/// all are. Of a stream that does not exist only `bounds` says something.
struct found_moments {
    stream_bounds bounds;
    std::vector<offset_t> offsets; // In the order of the question.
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

struct consumer_offset {
    std::string consumer;
    offset_t offset = 0;
};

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

inline constexpr std::chrono::seconds ttl_max = std::chrono::days(365);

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

struct save_outcome {
    offset_t offset = 0; // The stored one.
    bool advanced = false;
};

struct trim_request {
    std::string stream;
    offset_t through = 0;
    bool dry_run = false; // Says what would happen, removes nothing.
    // errc::consumers_behind while a saved offset is below the new horizon.
    bool guard_consumers = false;
    std::optional<offset_t> expected_head; // errc::precondition unless the head is still this.
    // True: the newest trimmed event of each key becomes a kept event (see stream_bounds).
    // False: kept events up to `through` are removed as well, even if the horizon does not move.
    bool keep_latest = false;
    // With keep_latest, the trim purges kept tombstones that are at least this many seconds old,
    // even if the horizon does not move. It goes in sequence order and stops at a younger one.
    std::int64_t tombstone_age = default_tombstone_age;
};

struct trim_outcome {
    std::int64_t removed = 0;                      // How far the horizon has moved.
    stream_info info;                              // After the trim (dry run: as it would be).
    std::vector<consumer_offset> consumers_behind; // Saved offsets below the new horizon.
};

struct delete_request {
    std::string stream;
    // errc::precondition unless they are still the stream's. Empty: any.
    std::optional<offset_t> expected_head;
    std::string expected_epoch;
    bool guard_consumers = false; // errc::consumers_behind while a saved offset is below the head.
};

/// What a program notes about a stream, by name: UTF-8, names of at most 1 KiB. They go with it.
using stream_attributes = std::map<std::string, std::string>;

struct described_stream {
    stream_info info; // bounds.exists is false where there is no such stream.
    stream_attributes attributes;
    std::optional<retention_rule> rule; // Its own, not that of a prefix.
};

/// A publish, attributes and a rule, all or nothing.
struct amend_request {
    append_request append; // May have no events; has no idempotency key.
    // errc::precondition unless this is the stream's epoch. Empty: it must not exist, and is made.
    std::string expected_epoch;
    stream_attributes attributes;       // These are set, the others stay.
    std::optional<retention_rule> rule; // Becomes the stream's own; the scope is not looked at.
};

/// A transaction of the caller's own rows with events. One coroutine at a time; it dies with the
/// function it was given to. Nothing is visible, and nobody is woken, before the commit.
class tx_handle {
public:
    virtual ~tx_handle() = default;

    boost::asio::awaitable<offset_t> publish_tx(std::string stream, std::string payload) {
        return publish_with_key_tx(std::move(stream), std::nullopt, std::move(payload));
    }

    virtual boost::asio::awaitable<offset_t> publish_with_key_tx(
        std::string stream, std::optional<std::string> key, std::string payload
    ) = 0;
    virtual boost::asio::awaitable<save_outcome>
    save_offset_tx(std::string stream, std::string consumer, offset_t offset) = 0;

    /// As those of store.hpp without `_tx`, but they see what this transaction has written. On
    /// Postgres they lock nothing: where two processes are one consumer, begin with
    /// save_offset_tx(stream, consumer, 0), which makes the other one wait.
    virtual boost::asio::awaitable<offset_t>
    get_offset_tx(std::string stream, std::string consumer);
    boost::asio::awaitable<std::vector<stream_event>>
    read_since_tx(std::string stream, offset_t after, std::size_t limit);
    boost::asio::awaitable<std::vector<stream_event>>
    read_from_consumer_tx(std::string stream, std::string consumer, std::size_t limit);

    using sql_value = std::variant<std::nullptr_t, std::int64_t, double, std::string>;
    using sql_row = std::vector<sql_value>;

    /// Runs one statement of the caller's with bound parameters; its rows, if any.
    virtual boost::asio::awaitable<std::vector<sql_row>>
    execute(std::string sql, std::vector<sql_value> parameters) = 0;

private:
    /// Only `stream`, `after` and `events_max` are set, and valid.
    virtual boost::asio::awaitable<event_page> read_page_tx(read_request request);
};

struct capture_list;

/// What the store has to say unasked. Called from the engine's threads, in commit order for one
/// stream; must be quick, must not throw and must not call the store. The views are valid during
/// the call only.
class store_observer {
public:
    struct committed_append {
        std::string_view stream;
        std::string_view epoch;
        std::string_view content_type;
        std::span<const new_event> events; // offsets first, first + 1, ...
        offset_t first = 0;
        std::int64_t created_at = 0;
        std::int16_t millisecond = 0; // Of the second `created_at`.
    };

    struct grown_stream {
        std::string stream;
        offset_t head = 0;
        bool is_closed = false; // It has ended at this head; told also where no event came with it.
        // The newest events up to the head, of one snapshot with the bounds, where the engine had
        // them at hand; mostly null.
        std::shared_ptr<const event_page> page;
        bool is_deleted = false; // At this head, by whomever; it may have been made again since.
    };

    virtual ~store_observer() = default;

    /// This process made these durable.
    virtual void committed(std::span<const committed_append> appends) noexcept = 0;

    /// Does somebody wait for this stream's events? Only then are they worth a grown_stream's page.
    [[nodiscard]] virtual bool is_followed(std::string_view /*stream*/) noexcept { return false; }

    /// A hint: these streams have at least these heads now, whoever published. One call has all
    /// changes of a poll, in no order, so that a replica can read new revocations before the rest.
    virtual void grown(std::vector<grown_stream> streams) noexcept = 0;

    /// Hints may have been missed: look at every stream.
    virtual void look_at_all() noexcept = 0;

    /// The store was put back to an earlier state (an older copy, a failover that lost commits),
    /// and every stream has a new epoch since: what a reader's cursor meant before is gone.
    virtual void restored() noexcept {}

    /// Background trouble and its end, for the log; an empty code means that all is well again.
    virtual void trouble(boost::system::error_code code, std::string_view what) noexcept = 0;

    /// For the log: the store works, but a safeguard is disabled.
    virtual void warning(std::string_view /*what*/) noexcept {}

    /// A hint from a read-only engine, where changes reach the journal later than their streams.
    virtual void journal_advanced() noexcept {}

    /// For the gateway: the status of all captured tables, at each poll interval.
    virtual void captures_inspected(const capture_list& /*captures*/) noexcept {}
};

enum class replica_state { streaming, lagging, disconnected, primary };

/// What a read-only engine knows about its server's replication.
struct replica_figures {
    replica_state state = replica_state::streaming;
    // The server has replayed everything that its primary had committed by this time.
    std::chrono::steady_clock::time_point current_as_of;
    std::uint64_t version = 0;       // Rises when the server has replayed something.
    bool is_journal_stalled = false; // No engine at the primary assigns journal positions.

    [[nodiscard]] std::chrono::milliseconds lag() const noexcept {
        const auto elapsed = std::chrono::steady_clock::now() - current_as_of;
        return std::chrono::duration_cast<std::chrono::milliseconds>(elapsed);
    }
};

/// Sizes for the metrics; read from the engine without touching its files' contents.
struct engine_figures {
    std::uint64_t store_bytes = 0;
    std::uint64_t log_bytes = 0; // SQLite: the -wal file.
    std::uint64_t waiting_appends = 0;
    bool is_woken_by_polling = false; // Commits of others are noticed by the poll alone.
    std::uint64_t connections = 0;    // To a database server.
    std::uint64_t reconnects = 0;     // Of the connection that listens to it.
    std::uint64_t held_streams = 0;   // Publishes to these wait for another program's transaction.
    std::optional<replica_figures> replica = {}; // Set if the engine is read-only.
};

class engine {
public:
    virtual ~engine() = default;

    /// Group commit: what waits goes into one durable transaction. Returns after it is durable.
    virtual boost::asio::awaitable<append_outcome>
    append(append_request request, deadline_t deadline) = 0;

    virtual boost::asio::awaitable<event_page> read(read_request request, deadline_t deadline) = 0;
    virtual boost::asio::awaitable<std::optional<stream_info>>
    info(std::string stream, deadline_t deadline) = 0;
    virtual boost::asio::awaitable<position>
    locate(std::string stream, start_point start, std::string key, deadline_t deadline) = 0;

    /// Moments are milliseconds since 1970. Each takes O(log n) reads among the stream's numbers.
    /// Where the clock of the store was set back, several events may come directly behind an older
    /// one; any of them may be the answer. It is never older than its moment, a later moment never
    /// has an earlier answer, and every engine gives the same.
    virtual boost::asio::awaitable<found_moments>
    find_moments(std::string stream, std::vector<std::int64_t> moments, deadline_t deadline);

    /// As find_moments() for one moment in each stream, in their order, at less cost than one call
    /// each. The bounds of a stream that does not exist may omit its deletion.
    virtual boost::asio::awaitable<std::vector<found_moments>>
    find_moment_in_each(std::vector<std::string> streams, std::int64_t moment, deadline_t deadline);

    /// In byte order of names; `after` exclusive, at most `limit`.
    virtual boost::asio::awaitable<std::vector<stream_info>>
    streams(std::string prefix, std::string after, std::size_t limit, deadline_t deadline) = 0;

    struct created {
        stream_info info;
        bool is_new = false;
    };

    /// An empty stream is not an event: nobody is woken.
    virtual boost::asio::awaitable<created> create(std::string stream, deadline_t deadline) = 0;

    /// Hides events at once; their rows are deleted later, in pieces. The request's conditions are
    /// judged in the transaction that trims.
    virtual boost::asio::awaitable<trim_outcome>
    trim(trim_request request, deadline_t deadline) = 0;

    /// Monotone: a lower offset changes nothing. errc::unknown_stream, or invalid_cursor beyond the
    /// head. With an `epoch`, errc::precondition unless the stream exists and has that epoch.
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
    virtual boost::asio::awaitable<offset_t>
    get_offset(std::string stream, std::string consumer, deadline_t deadline) = 0;
    virtual boost::asio::awaitable<std::vector<consumer_offset>>
    consumers(std::string stream, deadline_t deadline) = 0;
    virtual boost::asio::awaitable<void>
    forget_consumer(std::string stream, std::string consumer, deadline_t deadline) = 0;

    /// Commits when `work` returns, rolls back when it throws or the deadline passes.
    virtual boost::asio::awaitable<void> transaction(
        std::function<boost::asio::awaitable<void>(tx_handle&)> work, deadline_t deadline
    ) = 0;

    /// Throws unless a write would succeed now. Never answers from memory alone for longer than a
    /// second. A read-only engine checks a read instead.
    virtual boost::asio::awaitable<void> probe(deadline_t deadline) = 0;

    /// Those of these streams that there are, in byte order of names; no other rows are read.
    virtual boost::asio::awaitable<std::vector<stream_info>>
    named_streams(std::vector<std::string> names, deadline_t deadline);

    /// One page for each request, in their order, at less cost than one read() each. Once the pages
    /// have `bytes_max` together, the remaining requests get none; the first one always does.
    virtual boost::asio::awaitable<std::vector<event_page>>
    read_many(std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline);

    // Unless engine.cpp has a fallback for it, an omitted operation throws errc::unavailable.

    /// The cost grows with the number of the stream's keys, not with that of its events.
    virtual boost::asio::awaitable<latest_offsets>
    find_latest(latest_request request, deadline_t deadline);

    /// See journal.hpp.
    virtual boost::asio::awaitable<journal_page>
    read_journal(journal_request request, deadline_t deadline);

    /// The stream is gone at once, with its consumers, idempotency keys, attributes and own rule;
    /// rows are deleted later, in pieces. Only its name and head stay. The observer is told before
    /// the caller. Returns the stream as it was. errc::unknown_stream.
    virtual boost::asio::awaitable<stream_info>
    delete_stream(delete_request request, deadline_t deadline);

    /// The bytes of each payload behind `after` up to `through`, in order, without reading the
    /// payloads. Those of trimmed events and beyond the head are left out. Ask for some thousands.
    virtual boost::asio::awaitable<std::vector<std::uint32_t>>
    payload_sizes(std::string stream, offset_t after, offset_t through, deadline_t deadline);

    /// Those for prefixes or those for single streams, in byte order of names from `from` on
    /// (inclusive), at most `limit`.
    virtual boost::asio::awaitable<std::vector<retention_rule>>
    rules(bool of_prefixes, std::string from, std::size_t limit, deadline_t deadline);
    /// Replaces the rule of that scope. The stream need not exist.
    virtual boost::asio::awaitable<void> set_rule(retention_rule rule, deadline_t deadline);
    /// Also if there is none.
    virtual boost::asio::awaitable<void> remove_rule(retention_scope scope, deadline_t deadline);

    /// All of them; nothing, and at little cost, while their version is still `known_version`.
    virtual boost::asio::awaitable<std::optional<schema_rules>>
    schemas(std::optional<std::int64_t> known_version, deadline_t deadline);
    /// Reads only the schema of this scope: the result has one rule or none. Returns nothing if the
    /// engine can only read all schemas at once.
    virtual boost::asio::awaitable<std::optional<schema_rules>>
    schema_of(retention_scope scope, deadline_t deadline);
    /// Replaces the schema of that scope. The stream need not exist.
    virtual boost::asio::awaitable<void> set_schema(schema_rule rule, deadline_t deadline);
    /// Also if there is none.
    virtual boost::asio::awaitable<void> remove_schema(retention_scope scope, deadline_t deadline);

    /// The stream with those of the named attributes that it has, of one snapshot.
    virtual boost::asio::awaitable<described_stream>
    describe(std::string stream, std::vector<std::string> attributes, deadline_t deadline);
    /// Returns the stream as it is then. Refuses what append() refuses.
    virtual boost::asio::awaitable<stream_info> amend(amend_request request, deadline_t deadline);

    /// The consumers of all streams, at most `limit`: the greatest lag (head - offset) first, then
    /// in byte order of stream and consumer names. The cost grows with the number of consumers.
    virtual boost::asio::awaitable<std::vector<consumer_progress>>
    consumers_by_lag(std::size_t limit, deadline_t deadline);

    /// The publish that was stored with this idempotency key, if there is one.
    virtual boost::asio::awaitable<std::optional<recorded_publish>>
    find_publish(std::string stream, std::string idempotency_key, deadline_t deadline);

    /// The pattern's consumers in byte order of their names, from `from` on, at most `limit`.
    virtual boost::asio::awaitable<std::vector<pattern_consumer>> pattern_consumers(
        std::string pattern, std::string from, std::size_t limit, deadline_t deadline
    );
    /// Returns false and changes nothing unless the saved position is `expected`, which is empty
    /// for a new consumer. An empty new position deletes the consumer.
    virtual boost::asio::awaitable<bool>
    save_pattern_consumer(pattern_consumer consumer, std::string expected, deadline_t deadline);

    /// Replaces the lease of a stream, and creates the stream if necessary. The key is ignored.
    virtual boost::asio::awaitable<void> lease_stream(lease_request request, deadline_t deadline);
    /// Sets the expiry times of those leases that still belong to their owners. Any owner can
    /// postpone the expiry of a stream.
    virtual boost::asio::awaitable<void>
    renew_leases(std::vector<lease_request> requests, deadline_t deadline);
    /// Processes some of the keys and streams that have expired, each exactly once among all
    /// processes. Nothing expires unless someone calls this. It writes only if something is due.
    virtual boost::asio::awaitable<expiry_outcome>
    expire_due(expiry_request request, deadline_t deadline);
    /// Closes a stream as abandoned. Returns false and changes nothing if the stream is missing,
    /// closed or a mirror's copy, or if its epoch or head differs from `expected`.
    virtual boost::asio::awaitable<bool> abandon(stream_info expected, deadline_t deadline);

    /// Waits until the stream has the changes that its captured table committed before this call.
    /// Returns false if the deadline comes first. An engine without a queue returns true at once.
    virtual boost::asio::awaitable<bool> sync_capture(std::string stream, deadline_t deadline);

    /// Whether a trim has removed rows of a capture that no repair has published again. The
    /// capture must exist.
    virtual boost::asio::awaitable<bool>
    lacks_captured_rows(std::string capture, deadline_t deadline);

    /// For each name, in order, the head at its last deletion, or 0. A stream that is created again
    /// starts with that horizon, although it has lost no event.
    virtual boost::asio::awaitable<std::vector<offset_t>>
    deleted_heads(std::vector<std::string> names, deadline_t deadline);

    /// As read_journal(), for a reader that keeps up with the journal. If the entries have only a
    /// few small events, the engine can return those too, which saves the caller a read.
    virtual boost::asio::awaitable<journal_tail>
    follow_journal(journal_request request, deadline_t deadline);

    /// As read_journal(), but the engine may omit deletions. The cost then does not grow with the
    /// number of streams that were ever deleted.
    virtual boost::asio::awaitable<journal_page>
    read_journal_without_deletions(journal_request request, deadline_t deadline);

    [[nodiscard]] virtual engine_figures figures() const noexcept = 0;

    /// Random text that the store keeps for all who open it; empty where it could not be kept.
    /// Whoever may read the store's tables has it, so it must not open anything by itself.
    /// Constant.
    [[nodiscard]] virtual std::string secret() const { return {}; }

    /// Takes no new work, finishes what is accepted, joins its threads.
    virtual boost::asio::awaitable<void> close() = 0;
};

} // namespace streamld::store
