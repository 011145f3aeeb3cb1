#pragma once
// The changes that clients make to streams. backend.hpp has the calling conventions.

#include "store/backend/log_reader.hpp"
#include "store/tx_handle.hpp"

#include <functional>

namespace streamld::store {

/// What the store remembers of a publish that had an idempotency key.
struct recorded_publish {
    offset_t first = 0;
    offset_t last = 0;
    std::string fingerprint; // Can be empty if the event was published with SQL.
};

/// A publish, attributes and a rule, which are stored together or not at all.
struct amend_request {
    append_request append; // It can have no events, and has no idempotency key.
    // errc::precondition unless this is the stream's epoch. If empty, the stream must be new.
    std::string expected_epoch;
    stream_attributes attributes;       // These are set, and the others stay.
    std::optional<retention_rule> rule; // Becomes the stream's own rule. Its scope is ignored.
};

/// What publishing needs.
class log_appender {
public:
    virtual ~log_appender() = default;

    /// Returns when the events are durable. The waiting publishes share one transaction.
    virtual boost::asio::awaitable<append_outcome>
    append(append_request request, deadline_t deadline) = 0;

    /// Returns the stream after the change. It rejects what append() rejects.
    virtual boost::asio::awaitable<stream_info>
    amend(amend_request request, deadline_t deadline) = 0;
};

class log_writer : public log_appender {
public:
    /// Returns the publish that was stored with this idempotency key, if there is one.
    virtual boost::asio::awaitable<std::optional<recorded_publish>>
    find_publish(std::string stream, std::string idempotency_key, deadline_t deadline) = 0;

    /// Wakes no reader, because an empty stream has no event.
    virtual boost::asio::awaitable<created_stream>
    create(std::string stream, deadline_t deadline) = 0;

    /// Checks the conditions and hides the events in one transaction. Their rows are deleted later.
    virtual boost::asio::awaitable<trim_outcome>
    trim(trim_request request, deadline_t deadline) = 0;

    /// Hides the stream with its consumers, idempotency keys, attributes and own rule, and returns
    /// it as it was. Only its name and head stay. The observer is told before the caller. Throws
    /// errc::unknown_stream.
    virtual boost::asio::awaitable<stream_info>
    delete_stream(delete_request request, deadline_t deadline) = 0;

    /// Waits until the stream has the changes that its captured table committed before this call.
    /// Returns false if the deadline comes first.
    virtual boost::asio::awaitable<bool> sync_capture(std::string stream, deadline_t deadline) = 0;

    /// Commits when `work` returns. Rolls back when it throws or the deadline passes.
    virtual boost::asio::awaitable<void> transaction(
        std::function<boost::asio::awaitable<void>(tx_handle&)> work, deadline_t deadline
    ) = 0;
};

} // namespace streamld::store
