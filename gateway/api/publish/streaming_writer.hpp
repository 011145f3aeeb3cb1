#pragma once
// Stores the events of one streaming publish in order, a batch at a time. It lives on the handler's
// coroutine.
//
// The idempotency key of a batch is the request's key plus the number of events before the batch. A
// retry looks up each key in turn, and so repeats the batches of earlier attempts exactly.

#include "api/publish/write_admission.hpp"
#include "retention/leases.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace streamld::api {

/// The first `count` events of the body are durable. Other publishers' events can lie between them.
struct stored_events {
    std::int64_t count = 0;
    std::int64_t skipped = 0; // How many of them another attempt stored.
    store::offset_t first = 0;
    store::offset_t last = 0;
};

/// The coroutines throw problem or store::error. After that, only stored() may be called.
class streaming_writer {
public:
    /// `options` is the publish without its events.
    streaming_writer(exchange& request, store::append_request options);

    /// With close=true, arranges that the stream is abandoned unless finish() succeeds. A
    /// conditional publish does so only after its condition has held.
    boost::asio::awaitable<void> hold_stream();

    /// If true, call flush() before the next add().
    [[nodiscard]] bool is_full() const noexcept;

    /// The size of the events that flush() will store.
    [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

    /// `is_partial` means that the line continues in the next event.
    void add(store::new_event event, std::size_t line, bool is_partial);

    /// Stores or skips the added events. It keeps those that are only part of an earlier batch.
    boost::asio::awaitable<void> flush();

    /// Call this after the last flush() of a complete body. It closes the stream if requested.
    boost::asio::awaitable<void> finish();

    [[nodiscard]] const stored_events& stored() const noexcept { return stored_; }

private:
    [[nodiscard]] std::string batch_key() const;
    [[nodiscard]] store::append_request make_batch(std::size_t count) const;
    boost::asio::awaitable<void> find_earlier_batch();
    [[nodiscard]] bool skip_earlier_batch();
    boost::asio::awaitable<void> store_valid_events();
    boost::asio::awaitable<bool> store_batch(store::append_request batch, schema_verdict verdict);
    boost::asio::awaitable<void> pause();
    void mark_stored(store::offset_t first, store::offset_t last, bool is_skipped);

    exchange& request_;
    write_admission admission_{request_};
    store::append_request options_;
    std::vector<store::new_event> events_;
    std::vector<std::size_t> lines_; // The line number of each of events_.
    std::vector<bool> is_partial_;   // The same for each of events_.
    std::size_t bytes_ = 0;
    bool may_be_retry_;
    std::optional<store::recorded_publish> earlier_; // The stored batch that comes next.
    stored_events stored_;
    std::optional<retention::lease> lease_;
};

} // namespace streamld::api
