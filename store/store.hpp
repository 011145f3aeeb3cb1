#pragma once
// The store as a library inside another program: a thin face over an engine. Any thread may call
// it, and a coroutine goes on with its own executor, which may be a pool without a strand. What
// fails throws store::error with a code of errors.hpp; errc::busy says that operation_timeout
// passed first. Offsets count a stream's events from 1, times are seconds since 1970 (UTC), or
// milliseconds where the name ends in _ms.

#include "store/engine.hpp"
#include "store/options.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace streamld::store {

class event_store;

/// A cursor that waits. Nothing is queued: a slow reader costs one number. One coroutine at a time.
class subscription {
public:
    /// One or more events behind the cursor, in order, and moves the cursor behind them. Waits for
    /// the first one; an empty vector once `wait` has passed. errc::invalid_cursor where events
    /// behind the cursor were trimmed, where the cursor is beyond the head, where the stream was
    /// deleted, or where the store was put back to an earlier state since: then subscribe anew.
    boost::asio::awaitable<std::vector<stream_event>> next(std::chrono::milliseconds wait);

    [[nodiscard]] offset_t cursor() const noexcept { return cursor_; }

    /// The stream has ended, and the cursor is its last event: there is nothing more to wait for.
    /// Ask behind each next(), which returns as soon as this becomes true.
    [[nodiscard]] bool has_ended() const noexcept { return has_ended_; }

    /// False while next() has more of the newest events that subscribe_latest() found.
    [[nodiscard]] bool has_all_keys() const noexcept { return latest_.empty(); }

    /// True if trim_to() or a retention rule may have deleted rows before subscribe_latest().
    [[nodiscard]] bool may_lack_rows() const noexcept { return may_lack_rows_; }

private:
    friend class stream;
    subscription(event_store& owner, std::string stream, offset_t after, std::string epoch);
    [[nodiscard]] read_request next_request() const;
    void move_behind(offset_t scanned);

    event_store* store_;
    std::string stream_;
    offset_t cursor_;
    std::string epoch_; // Of the log that the cursor is of; empty until the stream is known.
    bool has_ended_ = false;
    std::vector<offset_t> latest_; // Those that are still to come, the next one last.
    offset_t latest_through_ = 0;
    bool reads_table_ = false; // It came from subscribe_latest(), so it also reads kept events.
    bool may_lack_rows_ = false;
};

class stream {
public:
    [[nodiscard]] const std::string& name() const noexcept { return name_; }

    /// The payload is one JSON value; other content types go through append(). Returns the event's
    /// offset once it is durable. After errc::unavailable the event may be stored or not: repeat it
    /// with an idempotency key, through append().
    boost::asio::awaitable<offset_t> publish(std::string payload);
    boost::asio::awaitable<offset_t>
    publish_with_key(std::optional<std::string> key, std::string payload);
    /// Publishes a tombstone: an event with this key and tombstone_content_type.
    boost::asio::awaitable<offset_t> delete_key(std::string key);
    /// Ends the stream for good, behind one more event or as it is, and returns its last event's
    /// offset. Every later publish fails with errc::stream_closed; close() may be repeated. Batches
    /// and conditions go through append() with `closes`, and a transaction of your own closes with
    /// SQL (docs/reference/sql.md).
    boost::asio::awaitable<offset_t> publish_and_close(std::string payload);
    boost::asio::awaitable<offset_t> close();
    /// Sets request.stream to name().
    boost::asio::awaitable<append_outcome> append(append_request request);

    /// Events after `after`, ascending, at most `limit`; no error below the horizon.
    boost::asio::awaitable<std::vector<stream_event>> read_since(offset_t after, std::size_t limit);
    boost::asio::awaitable<std::vector<stream_event>>
    read_from_consumer(std::string consumer, std::size_t limit);

    /// The first event that was stored at this moment (milliseconds since 1970) or later, by the
    /// clock of the store, which may have been set back; the result is then any event that directly
    /// follows an older one. head + 1 where there is none yet.
    boost::asio::awaitable<offset_t> first_since(std::int64_t moment);

    /// Keeps how far a consumer has come. A lower offset than the saved one changes nothing.
    /// errc::unknown_stream, or errc::invalid_cursor beyond the head.
    boost::asio::awaitable<save_outcome> save_offset(std::string consumer, offset_t offset);
    boost::asio::awaitable<offset_t> get_offset(std::string consumer); // 0 if never saved.

    /// Begins at `after`, or at the head.
    boost::asio::awaitable<subscription> subscribe(std::optional<offset_t> after);

    /// Begins behind the consumer's saved offset, and saves nothing: that is save_offset().
    boost::asio::awaitable<subscription> subscribe_from_consumer(std::string consumer);

    /// Gives the newest event of each key, tombstones too, in order; then every event that follows.
    boost::asio::awaitable<subscription> subscribe_latest();

    /// Removes every event up to `horizon`. With `expected_head`: errc::precondition unless the
    /// stream's head is still this.
    boost::asio::awaitable<trim_outcome>
    trim_to(offset_t horizon, std::optional<offset_t> expected_head = {});

    /// Like trim_to(), but keeps the newest event of each key for subscribe_latest().
    boost::asio::awaitable<trim_outcome> compact_to(offset_t horizon);

    /// Deletes the stream with its consumers, idempotency keys and own rule, and returns it as it
    /// was. Made again, it goes on behind that head. errc::unknown_stream; `expected_head` as
    /// above.
    boost::asio::awaitable<stream_info> remove(std::optional<offset_t> expected_head = {});

    /// Nothing for a stream that was never created, or is deleted.
    boost::asio::awaitable<std::optional<stream_info>> info();

private:
    friend class event_store;

    stream(event_store& owner, std::string name) : store_(&owner), name_(std::move(name)) {}

    boost::asio::awaitable<subscription> subscribe_at(start_point start);

    event_store* store_;
    std::string name_;
};

struct store_options {
    open_options engine;
    std::chrono::milliseconds operation_timeout{10'000}; // The deadline of every operation.
};

/// An open store. Its streams and subscriptions must not outlive it. Await close() before it is
/// destroyed: the destructor ends the store's threads as well, but blocks until they have ended.
/// A caller's io_context may be destroyed before the store, as soon as its calls have returned.
class event_store {
public:
    /// `url` is sqlite:PATH or postgres://... Opens, checks and migrates the store, and blocks
    /// meanwhile: on Postgres for up to postgres_options::start_patience (15 s) while the database
    /// is away, on SQLite for up to open_options::busy_timeout (10 s) while another program has the
    /// file's lock. Throws store::error: errc::foreign for what is not a store of streamld.
    [[nodiscard]] static std::unique_ptr<event_store>
    open(const std::string& url, store_options options = {});
    ~event_store();

    [[nodiscard]] stream stream_named(std::string name); // Throws invalid_name.

    /// Those whose names begin with `prefix`, in byte order; `after` is exclusive.
    boost::asio::awaitable<std::vector<stream_info>>
    streams(std::string prefix, std::string after, std::size_t limit);

    /// The store only keeps rules; a gateway that runs on it applies them. A rule replaces the one
    /// of its scope.
    boost::asio::awaitable<void> set_rule(retention_rule rule);
    boost::asio::awaitable<void> remove_rule(retention_scope scope);
    /// Those for prefixes or those for single streams, in byte order; `from` is inclusive.
    boost::asio::awaitable<std::vector<retention_rule>>
    rules(bool of_prefixes, std::string from, std::size_t limit);

    /// The same for JSON Schemas, which stay when their stream is deleted. Only gateways read them:
    /// what this library publishes is not checked.
    boost::asio::awaitable<void> set_schema(schema_rule rule);
    boost::asio::awaitable<void> remove_schema(retention_scope scope);
    boost::asio::awaitable<std::vector<schema_rule>> schemas();

    /// Rows of your own, events and saved offsets together or not at all. Commits when `work`
    /// returns. Rolls back when it throws, and throws the same again; and when operation_timeout
    /// passes, counted from this call (errc::busy). Do not wait for anything slow in `work`: on
    /// SQLite every other write waits for its end, on Postgres the writes to the same streams.
    /// The handle is good until `work` ends, for one coroutine.
    boost::asio::awaitable<void>
    transaction(std::function<boost::asio::awaitable<void>(tx_handle&)> work);

    /// Takes nothing new (errc::closed), finishes what was accepted, and ends the store's threads.
    /// May be called again.
    boost::asio::awaitable<void> close();

    /// For what this face leaves out: deadlines of your own, lists of consumers, snapshots.
    [[nodiscard]] engine& raw() noexcept;

private:
    friend class stream;
    friend class subscription;
    class impl; // The engine, and who waits for which stream.
    explicit event_store(std::unique_ptr<impl> inner);
    std::unique_ptr<impl> impl_;
};

} // namespace streamld::store
